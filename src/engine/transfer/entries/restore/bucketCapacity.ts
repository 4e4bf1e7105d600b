import { maxRecordOverhead } from '../../../archive/v1/messageBlock';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { measureMessage } from '../../../nats/messages/publishToStream';
import { stringifyJson } from '../../../util/json/losslessJson';
import { describeEntry, type LiveRevision, type Revision } from '../revisions';
import { buildEntryHeaders, type WritableBucket } from './writableBucket';

/** Upper bound in bytes for the fields that a restore adds to an object's metadata, apart from the names. */
const addedMetadataBytes = 256;
/** Length of the nuid of a restored object. */
const nuidLength = 32;

/** The amounts that count against a stream's `max_msgs` and `max_bytes`. */
export interface Usage {
  messages: number;
  bytes: number;
}

/** Returns whether the server removes a bucket's oldest messages, of any entry, to stay within a limit. */
export function canEvict(config: StreamConfig): boolean {
  return config.discard !== 'new' && hasSizeLimit(config);
}

function hasSizeLimit(config: StreamConfig): boolean {
  return Number(config.max_bytes) > 0 || Number(config.max_msgs) > 0;
}

/** Returns the first of a bucket's limits that a usage is above. */
export function findExceededLimit(config: StreamConfig, usage: Usage) {
  if (!hasSizeLimit(config)) return undefined;
  const limits = [
    { field: 'max_bytes', unit: 'bytes', limit: Number(config.max_bytes) },
    { field: 'max_msgs', unit: 'messages', limit: Number(config.max_msgs) },
  ] as const;
  return limits.find(({ unit, limit }) => limit > 0 && usage[unit] > limit);
}

/**
 * Checks that writing an entry evicts nothing, and returns the bucket's estimated usage afterward.
 *
 * @param live The entry's latest revision on the server.
 * @throws BackupError `limitExceeded`
 */
export function reserveCapacity(
  target: WritableBucket,
  used: Usage,
  saved: Revision,
  live: LiveRevision | undefined,
): Usage {
  const { config } = target.server.info;
  if (!canEvict(config)) return used;
  const added = measureWrite(target, saved, live);
  const peak = { messages: used.messages + added.messages, bytes: used.bytes + added.bytes };
  const exceeded = findExceededLimit(config, peak);
  if (exceeded !== undefined) {
    const { field, unit, limit } = exceeded;
    const text =
      `Cannot write the ${describeEntry(target.server, saved.entry.name)}, because the bucket would discard its ` +
      `oldest data: it would hold up to ${peak[unit]} ${unit}, but its ${field} is ${limit}. ` +
      'Raise the limit, delete other entries, or save the value to a file.';
    throw new BackupError('limitExceeded', text);
  }
  // The previous object is removed only after the new one is complete.
  const freed = live?.object;
  return freed === undefined ? peak : { messages: peak.messages - freed.chunks - 1, bytes: peak.bytes - freed.size };
}

/** Returns an upper bound for the stored size of an entry's value and headers. */
export function measureEntry(
  { server }: WritableBucket,
  saved: Revision,
  live: LiveRevision | undefined,
  headers = buildEntryHeaders(saved, server.info.config, live?.entry.revision ?? 0n),
): number {
  const subjectBytes = Buffer.byteLength(server.subjects.subjectOf(saved.id));
  return maxRecordOverhead + subjectBytes + measureMessage(headers, saved.entry.size);
}

/** Returns an upper bound for the growth of a bucket during the write of an entry. */
export function measureWrite(
  target: WritableBucket,
  saved: Revision,
  live: LiveRevision | undefined,
  entryBytes = measureEntry(target, saved, live),
): Usage {
  const { subjects, info, bucket } = target.server;
  const { id, entry, object } = saved;
  if (object === undefined) {
    // The server applies a key's history limit before the limits of the bucket.
    const isReplaced = live !== undefined && Number(info.config['max_msgs_per_subject']) === 1;
    return isReplaced
      ? { messages: 0, bytes: entryBytes - Buffer.byteLength(subjects.subjectOf(id)) - live.entry.size }
      : { messages: 1, bytes: entryBytes };
  }
  const chunks = Math.ceil(entry.size / target.chunkBytesOf(object));
  const chunkOverhead = maxRecordOverhead + Buffer.byteLength(subjects.chunkSubjectOf('')) + nuidLength;
  const metadataBytes = Buffer.byteLength(stringifyJson([object.json, entry.name, bucket.name])) + addedMetadataBytes;
  return { messages: chunks + 1, bytes: entryBytes + metadataBytes + chunks * chunkOverhead };
}
