import { compareNames } from '../../nats/api/jetstreamApi';
import type { EntryPage, EntryQuery } from '../../results/bucketResults';
import { createEntryFilter } from './entryFilter';
import { readRevisions, type BucketSource } from './revisions';

/** Reads one page of a bucket's entries. */
export async function listEntries(source: BucketSource, query: EntryQuery): Promise<EntryPage> {
  const { bucket, subjects } = source;
  const { following, total } = await findFollowingIds(source, query);
  const ids = following.slice(0, query.limit);
  const revisions = await readRevisions(
    source,
    ids.map((id) => ({ id })),
  );
  const next = following.length > ids.length ? ids.at(-1) : undefined;
  return {
    // An entry of a live bucket may have been removed since it was listed.
    entries: ids.flatMap((id) => revisions.get(id)?.entry ?? []),
    ...(next !== undefined && { next }),
    ...(total !== undefined && { total }),
    ...(subjects.bucket.name !== bucket.name && { subjectsOf: subjects.bucket.name }),
  };
}

/** Returns the matching IDs after the previous page, in order of their names. It may stop once the page is exceeded. */
async function findFollowingIds(
  source: BucketSource,
  { filter, after, limit }: EntryQuery,
): Promise<{ following: string[]; total?: number }> {
  const { subjects } = source;
  const { pattern, acceptsId } = createEntryFilter(subjects, filter);
  const compareIds = (a: string, b: string) =>
    compareNames(subjects.nameOf(a), subjects.nameOf(b)) || compareNames(a, b);
  const isFollowing = (id: string) => after === undefined || compareIds(id, after) > 0;
  let matches: string[] = [];
  for await (const { ids, isLast } of source.listIds(pattern)) {
    const accepted = ids.filter(acceptsId);
    matches = matches.length === 0 ? accepted : [...new Set(matches.concat(accepted))];
    // The order of object IDs differs from the order of their names, so all of them are needed.
    if (isLast || source.bucket.kind === 'object') continue;
    const following = matches.filter(isFollowing);
    if (following.length > limit) return { following: sortByName(source, following) };
  }
  return { following: sortByName(source, matches.filter(isFollowing)), total: matches.length };
}

/** Sorts IDs in place. */
function sortByName({ bucket, subjects }: BucketSource, ids: string[]): string[] {
  ids.sort();
  if (bucket.kind === 'kv') return ids;
  const named = ids.map((id) => ({ id, name: subjects.nameOf(id) }));
  return named.sort((a, b) => compareNames(a.name, b.name)).map(({ id }) => id);
}
