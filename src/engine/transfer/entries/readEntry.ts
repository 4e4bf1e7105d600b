import { saveToFile, writePendingFile } from '../../disk/saveToFile';
import { BackupError } from '../../errors';
import type { BucketEntry, EntrySelector } from '../../results/bucketResults';
import { raceWithAbort } from '../../util/async/abort';
import { streamNameOf } from '../../util/bucketNames';
import { formatBytes } from '../../util/text/format';
import { ObjectDamagedError, readObject } from './readObject';
import { describeEntry, findIds, toRevision, type BucketSource, type Revision } from './revisions';
import { trackProgress, type TaskContext } from './taskContext';

/**
 * Writes a value or object to the file at `path`, or else to the task's output. Writes nothing for a link.
 *
 * @throws BackupError `entryNotFound`, `objectDamaged`, `limitExceeded`, `fileAccess`, `diskFull`
 */
export async function readEntry(
  source: BucketSource,
  { entry: selector, path, maxBytes = Infinity }: { entry: EntrySelector; path?: string; maxBytes?: number },
  context: TaskContext,
): Promise<BucketEntry> {
  const { revision, body } = await readPresentRevision(source, selector);
  const { entry, object } = revision;
  if (entry.link !== undefined) return entry;
  const description = describeEntry(source, entry.name);
  if (entry.size > maxBytes) {
    const sizes = `it has ${formatBytes(entry.size)}, and the limit is ${formatBytes(maxBytes)}`;
    throw new BackupError('limitExceeded', `Cannot open the ${description}: ${sizes}. Save it to a file instead.`);
  }
  const advance = trackProgress(context, streamNameOf(source.bucket), 'copy', entry.size);
  async function* readContent(): AsyncGenerator<Uint8Array, void> {
    for await (const chunk of object === undefined ? [body] : readObject(source, object)) {
      advance(chunk.length);
      yield chunk;
    }
  }
  if (path !== undefined) await saveToFile(path, (file) => writePendingFile(file, readContent()));
  else {
    for await (const chunk of readContent())
      await raceWithAbort(context.write(chunk), context.signal, `Reading the ${description}`);
  }
  return entry;
}

/** Lists the revisions of an entry, oldest first. */
export async function listRevisions(source: BucketSource, name: string): Promise<BucketEntry[]> {
  const entries: BucketEntry[] = [];
  for (const [index, id] of source.subjects.idsOfName(name).entries()) {
    for await (const message of source.readSubject(source.subjects.subjectOf(id))) {
      const { entry } = toRevision(source, message);
      if (index === 0 || entry.name === name) entries.push(entry);
    }
  }
  return entries.sort((a, b) => Number(a.revision - b.revision));
}

/** Returns the reason why the revision that was found for a selector has no usable value, or undefined if it has one. */
export async function findUnusableRevisionError(
  source: BucketSource,
  { name, revision }: EntrySelector,
  found: BucketEntry | undefined,
): Promise<BackupError | undefined> {
  if (found?.problem !== undefined) return new ObjectDamagedError(source, name, found.problem);
  if (found?.state === 'present') return undefined;
  const description = `The ${describeEntry(source, name)}`;
  if (found === undefined && revision === undefined)
    return new BackupError(
      'entryNotFound',
      `There is no ${describeEntry(source, name)}. Check the name, or choose another backup.`,
    );
  const cause =
    found === undefined
      ? `has no revision ${revision}`
      : `${found.state === 'expired' ? 'expired' : `was ${found.state}`} at ${found.time} (revision ${found.revision})`;
  const last = (await listRevisions(source, name)).findLast(({ state }) => state === 'present');
  const advice =
    last === undefined ? 'Look for it in an earlier backup.' : `Its last revision with a value is ${last.revision}.`;
  return new BackupError('entryNotFound', `${description} ${cause}. ${advice}`);
}

async function readPresentRevision(
  source: BucketSource,
  selector: EntrySelector,
): Promise<{ revision: Revision; body: Uint8Array }> {
  const idOf = await findIds(source, [selector]);
  const request = { id: idOf(selector.name), seq: selector.revision };
  let found: { revision: Revision; body: Uint8Array } | undefined;
  for await (const message of source.readEntries([request]))
    found = { revision: toRevision(source, message), body: message.body };
  const error = await findUnusableRevisionError(source, selector, found?.revision.entry);
  if (error !== undefined) throw error;
  return found!;
}
