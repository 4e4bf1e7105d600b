import { createSubjectMatcher, isSubjectFilter } from '../../util/subjectFilter';
import type { BucketSubjects } from './bucketSubjects';

interface EntryFilter {
  /** Subject filter with which a server can preselect the IDs. */
  pattern: string;
  acceptsId: (id: string) => boolean;
}

/** Interprets the filter of an `EntryQuery`. */
export function createEntryFilter(subjects: BucketSubjects, filter = ''): EntryFilter {
  if (filter === '') return { pattern: '>', acceptsId: () => true };
  const hasWildcard = filter.split('.').some((token) => token === '*' || token === '>');
  if (subjects.bucket.kind === 'kv' && hasWildcard && isSubjectFilter(filter))
    return { pattern: filter, acceptsId: createSubjectMatcher(filter) };
  const text = filter.toLowerCase();
  return { pattern: '>', acceptsId: (id) => subjects.nameOf(id).toLowerCase().includes(text) };
}
