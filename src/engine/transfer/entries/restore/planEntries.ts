import { BackupError, toPlainError } from '../../../errors';
import { measureMessage } from '../../../nats/messages/publishToStream';
import type { PlannedEntry } from '../../../results/bucketResults';
import { mapLazily, type LazyList } from '../../../util/lazyList';
import { countOf, joinNames } from '../../../util/text/format';
import type { BucketResultsByKind, RequestedEntry } from '../../threads/bucketTasks';
import { forEachObject } from '../objectLimits';
import { findUnusableRevisionError } from '../readEntry';
import { findObjectProblem, ObjectDamagedError } from '../readObject';
import {
  describeEntry,
  findIds,
  haveSameContent,
  headerOf,
  toHashedRevision,
  type BucketSource,
  type HashedRevision,
  type MessageRequest,
} from '../revisions';
import type { ServerBucket } from '../serverBucket';
import { trackProgress, type TaskContext } from '../taskContext';
import { canEvict, reserveCapacity, type Usage } from './bucketCapacity';
import { openLiveKeys } from './openLiveKeys';
import { createPackedPlan, packEntry } from './packedEntries';
import { buildEntryHeaders, entryChangedError, ttlHeader, type WritableBucket } from './writableBucket';

/** Number of keys whose revisions are in memory together. */
export const keysPerBatch = 2048;

/** The index of a requested entry, and its revision in the backup. */
type SavedEntry = [index: number, saved: HashedRevision | undefined];

/** The facts about the planned writes that need a warning. */
interface WriteTally {
  writes: number;
  links: number;
  withTtl: number;
  /** Names of the keys whose current values could not be written again. */
  irreversible: string[];
}

/**
 * Determines what a restore would do with each entry. Reads every object in the backup that it would write.
 *
 * @param known The revisions of the requested entries by ID, if the caller has read them.
 */
export async function planEntries(
  backup: BucketSource,
  target: WritableBucket,
  requested: LazyList<RequestedEntry>,
  context: TaskContext,
  known?: Record<'saved' | 'live', Map<string, HashedRevision>>,
): Promise<BucketResultsByKind['planEntries']> {
  const { server } = target;
  const idOf = await findIds(backup, requested);
  const advance = trackProgress(context, server.info.config.name, 'verify', 0);
  let usage: Usage = server.info.state;
  const tally: WriteTally = { writes: 0, links: 0, withTtl: 0, irreversible: [] };
  const lastRevision = server.info.state.lastSeq + BigInt(requested.length);

  async function planEntry(
    request: RequestedEntry,
    saved: HashedRevision | undefined,
    live: HashedRevision | undefined,
  ): Promise<PlannedEntry> {
    const { name } = request;
    const planned: PlannedEntry = { name, action: 'create' };
    if (saved) planned.backup = saved.entry;
    if (live) planned.server = live.entry;
    const reject = (error: unknown): PlannedEntry => ({ ...planned, action: 'reject', error: toPlainError(error) });
    const unusable = await findUnusableRevisionError(backup, request, saved?.entry);
    if (saved === undefined || unusable !== undefined) return reject(unusable);
    const current = live?.entry.revision ?? 0n;
    if ((request.expectedRevision ?? current) !== current) return reject(entryChangedError(server, name));
    if (live?.object !== undefined && live.entry.state === 'present' && live.entry.name !== saved.entry.name)
      return reject(sharedSubjectError(server, name, live.entry.name));
    if (live !== undefined && haveSameContent(saved, live)) {
      // Equal metadata does not prove that the server still has the chunks.
      const problem = live.object && (await findObjectProblem(server, live.object, advance));
      if (problem === undefined) return { ...planned, action: 'none' };
      planned.server = { ...live.entry, problem };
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
    tally.writes++;
    if (saved.entry.link !== undefined) tally.links++;
    if (headerOf(saved, ttlHeader) !== undefined) tally.withTtl++;
    if (live?.entry.state !== 'present') return planned;
    if (!canWriteAgain(target, live, lastRevision)) tally.irreversible.push(name);
    return { ...planned, action: 'overwrite' };
  }

  const isKv = server.bucket.kind === 'kv';
  // The capacity of a bucket that can evict is reserved in the order of all requests.
  const isOrdered = canEvict(server.info.config);
  const requests = mapLazily(requested, ({ name, revision }) => ({ id: idOf(name), seq: revision }));
  const batches = known
    ? [Array.from(requested, ({ name }, index): SavedEntry => [index, known.saved.get(idOf(name))])]
    : readBatches(backup, requests, isKv && !isOrdered ? keysPerBatch : Infinity);
  const plan = createPackedPlan(requested.length);
  const readLive = await openLiveKeys(backup, target, known ? 0 : requested.length, advance);
  for await (const batch of batches) {
    batch.sort(([a], [b]) => a - b);
    const liveById =
      known?.live ??
      (await readLive(
        batch.map(([index, saved]) => ({ id: requests.at(index)!.id, expectedBytes: saved?.entry.size })),
      ));
    const addEntry = async ([index, saved]: SavedEntry) =>
      packEntry(plan, index, await planEntry(requested.at(index)!, saved, liveById.get(requests.at(index)!.id)));
    // A key needs no further read.
    if (isKv || isOrdered) for (const entry of batch) await addEntry(entry);
    else await forEachObject(batch, ([, saved]) => saved?.entry.size ?? 0, addEntry);
  }
  return { plan, warnings: [...listWarnings(server, tally), ...listUndoWarnings(target, tally)] };
}

/** Reads the backup once, and yields every requested entry. Those that the backup lacks are last. */
async function* readBatches(
  backup: BucketSource,
  requests: LazyList<MessageRequest>,
  batchSize: number,
): AsyncGenerator<SavedEntry[], void> {
  const found = new Uint8Array(requests.length);
  const batch: SavedEntry[] = [];
  for await (const message of backup.readEntries(requests)) {
    found[message.index] = 1;
    if (batch.push([message.index, toHashedRevision(backup, message)]) === batchSize) yield batch.splice(0);
  }
  for (const [index, isFound] of found.entries()) if (isFound === 0) batch.push([index, undefined]);
  yield batch;
}

function sharedSubjectError(server: ServerBucket, name: string, otherName: string): BackupError {
  const text =
    `Cannot restore the ${describeEntry(server, name)}: the object ${JSON.stringify(otherName)} has the same subject, ` +
    'and would be overwritten. Save the object to a file, and upload it with a client.';
  return new BackupError('notSupported', text);
}

/** Returns false for a key whose value is too large to be written again with the header of a conditional write. */
function canWriteAgain({ server, sizeLimit }: WritableBucket, live: HashedRevision, lastRevision: bigint): boolean {
  if (server.bucket.kind !== 'kv') return true;
  return measureMessage(buildEntryHeaders(live, server.info.config, lastRevision), live.entry.size) <= sizeLimit.bytes;
}

function listUndoWarnings({ sizeLimit }: WritableBucket, { irreversible }: WriteTally): string[] {
  const names = irreversible.map((name) => JSON.stringify(name));
  if (names.length === 0) return [];
  return [
    `The restore cannot be undone for ${countOf(names.length, 'key')} (${joinNames(names)}): with the headers of a ` +
      `restore, the current value exceeds ${sizeLimit.name} of ${sizeLimit.bytes} bytes. The value is still saved. ` +
      'To put it back, raise the limit, or save it to a file and write it with another client.',
  ];
}

function listWarnings({ bucket, info: { config } }: ServerBucket, { writes, links, withTtl }: WriteTally): string[] {
  if (writes === 0) return [];
  const warnings: string[] = [];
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
