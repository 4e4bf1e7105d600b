import { BackupError } from '../../errors';
import type { Bucket } from '../../model';
import type { BucketEntry } from '../../results/bucketResults';
import { entryNounOf } from '../../util/bucketNames';
import { isStreamPattern, matchesPattern } from '../../util/streamSelection';
import { countOf, joinFirstNames } from '../../util/text/format';
import type { BackedUpBucket, MatchingEntries } from './bucketRequests';
import { findBucketArchive, taskBaseOf, type BucketRun } from './bucketRun';

/** Number of entries that a worker returns at a time. */
const pageSize = 50_000;
const maxListedNames = 5;

/** Finds the keys or objects that names and patterns select in a backup. See `BucketClient.findMatching`. */
export async function findMatchingEntries(
  location: BackedUpBucket,
  selection: readonly string[],
  run: BucketRun,
): Promise<MatchingEntries> {
  const { bucket, source } = location;
  const noun = entryNounOf(bucket);
  const names = new Set<string>();
  const matchesByName = new Map<string, BucketEntry>();
  for (const text of selection) {
    const pattern = toPattern(bucket, text);
    if (!isStreamPattern(pattern)) {
      names.add(text);
      continue;
    }
    const matches = await listMatches(location, pattern, run);
    if (matches.length === 0) {
      const problem = `The backup ${source} has no ${noun} of bucket ${bucket.name} that matches ${JSON.stringify(text)}.`;
      throw new BackupError('entryNotFound', `${problem} Check the pattern, or choose another backup.`);
    }
    for (const entry of matches) matchesByName.set(entry.name, entry);
    const present = matches.filter(({ state }) => state === 'present');
    // A pattern that matches only deletions must not succeed, so the plan gets to reject them.
    for (const { name } of present.length > 0 ? present : matches) names.add(name);
  }
  const deleted = [...matchesByName.values()].filter(({ name }) => !names.has(name));
  const quoted = deleted.map(({ name }) => JSON.stringify(name));
  const note = `This backup has only the deletion of ${countOf(quoted.length, `matching ${noun}`)} (${joinFirstNames(quoted, maxListedNames)}). An earlier backup may have the content.`;
  return { selection, names: [...names], deleted, notes: quoted.length === 0 ? [] : [note] };
}

/** Converts a final `>`, with which NATS selects all keys below a prefix. No key can contain that token. */
function toPattern({ kind }: Bucket, text: string): string {
  return kind === 'kv' ? text.replace(/(?<=^|\.)>$/, '*') : text;
}

async function listMatches(location: BackedUpBucket, pattern: string, run: BucketRun): Promise<BucketEntry[]> {
  const { bucket } = location;
  const task = { ...taskBaseOf(bucket), from: await findBucketArchive(location, run) };
  // A filter applies to the name in the subject, which old clients changed for objects.
  const filter = bucket.kind === 'kv' ? pattern.slice(0, pattern.indexOf('*')) : '';
  const pages: BucketEntry[][] = [];
  let after: string | undefined;
  do {
    const query = { filter, limit: pageSize, ...(after !== undefined && { after }) };
    const { entries, next } = await run.runTask({ kind: 'listEntries', ...task, query });
    pages.push(entries.filter(({ name }) => matchesPattern(name, pattern)));
    after = next;
  } while (after !== undefined);
  return pages.flat();
}
