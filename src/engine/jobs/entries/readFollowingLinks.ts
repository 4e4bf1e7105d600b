import { BackupError, toBackupError } from '../../errors';
import type { BucketEntry, EntrySelector, ReadEntry } from '../../results/bucketResults';
import type { WriteOutput } from '../../transfer/threads/workerPool';
import type { BucketPlace } from './bucketRequests';
import { resolveLocation, taskBaseOf, type BucketRun } from './bucketRun';

/** Maximum length of a chain of links. Clients link only to objects, but an object can later be replaced by a link. */
const maxLinks = 8;

/** The destination of a value: a file, or a function. */
export type Destination = { path: string } | { write: WriteOutput; maxBytes?: number };

/**
 * Reads a value or object. A link's target is read from the same backup or server.
 *
 * @throws BackupError of the task; `notSupported` for a link to a whole bucket; `objectDamaged` for a cycle of links
 */
export async function readFollowingLinks(
  location: BucketPlace,
  selector: EntrySelector,
  destination: Destination,
  run: BucketRun,
): Promise<ReadEntry> {
  const { write, ...options } = { write: undefined, ...destination };
  const read = async (at: BucketPlace, entry: EntrySelector) => {
    const from = await resolveLocation(at, run);
    return await run.runTask({ kind: 'readEntry', ...taskBaseOf(at.bucket), from, entry, ...options }, write);
  };
  const entry = await read(location, selector);
  const description = `Object ${JSON.stringify(entry.name)}`;
  let target: BucketEntry = entry;
  for (let links = 1; target.link !== undefined; links += 1) {
    const { bucket, name } = target.link;
    if (name === undefined) {
      const text = `${description} is a link to the whole bucket ${bucket}, so it has no content. Choose an object in that bucket.`;
      throw new BackupError('notSupported', text);
    }
    if (links > maxLinks)
      throw new BackupError('objectDamaged', `${description} is a link that leads only to other links.`);
    target = await read({ ...location, bucket: { kind: 'object', name: bucket } }, { name }).catch(
      (thrown: unknown) => {
        const error = toBackupError(thrown);
        const text = `${description} is a link to ${JSON.stringify(name)} in bucket ${bucket}. ${error.message}`;
        throw new BackupError(error.code, text, error);
      },
    );
  }
  return target === entry ? { entry } : { entry, target };
}
