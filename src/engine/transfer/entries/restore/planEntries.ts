import { BackupError, toPlainError } from '../../../errors';
import { measureMessage } from '../../../nats/messages/publishToStream';
import type { EntrySelector, PlannedEntry } from '../../../results/bucketResults';
import { inParallel } from '../../../util/async/inParallel';
import { countOf, joinNames } from '../../../util/text/format';
import type { BucketResultsByKind } from '../../threads/bucketTasks';
import { forEachObject } from '../objectLimits';
import { findUnusableRevisionError } from '../readEntry';
import { findObjectProblem, ObjectDamagedError } from '../readObject';
import {
  describeEntry,
  findIds,
  haveSameContent,
  readRevisions,
  type BucketSource,
  type HashedRevision,
} from '../revisions';
import type { ServerBucket } from '../serverBucket';
import { trackProgress, type TaskContext } from '../taskContext';
import { canEvict, reserveCapacity, type Usage } from './bucketCapacity';
import { buildEntryHeaders, entryChangedError, ttlHeader, type WritableBucket } from './writableBucket';

type RequestedEntry = EntrySelector & { expectedRevision?: bigint };

/**
 * Determines what a restore would do with each entry. Reads every object in the backup that it would write.
 *
 * @param known The revisions of the requested entries by ID, if the caller has read them.
 */
export async function planEntries(
  backup: BucketSource,
  target: WritableBucket,
  requested: readonly RequestedEntry[],
  context: TaskContext,
  known?: Record<'saved' | 'live', Map<string, HashedRevision>>,
): Promise<BucketResultsByKind['planEntries']> {
  const { server } = target;
  const idOf = await findIds(backup, requested);
  const savedById =
    known?.saved ??
    (await readRevisions(
      backup,
      requested.map(({ name, revision }) => ({ id: idOf(name), seq: revision })),
    ));
  const liveById =
    known?.live ??
    (await readRevisions(
      server,
      requested.map(({ name }) => ({ id: idOf(name), expectedBytes: savedById.get(idOf(name))?.entry.size })),
    ));
  const advance = trackProgress(context, server.info.config.name, 'verify', 0);
  let usage: Usage = server.info.state;

  async function planEntry(request: RequestedEntry): Promise<PlannedEntry> {
    const { name } = request;
    const saved = savedById.get(idOf(name));
    const live = liveById.get(idOf(name));
    const sides = { name, ...(saved && { backup: saved.entry }), ...(live && { server: live.entry }) };
    const reject = (error: unknown): PlannedEntry => ({ ...sides, action: 'reject', error: toPlainError(error) });
    const unusable = await findUnusableRevisionError(backup, request, saved?.entry);
    if (saved === undefined || unusable !== undefined) return reject(unusable);
    const current = live?.entry.revision ?? 0n;
    if ((request.expectedRevision ?? current) !== current) return reject(entryChangedError(server, name));
    if (live?.object !== undefined && live.entry.state === 'present' && live.entry.name !== saved.entry.name)
      return reject(sharedSubjectError(server, name, live.entry.name));
    if (live !== undefined && haveSameContent(saved, live)) {
      // Equal metadata does not prove that the server still has the chunks.
      const problem = live.object && (await findObjectProblem(server, live.object, advance));
      if (problem === undefined) return { ...sides, action: 'none' };
      sides.server = { ...live.entry, problem };
    }
    const problem = saved.object && (await findObjectProblem(backup, saved.object, advance));
    if (problem !== undefined) return reject(new ObjectDamagedError(backup, name, problem));
    try {
      const headers = buildEntryHeaders(saved, server.info.config, current);
      target.assertCanPublish(saved.id, headers, saved.object === undefined ? saved.entry.size : 0);
      usage = reserveCapacity(target, usage, saved, live);
    } catch (error) {
      return reject(error);
    }
    return { ...sides, action: live?.entry.state === 'present' ? 'overwrite' : 'create' };
  }

  const sizeOf = ({ name }: RequestedEntry) => savedById.get(idOf(name))?.entry.size ?? 0;
  // A key needs no further read. The capacity of a bucket that can evict is reserved in order.
  const entries = await (server.bucket.kind === 'kv' || canEvict(server.info.config)
    ? inParallel(requested, 1, planEntry)
    : forEachObject(requested, sizeOf, planEntry));
  const written = entries.filter(({ action }) => action === 'create' || action === 'overwrite');
  const writtenIn = (revisions: Map<string, HashedRevision>) =>
    written.flatMap(({ name }) => revisions.get(idOf(name)) ?? []);
  const warnings = [
    ...listWarnings(server, writtenIn(savedById)),
    ...listUndoWarnings(target, writtenIn(liveById), written.length),
  ];
  return { entries, warnings };
}

function sharedSubjectError(server: ServerBucket, name: string, otherName: string): BackupError {
  const text =
    `Cannot restore the ${describeEntry(server, name)}: the object ${JSON.stringify(otherName)} has the same subject, ` +
    'and would be overwritten. Save the object to a file, and upload it with a client.';
  return new BackupError('notSupported', text);
}

/** Warns about overwritten values that are too large to be written again with the header of a conditional write. */
function listUndoWarnings(
  { server, sizeLimit }: WritableBucket,
  overwritten: readonly HashedRevision[],
  writes: number,
): string[] {
  if (server.bucket.kind !== 'kv') return [];
  const { config, state } = server.info;
  const lastRevision = state.lastSeq + BigInt(writes);
  const names = overwritten
    .filter(({ entry }) => entry.state === 'present')
    .filter((live) => measureMessage(buildEntryHeaders(live, config, lastRevision), live.entry.size) > sizeLimit.bytes)
    .map(({ entry }) => JSON.stringify(entry.name));
  if (names.length === 0) return [];
  return [
    `The restore cannot be undone for ${countOf(names.length, 'key')} (${joinNames(names)}): with the headers of a ` +
      `restore, the current value exceeds ${sizeLimit.name} of ${sizeLimit.bytes} bytes. The value is still saved. ` +
      'To put it back, raise the limit, or save it to a file and write it with another client.',
  ];
}

function listWarnings({ bucket, info: { config } }: ServerBucket, written: readonly HashedRevision[]): string[] {
  if (written.length === 0) return [];
  const warnings: string[] = [];
  const links = written.filter(({ entry }) => entry.link !== undefined).length;
  const withTtl = written.filter(({ headers }) => headers.some(([name]) => name === ttlHeader)).length;
  if (canEvict(config))
    warnings.push(
      `Bucket ${bucket.name} discards its oldest data if it is full, so entries may be removed if other clients write during the restore.`,
    );
  if (Number(config.max_age ?? 0) > 0)
    warnings.push(`Bucket ${bucket.name} has a TTL. The restored entries expire again, counting from the restore.`);
  if (withTtl > 0) {
    const effect =
      config['allow_msg_ttl'] === true ? 'starts again' : 'is dropped, because the bucket does not allow it';
    warnings.push(`The TTL of ${countOf(withTtl, 'key')} ${effect}.`);
  }
  if (links > 0)
    warnings.push(`The selection includes ${countOf(links, 'link')}. Restoring a link does not restore its target.`);
  return warnings;
}
