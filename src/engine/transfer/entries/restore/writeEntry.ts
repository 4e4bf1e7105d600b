import { createHash, randomUUID } from 'node:crypto';
import { BackupError, toBackupError, toPlainError, type PlainError } from '../../../errors';
import { isPublishRejection } from '../../../nats/messages/publishToStream';
import { objectOf } from '../../../nats/api/replies';
import type { RestoredEntry } from '../../../results/bucketResults';
import { stringifyJson } from '../../../util/json/losslessJson';
import type { WriteResult } from '../../threads/bucketTasks';
import type { BucketScan } from '../bucketScan';
import { describeEntry, toRevision, type BucketSource, type LiveRevision, type Revision } from '../revisions';
import type { ObjectMetadata } from '../../../archive/messages/objectMetadata';
import { findObjectProblem, readObject } from '../readObject';
import { canEvict, reserveCapacity } from './bucketCapacity';
import { buildEntryHeaders, type WritableBucket } from './writableBucket';

/** Maximum number of unacknowledged chunks. */
const maxChunksInFlight = 64;
/** Maximum total size of the unacknowledged chunks. */
const maxBytesInFlight = 2 * 1024 * 1024;

/** Codes with which `publishEntry` reports a failed local check or a failed condition. */
const rejectionCodes: readonly BackupError['code'][] = ['invalidOption', 'limitExceeded', 'changedMeanwhile'];

const missingWrite: PlainError = {
  code: 'restoredDiffers',
  message: 'The server acknowledged the write, but the bucket does not contain it.',
};

/** The restore of one entry. */
export interface EntryWrite {
  backup: BucketSource;
  target: WritableBucket;
  saved: Revision;
  /** The entry's latest revision on the server. */
  live: LiveRevision | undefined;
  /** Delivers the bucket's new messages. A key that it does not confirm is requested. */
  scan?: BucketScan | undefined;
  /** Reports written bytes, and throws if the restore is canceled. */
  advance: (bytes: number) => void;
}

export function toFailure(thrown: unknown): Pick<RestoredEntry, 'outcome' | 'error'> {
  const error = toPlainError(thrown);
  return { outcome: error.code === 'cancelled' ? 'cancelled' : 'failed', error };
}

/**
 * Writes a key or object, unless the bucket would discard other data for it. Never throws.
 *
 * @param body The body of the backed-up message.
 */
export function writeEntry(write: EntryWrite, body: Uint8Array): Promise<WriteResult> {
  const { target, saved, live } = write;
  const { api, info } = target.server;
  const start = () => (saved.object === undefined ? commitEntry(write, body) : writeObject(write, saved.object));
  if (!canEvict(info.config)) return start();
  return api
    .streamInfo(info.config.name)
    .then(({ state }) => reserveCapacity(target, state, saved, live))
    .then(start, toFailure);
}

/**
 * Publishes a key's value or an object's metadata on condition that the entry is unchanged, and reads it back. Never
 * throws.
 */
async function commitEntry(write: EntryWrite, body: Uint8Array): Promise<WriteResult> {
  const { target, saved, live, scan } = write;
  const { server } = target;
  const expected = live?.entry.revision ?? 0n;
  let acknowledged: bigint;
  try {
    acknowledged = await target.publishEntry(saved.id, buildEntryHeaders(saved, server.info.config, expected), body);
  } catch (thrown) {
    const error = toBackupError(thrown);
    // After a connection is lost, the error has the code of that loss, which says nothing about the write.
    const isConnected = server.api.connection.lostReason === undefined;
    if (isConnected && (isPublishRejection(error) || rejectionCodes.includes(error.code))) return toFailure(error);
    return await readBack(write, body, error);
  }
  const stored = acknowledged > expected && scan?.isUseful ? await scan.find(acknowledged) : undefined;
  if (stored?.subject.toString() === server.subjects.subjectOf(saved.id) && Buffer.compare(stored.body, body) === 0)
    return { outcome: 'restored', revision: stored.seq };
  return await readBack(write, body, acknowledged);
}

/**
 * Requests an entry from the leader, to find out whether it has a write. Never throws.
 *
 * @param reply The acknowledged revision, or the error that leaves the write in doubt.
 */
