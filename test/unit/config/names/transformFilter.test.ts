import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { listFollowerFilters } from '../../../../src/engine/config/names/transformFilter';
import { createSubjectMatcher } from '../../../../src/engine/util/subjectFilter';
import { assertProperty } from '../../../support/properties';

const follow = (filter: string, src: string, dest: string) =>
  listFollowerFilters({ name: 'B', sources: [{ name: 'A', subject_transforms: [{ src, dest }] }] }, 'A', filter);

describe('the filters of a follower that transforms subjects', () => {
  it('are as narrow as the transform allows', () => {
    assert.deepEqual(follow('$KV.A.c7', '$KV.A.>', '$KV.B.>'), ['$KV.A.c7', '$KV.B.c7']);
    assert.equal(follow('a.c7.>', 'a.*.*', 'b.$2.{{ Wildcard(1) }}')[1], 'b.*.c7');
    assert.equal(follow('a.c7', 'a.*', 'b.{{split(1,-)}}.end')[1], 'b.>');
    assert.deepEqual(follow('a.c7', 'x.>', 'b.>'), ['a.c7']);
  });

  it('match the result of every matching subject', () => {
    const token = fc.record({ text: fc.constantFrom('a', 'b'), inFilter: fc.boolean(), inSource: fc.boolean() });
    const inputs = {
      tokens: fc.array(token, { minLength: 1, maxLength: 5 }),
      filterEnd: fc.nat(6),
      sourceEnd: fc.nat(6),
    };
    return assertProperty(inputs, ({ tokens, filterEnd, sourceEnd }) => {
      const toFilter = (key: 'inFilter' | 'inSource', end: number) =>
        tokens
          .slice(0, end + 1)
          .map((each, index) => (index === end ? '>' : each[key] ? each.text : '*'))
          .join('.');
      const captured = tokens.slice(0, sourceEnd).flatMap(({ text, inSource }) => (inSource ? [] : text));
      const rest = tokens.slice(sourceEnd).map(({ text }) => text);
      const dest = [
        'new',
        ...captured.map((_, index) => `{{wildcard(${index + 1})}}`).reverse(),
        ...(rest.length > 0 ? ['>'] : []),
      ];
      const stored = ['new', ...captured.toReversed(), ...rest].join('.');
      const filters = follow(toFilter('inFilter', filterEnd), toFilter('inSource', sourceEnd), dest.join('.'));
      assert.ok(
        filters.some((each) => createSubjectMatcher(each)(stored)),
        `${stored}: ${filters.join(' ')}`,
      );
    });
  });
});
