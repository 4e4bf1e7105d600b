import type { ObjectMetadata } from '../../../archive/messages/objectMetadata';
import { BackupError, toBackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { readReply, serverCodes } from '../../../nats/api/apiRequest';
import { leafNodeChunkBytes, maxMessageBytesOf, safeMessageBytes } from '../../../nats/api/leafNodeLimits';
import { mayCrossLeafNode } from '../../../nats/api/leafNodeRoute';
import { objectOf } from '../../../nats/api/replies';
import { parseSubject, type Subject } from '../../../nats/connection/subject';
import {
  measureMessage,
  publishToStream,
  type Headers,
  type OutgoingMessage,
} from '../../../nats/messages/publishToStream';
import { bucketSubjectsOf } from '../../../util/bucketNames';
import { createSubjectMatcher } from '../../../util/subjectFilter';
import { describeEntry, originalTimeHeader, type Revision } from '../revisions';
import type { ServerBucket } from '../serverBucket';

const defaultApiPrefix = '$JS.API';
/** Chunk size in bytes for an object whose metadata has none. The same as in nats.go. */
const defaultChunkBytes = 128 * 1024;

/** A limit on the size of a message, with a phrase that names it. */
interface SizeLimit {
  bytes: number;
  name: string;
}

/** A live bucket that accepts writes through its normal protocol. */
export class WritableBucket {
  private constructor(
    readonly server: ServerBucket,
    readonly sizeLimit: SizeLimit,
    /** Size of the largest chunk that can be written. */
    private readonly maxChunkBytes: number,
  ) {}

  /**
   * Checks that a bucket accepts writes, and determines its size limits.
   *
   * @param force Whether to allow values that could close a leaf node connection when they are read back.
   * @throws BackupError `notSupported`
   */
  static async open(server: ServerBucket, force: boolean): Promise<WritableBucket> {
    const { api, info, bucket, place } = server;
    const problem = findConfigurationProblem(server, info.config) ?? (await findRoutingProblem(server));
    if (problem !== undefined)
      throw new BackupError('notSupported', `Cannot write to bucket ${bucket.name} ${place}: ${problem}`);
    const limit = [
      { bytes: api.server.maxPayload, name: "the server's max_payload" },
      { bytes: maxMessageBytesOf(info.config), name: "the bucket's maximum value size (max_msg_size)" },
      { bytes: force ? Infinity : await safeMessageBytes(api, info), name: 'the limit of a leaf node connection' },
    ].reduce((smallest, each) => (each.bytes < smallest.bytes ? each : smallest));
    const routeBytes = (await mayCrossLeafNode(api, info)) ? leafNodeChunkBytes : Infinity;
    return new WritableBucket(server, limit, Math.min(limit.bytes, routeBytes));
  }

  /** Returns the size of the chunks in which an object is written. */
  chunkBytesOf({ json }: ObjectMetadata): number {
    const recorded = Math.floor(Number(objectOf(json['options'])['max_chunk_size']));
    return Math.min(recorded > 0 ? recorded : defaultChunkBytes, this.maxChunkBytes);
  }

  /**
   * Checks that an entry's message can be published, and returns its subject.
   *
   * @throws BackupError `invalidOption` for an invalid key; `limitExceeded`
   */
  assertCanPublish(id: string, headers: Headers, bodySize: number): Subject {
    const subject = this.publishSubjectOf(id);
    const size = measureMessage(headers, bodySize);
    if (size <= this.sizeLimit.bytes) return subject;
    const name = this.server.subjects.nameOf(id);
    const text =
      `Cannot write the ${describeEntry(this.server, name)}: its message has ${size} bytes with headers, but ` +
      `${this.sizeLimit.name} is ${this.sizeLimit.bytes} bytes. Raise the limit, or save the value to a file.`;
    throw new BackupError('limitExceeded', text);
  }

  /**
   * Publishes a key's value or an object's metadata, and returns its revision.
   *
   * @throws BackupError `changedMeanwhile` if the expected sequence in the headers is wrong, or as `publishToStream`
   */
  async publishEntry(id: string, headers: Headers, body: Uint8Array): Promise<bigint> {
    const subject = this.assertCanPublish(id, headers, body.length);
    const name = this.server.subjects.nameOf(id);
    try {
      return await this.publish(name, { subject, headers, body });
    } catch (error) {
      const { serverCode } = toBackupError(error);
      const isConflict =
        serverCode === serverCodes.wrongLastSequence || serverCode === serverCodes.wrongLastSequenceInFlight;
      throw isConflict ? entryChangedError(this.server, name) : error;
    }
  }

  async publishChunk(name: string, nuid: string, body: Uint8Array): Promise<void> {
    await this.publish(name, { subject: parseSubject(this.server.subjects.chunkSubjectOf(nuid)), headers: [], body });
  }

  /** Purges the chunks of an object. Returns a warning instead of throwing, because leftover chunks only use space. */
  async purgeChunks(nuid: string): Promise<string[]> {
    const { api, info, subjects } = this.server;
    const subject = subjects.chunkSubjectOf(nuid);
    try {
      await api.purgeStream(info.config.name, { subject: parseSubject(subject) });
      return [];
    } catch (error) {
      return [`Unused chunks may remain on the subject ${subject}. ${toBackupError(error).message}`];
    }
  }

  private publish(name: string, message: OutgoingMessage): Promise<bigint> {
    return publishToStream(
      this.server.api.connection,
      message,
      () => `Writing the ${describeEntry(this.server, name)}`,
    );
  }

  /** Follows nats.go, which puts keys through a JetStream domain or API prefix, but not objects. */
  private publishSubjectOf(id: string): Subject {
    const { api, bucket, subjects } = this.server;
    const { apiPrefix } = api.connection.settings;
    const prefix = bucket.kind === 'kv' && apiPrefix !== defaultApiPrefix ? `${apiPrefix}.` : '';
    return parseSubject(prefix + subjects.subjectOf(id));
  }
}

export function entryChangedError(server: ServerBucket, name: string): BackupError {
  const text = `The ${describeEntry(server, name)} has changed since it was checked, and was not overwritten. Review it, then try again.`;
  return new BackupError('changedMeanwhile', text);
}

function findConfigurationProblem({ bucket }: ServerBucket, config: StreamConfig): string | undefined {
  if (config.sealed === true)
    return 'it is sealed. Restore the whole bucket under a new name, or save the value to a file.';
  if (config.mirror !== undefined)
    return 'it is a mirror. Restore the entry from a backup of the origin bucket, or save the value to a file.';
  const missing = bucketSubjectsOf(bucket).find(
    (subject) => !config.subjects?.some((filter) => createSubjectMatcher(filter)(subject)),
  );
  if (missing !== undefined) return `its stream does not listen on ${missing}. Add that subject to the stream.`;
  const field = ['subject_transform', 'no_ack'].find((name) => Boolean(config[name]));
  return (
    field && `its stream has the setting ${field}, so a write cannot be confirmed. Save the value to a file instead.`
  );
}

/**
 * Detects a local object store with the same name as one behind a JetStream domain or API prefix. The subjects of
 * objects have no prefix, so the local one would receive the writes.
 */
async function findRoutingProblem({ api: { connection }, bucket, info }: ServerBucket): Promise<string | undefined> {
  if (bucket.kind === 'kv' || connection.settings.apiPrefix === defaultApiPrefix) return undefined;
  const local = await connection
    .request(parseSubject(`${defaultApiPrefix}.STREAM.INFO.${info.config.name}`))
    .then((reply) => readReply(reply, 'Reading the local bucket'))
    // The connected server usually has no such stream, or no JetStream for this account.
    .catch(() => undefined);
  if (local === undefined || local['created'] === info.created) return undefined;
  return (
    'the connected server has another object store with this name, which would also receive the object. ' +
    "Use a context that connects directly to the bucket's servers and account."
  );
}

export const ttlHeader = 'Nats-TTL';

/**
 * Returns the headers with which a backed-up revision is written. An application's own headers are kept. The server's
 * headers are dropped, because they describe the original write. Only a key's TTL is kept, if the bucket allows one.
 *
 * @param expected The entry's latest revision on the server, or 0 for none. The server rejects the write if it differs.
 */
export function buildEntryHeaders(
  { entry, headers, object }: Revision,
  config: StreamConfig,
  expected: bigint,
): Headers {
  const condition = ['Nats-Expected-Last-Subject-Sequence', String(expected)] as const;
  if (object !== undefined) return [['Nats-Rollup', 'sub'], condition];
  // A marker of the server has only the server's headers, without which it would be an empty value.
  if (entry.state === 'purged' && config['allow_rollup_hdrs'] === true)
    return [['KV-Operation', 'PURGE'], ['Nats-Rollup', 'sub'], condition];
  if (entry.state !== 'present') return [['KV-Operation', 'DEL'], condition];
  const isKept = (name: string) =>
    name === ttlHeader ? config['allow_msg_ttl'] === true : !/^Nats-/i.test(name) && name !== originalTimeHeader;
  return [...headers.filter(([name]) => isKept(name)), condition];
}
