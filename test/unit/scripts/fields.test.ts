import assert from 'node:assert/strict';
import type * as Merge from '../../../scripts/fields/merge.mjs';
import type { ReflectedField } from '../../../scripts/fields/reflect.mjs';
import { scriptModule } from '../../support/scriptModule';

const field = (name: string, type: ReflectedField['type'] = 'text'): ReflectedField => ({ name, type });

describe('mergeVersions', () => {
  let merge: typeof Merge.mergeVersions;
  before(async () => (merge = (await scriptModule<typeof Merge>('fields/merge.mjs')).mergeVersions));

  const versions = (...fields: ReflectedField[][]) =>
    new Map(fields.map((each, index) => [`2.${9 + index}.1`, [{ name: 'Config', fields: each }]]));

  it('orders fields as the newest version does and records which versions support each field and enum value', () => {
    const table = merge(
      versions(
        [field('b'), field('gone'), field('a'), field('way', { words: ['x', 'old'] })],
        [field('a'), field('b'), field('gone'), field('way', { words: ['x'] })],
        [field('a'), field('b'), field('new'), field('way', { words: ['x', 'y'] })],
      ),
    );
    assert.equal(
      JSON.stringify(table['Config']),
      JSON.stringify({
        a: { type: 'text' },
        b: { type: 'text' },
        gone: { type: 'text', until: 11 },
        new: { type: 'text', since: 11 },
        way: { type: { choice: { x: 0, y: 11 } } },
      }),
    );
  });

  it('throws if the type of a field differs between versions', () => {
    assert.throws(() => merge(versions([field('a')], [field('a', 'flag')])), /2\.9 has .*"text".* and 2\.10 .*"flag"/);
  });
});
