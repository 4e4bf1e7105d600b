import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { selectStreams } from '../../../src/engine/util/streamSelection';
import { assertProperty, joinedFrom } from '../../support/properties';

const matches = (name: string, patterns: string[]) =>
  patterns.some((pattern) => new RegExp(`^${pattern.replaceAll('*', '.*').replaceAll('+', '\\+')}$`).test(name));

describe('selectStreams', () => {
  const names = fc.uniqueArray(joinedFrom(['A', 'a', '+']));
  const patterns = fc.array(joinedFrom(['A', '+', '*']), { maxLength: 3 });

  it('selects the available and the named streams that match a pattern and no exclusion', () =>
    assertProperty({ names, streams: fc.option(patterns, { nil: undefined }), exclude: patterns }, (input) => {
      const candidates = new Set([...input.names, ...(input.streams ?? []).filter((each) => !each.includes('*'))]);
      const included = [...candidates].filter((name) => matches(name, input.streams ?? ['*']));
      const expected = included.filter((name) => !matches(name, input.exclude));
      assert.deepEqual(selectStreams(input.names, input), expected);
    }));
});
