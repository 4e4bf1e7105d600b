import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { diffConfigurations } from '../../../../src/engine/config/fields/differences';
import { toPlainValue } from '../../../../src/engine/config/fields/toPlainValue';
import { revertChanges } from '../../../../src/engine/config/verdict/revertChanges';
import { toNormalForm } from '../../../../src/engine/config/verdict/server/normalForm';
import type { JsonObject } from '../../../../src/engine/model';
import { assertProperty } from '../../../support/properties';

const stream = fc.record(
  {
    subjects: fc.subarray(['a', 'b', 'c'], { minLength: 1 }),
    sources: fc.subarray([{ name: 'A' }, { name: 'B' }, { name: 'C', filter_subject: 'c' }]),
    metadata: fc.dictionary(fc.constantFrom('a', 'a.b'), fc.constantFrom('1', '2'), { noNullPrototype: true }),
    placement: fc.constantFrom({ cluster: 'east' }, { cluster: 'west', tags: ['ssd'] }),
    max_age: fc.constantFrom(0, 5, 2n ** 60n),
  },
  { requiredKeys: ['subjects'], noNullPrototype: true },
) as fc.Arbitrary<JsonObject>;

const diff = (from: JsonObject, to: JsonObject) =>
  diffConfigurations(toNormalForm('stream', from), toNormalForm('stream', to));
const revert = (previous: JsonObject, applied: JsonObject, live: JsonObject) =>
  revertChanges(
    'stream',
    { previous, live },
    diff(previous, applied).map(({ field, to }) => ({ field, value: toPlainValue(to) })),
  );

describe('revertChanges', () => {
  it('returns the previous configuration if nothing else has changed, whether or not the apply succeeded', () =>
    assertProperty(
      { previous: stream, applied: stream, hasFailed: fc.boolean() },
      ({ previous, applied, hasFailed }) => {
        const { config, kept } = revert(previous, applied, hasFailed ? previous : applied);
        assert.deepEqual([diff(config, previous), kept], [[], []]);
      },
    ));

  it('changes only the fields that the apply has changed', () =>
    assertProperty({ previous: stream, applied: stream, live: stream }, ({ previous, applied, live }) => {
      const own = diff(previous, applied).map(({ field }) => field);
      for (const { field } of diff(live, revert(previous, applied, live).config))
        assert.ok(own.includes(field), `${field} is not among ${own.join()}`);
    }));

  it('keeps the subjects that another client has added', () =>
    assertProperty({ previous: stream, applied: stream }, ({ previous, applied }) => {
      const live = { ...applied, subjects: [...(applied['subjects'] as string[]), 'theirs'] };
      const expected = { ...previous, subjects: [...(previous['subjects'] as string[]), 'theirs'] };
      assert.deepEqual(diff(revert(previous, applied, live).config, expected), []);
    }));
});