async function readBack(
  { target: { server }, saved, live }: EntryWrite,
  body: Uint8Array,
  reply: bigint | BackupError,
): Promise<WriteResult> {
  const { name } = saved.entry;
  const expected = live?.entry.revision ?? 0n;
  const acknowledged = typeof reply === 'bigint' ? reply : undefined;
  let { code, message: cause } = typeof reply === 'bigint' ? missingWrite : reply;
  try {
    const latest = await server.readEntry({ id: saved.id });
    // A delete marker has the same body as an empty value.
    const isPresent = latest !== undefined && toRevision(server, latest).entry.state === 'present';
    if (
      latest &&
      isPresent === (saved.entry.state === 'present') &&
      latest.seq > expected &&
      Buffer.compare(latest.body, body) === 0
    )
      return { outcome: 'restored', revision: latest.seq };
    if (latest !== undefined && acknowledged !== undefined && acknowledged > expected && latest.seq > acknowledged) {
      const warning = `Another client has since changed the ${describeEntry(server, name)}.`;
      return { outcome: 'restored', revision: acknowledged, warnings: [warning] };
    }
  } catch (thrown) {
    ({ code, message: cause } = toBackupError(thrown));
  }
  // The text names no entry, so that all writes that were in flight when a connection was lost share one finding.
  const text = `Bucket ${server.bucket.name} ${server.place} may or may not have stored the write. Check its values. ${cause}`;
  return { outcome: 'unknown', error: toPlainError(new BackupError(code, text)) };
}

/**
 * Writes an object as nats.go does: chunks on a new subject, then the metadata, then a purge of the previous chunks.
 * The previous object stays intact until the new chunks have been read back. Never throws.
 */
async function writeObject(write: EntryWrite, object: ObjectMetadata): Promise<WriteResult> {
  const { target, live } = write;
  const nuid = randomUUID().replaceAll('-', '');
  const result = await uploadObject(write, object, nuid).then((metadata) => commitEntry(write, metadata), toFailure);
  // If the outcome is unknown, either set of chunks may be in use.
  if (result.outcome === 'unknown') return result;
  const unused = result.outcome === 'restored' ? live?.object : { nuid, size: object.size };
  const purgeWarnings = unused === undefined || unused.size === 0 ? [] : await target.purgeChunks(unused.nuid);
  const warnings = [...('warnings' in result ? (result.warnings ?? []) : []), ...purgeWarnings];
  return { ...result, ...(warnings.length > 0 && { warnings }) };
}

/** Uploads and checks the chunks of an object, and returns the body of its new metadata message. */
async function uploadObject(
  { backup, target, saved, advance }: EntryWrite,
  object: ObjectMetadata,
  nuid: string,
): Promise<Uint8Array> {
  const { server } = target;
  const { name, link } = saved.entry;
  const options = objectOf(object.json['options']);
  // Clients ignore the recorded time and use that of the message.
  const fields = { ...object.json, name, bucket: server.bucket.name, nuid, mtime: '0001-01-01T00:00:00Z' };
  if (link !== undefined) return Buffer.from(stringifyJson({ ...fields, options: { ...options, link: { ...link } } }));
  const chunkBytes = target.chunkBytesOf(object);
  const hash = createHash('sha256');
  const chunks = await uploadChunks(readObject(backup, object), chunkBytes, async (chunk) => {
    advance(chunk.length);
    hash.update(chunk);
    await target.publishChunk(name, nuid, chunk);
  });
  const sha256 = hash.digest();
  const problem = await findObjectProblem(server, { ...object, nuid, chunks, sha256: sha256.toString('hex') }, () =>
    advance(0),
  );
  if (problem !== undefined) {
    const text = `The ${describeEntry(server, name)} was not restored, because its uploaded copy is incomplete: ${problem}. Check the bucket's limits.`;
    throw new BackupError('restoredDiffers', text);
  }
  const digest = `SHA-256=${sha256.toString('base64url')}=`;
  return Buffer.from(stringifyJson({ ...fields, chunks, digest, options: { ...options, max_chunk_size: chunkBytes } }));
}

/**
 * Cuts content into chunks and publishes them in order, several at a time. Returns their number. Even after a failure,
 * it first waits for the chunks in flight, so that a following purge misses none.
 */
async function uploadChunks(
  content: AsyncIterable<Uint8Array>,
  chunkBytes: number,
  publish: (chunk: Uint8Array) => Promise<void>,
): Promise<number> {
  const window = Math.min(maxChunksInFlight, Math.ceil(maxBytesInFlight / chunkBytes));
  const inFlight: Promise<void>[] = [];
  let count = 0;
  try {
    for await (const chunk of cutIntoChunks(content, chunkBytes)) {
      const published = publish(chunk);
      // The rejection is handled when the promise leaves the window.
      published.catch(() => undefined);
      count += 1;
      if (inFlight.push(published) >= window) await inFlight.shift();
    }
    await Promise.all(inFlight);
    return count;
  } finally {
    await Promise.allSettled(inFlight);
  }
}

async function* cutIntoChunks(content: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Uint8Array, void> {
  let rest: Uint8Array = new Uint8Array();
  for await (const bytes of content) {
    rest = rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
    for (; rest.length >= size; rest = rest.subarray(size)) yield rest.subarray(0, size);
  }
  if (rest.length > 0) yield rest;
}
