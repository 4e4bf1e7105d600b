import { BackupError } from '../../errors';
import type { Bucket } from '../../model';
import type { BucketEntry } from '../../results/bucketResults';
import { entryNounOf } from '../../util/bucketNames';
import { isStreamPattern } from '../../util/streamSelection';
import { countOf, joinFirstNames } from '../../util/text/format';
import type { BackedUpBucket, MatchingEntries } from './bucketRequests';
import { findBucketArchive, taskBaseOf, type BucketRun } from './bucketRun';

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
  const deletedByName = new Map<string, BucketEntry>();
  for (const text of selection) {
    const pattern = toPattern(bucket, text);
    if (!isStreamPattern(pattern)) {
      names.add(text);
      continue;
    }
    const from = await findBucketArchive(location, run);
    const matches = await run.runTask({ kind: 'matchEntries', ...taskBaseOf(bucket), from, pattern });
    if (matches.presentNames.length + matches.deleted.length === 0) {
      const problem = `The backup ${source} has no ${noun} of bucket ${bucket.name} that matches ${JSON.stringify(text)}.`;
      throw new BackupError('entryNotFound', `${problem} Check the pattern, or choose another backup.`);
    }
    for (const name of matches.presentNames) names.add(name);
    for (const entry of matches.deleted) {
      deletedByName.set(entry.name, entry);
      // A pattern that matches only deletions must not succeed, so the plan gets to reject them.
      if (matches.presentNames.length === 0) names.add(entry.name);
    }
  }
  const deleted = [...deletedByName.values()].filter(({ name }) => !names.has(name));
  const quoted = deleted.map(({ name }) => JSON.stringify(name));
  const note = `This backup has only the deletion of ${countOf(quoted.length, `matching ${noun}`)} (${joinFirstNames(quoted, maxListedNames)}). An earlier backup may have the content.`;
  return { selection, names: [...names], deleted, notes: quoted.length === 0 ? [] : [note] };
}

/** Converts a final `>`, with which NATS selects all keys below a prefix. No key can contain that token. */
export function toPattern({ kind }: Bucket, text: string): string {
  return kind === 'kv' ? text.replace(/(?<=^|\.)>$/, '*') : text;
}
