import assert from 'node:assert/strict';
import { effectiveSubjects, intersectFilters, subjectsOverlap } from '../../../../src/engine/config/names/subjects';
import { createSubjectMatcher } from '../../../../src/engine/util/subjectFilter';
import { assertProperty, subjectFilter } from '../../../support/properties';

/** Lists all subjects of up to `length` tokens. */
const listSubjects = (length: number): string[] =>
  length === 0
    ? []
    : ['', ...listSubjects(length - 1).map((rest) => `${rest}.`)].flatMap((start) =>
        ['a', '\0a', 'a*'].map((token) => start + token),
      );

describe('two subject filters', () => {
  const subjects = listSubjects(5);
  const select = (filter: string) => subjects.filter(createSubjectMatcher(filter));

  it('overlap and intersect in exactly the subjects that match both', () =>
    assertProperty({ a: subjectFilter, b: subjectFilter }, ({ a, b }) => {
      const common = select(a).filter(createSubjectMatcher(b));
      assert.equal(subjectsOverlap(a, b), common.length > 0);
      assert.deepEqual(intersectFilters([a], [b]).flatMap(select), common);
    }));
});

describe('effectiveSubjects', () => {
  it('defaults to the stream name, except for a mirror or a stream with sources', () => {
    assert.deepEqual(effectiveSubjects({ name: 'S' }), ['S']);
    assert.deepEqual(effectiveSubjects({ name: 'S', subjects: ['a', 'b'] }), ['a', 'b']);
    assert.deepEqual(effectiveSubjects({ name: 'S', mirror: { name: 'O' } }), []);
    assert.deepEqual(effectiveSubjects({ name: 'S', sources: [{ name: 'O' }] }), []);
  });
});
