import type { TemporaryValue } from '../../../config/fields/temporaryValue';
import { isSourcingConsumer } from '../../../config/names/serverOwned';
import { defaultMaxConsumers } from '../../../config/verdict/consumers/consumerLimitRules';
import { reservationOf } from '../../../config/verdict/server/accountStreams';
import type { StreamConfig } from '../../../model';
import type { ServerRules } from '../../../nats/api/serverRules';
import { countOf } from '../../../util/text/format';
import { exceedsTotalBeforeSubjectLimit, mayIgnoreTtls } from './limitRemovals';
import { computeReplicaBytes, type SizedStream } from './storedBytes';
import type { StreamToRestore } from './targetServer';

/** One value of `max_bytes` with which a stream can be uploaded. Sizes are in bytes, for one replica. */
export interface UploadVariant {
  /** The changes to the configuration. Empty if the stream is uploaded with its own `max_bytes`. */
  limits: RelaxedLimit[];
  /** Storage that other streams must leave unreserved for the upload. 0 if the server does not check that. */
  uploadBytes: number;
  /** Storage that other streams must leave unreserved for the upload, and for the stream's own `max_bytes` afterward. */
  peakBytes: number;
}

const spaceReason = 'there is not enough free storage to upload it with its own max_bytes';

/**
 * Lists the ways to upload a stream, the preferred one first. A server counts a V1 archive on top of the stream's own
 * reservation, so it can reject a stream that it had been holding. No variant has a temporary limit below the content.
 *
 * @param isMaxBytesRequired Whether the account rejects a stream without `max_bytes`.
 */
export function listUploadVariants(
  stream: SizedStream,
  rules: ServerRules,
  isMaxBytesRequired: boolean,
): UploadVariant[] {
  const { config, summary } = stream;
  const ownBytes = reservedBytesOf(config);
  const planned = config.max_bytes ?? -1;
  const createVariant = (maxBytes: number, limits: RelaxedLimit[], finalBytes = ownBytes): UploadVariant => {
    const uploadBytes = computeUploadBytes(stream, maxBytes, rules);
    return { limits, uploadBytes, peakBytes: Math.max(uploadBytes, finalBytes) };
  };
  const unchanged = createVariant(ownBytes, []);
  if (ownBytes === 0) return [unchanged];

  const isOwnLimitHarmful = exceedsTotalBeforeSubjectLimit('max_bytes', { summary, sent: config, rules });
  const lift: RelaxedLimit = {
    field: 'max_bytes',
    relaxed: -1,
    planned,
    reason: isOwnLimitHarmful ? subjectLimitReason : spaceReason,
  };
  const lifted = isMaxBytesRequired
    ? []
    : [createVariant(0, [lift], ownBytes + (rules.updateReservesExtraByte ? 1 : 0))];
  if (isOwnLimitHarmful) return [...lifted, unchanged];

  // The unpacked size also covers removed messages that reappear. A replica rejects a message that reaches the limit.
  const contentBytes = Math.max(summary.uncompressedBytes, summary.bytes + 1);
  if (contentBytes >= ownBytes || !canDiscardNew(config)) return [unchanged, ...lifted];
  const lowering: RelaxedLimit[] = [{ field: 'max_bytes', relaxed: contentBytes, planned, reason: spaceReason }];
  if (config.discard !== 'new') {
    const reason = 'new messages would otherwise push restored ones over the temporary max_bytes';
    lowering.push({ field: 'discard', relaxed: 'new', planned: 'old', reason });
  }
  return [unchanged, ...lifted, createVariant(contentBytes, lowering)];
}

/** Returns the bytes that one replica reserves, or 0 if the stream has no `max_bytes`. */
export function reservedBytesOf(config: StreamConfig): number {
  return Number(reservationOf(config).bytes);
}

/** Returns the least unreserved storage with which one of the variants can be restored. */
export function minPeakBytesOf(variants: readonly UploadVariant[]): number {
  return Math.min(...variants.map(({ peakBytes }) => peakBytes));
}

function computeUploadBytes(stream: SizedStream, maxBytes: number, rules: ServerRules): number {
  if (stream.summary.format === 'v2') return computeReplicaBytes(stream);
  // The server does not count the tar headers. They are the margin for the files that change during the upload.
  return rules.restoreCountsMaxBytes ? maxBytes + stream.summary.uncompressedBytes : 0;
}

function canDiscardNew(config: StreamConfig): boolean {
  return config['allow_msg_counter'] !== true && config['allow_msg_schedules'] !== true;
}

/** A limit that has another value during the upload, because the server would otherwise reject or lose part of the backup. */
export interface RelaxedLimit extends TemporaryValue {
  /** Clause that continues "because". */
  reason: string;
}

const subjectLimitReason =
  'the server would otherwise count the messages that max_msgs_per_subject removes, and remove others in their place';

/**
 * Returns the limits that a stream needs relaxed for its upload. A live stream keeps its larger messages and its extra
 * consumers if a limit is lowered, but a restore applies the limit to them. `listUploadVariants` decides on `max_bytes`.
 */
export function findRelaxedLimits(
  { config, summary, missingConsumers }: Omit<StreamToRestore, 'state'>,
  rules: Pick<ServerRules, 'canUpdateMaxConsumers' | 'streamIndexVersion' | 'discardNewKeepsAll'>,
): RelaxedLimit[] {
  const limits: RelaxedLimit[] = [];
  const raise = (field: RelaxedLimit['field'], needed: number, reason: string, relaxed = needed) => {
    const planned = Number(config[field] ?? 0);
    if (planned > 0 && planned < needed) limits.push({ field, relaxed, planned, reason });
  };
  const { format, largest } = summary;
  if (format === 'v2' && largest !== undefined)
    raise('max_msg_size', largest.size, `message ${largest.seq} is larger than the limit`);
  const { length: count } = [...summary.consumers, ...missingConsumers].filter(
    (each) => !isSourcingConsumer(each.config),
  );
  // A server rejects a limit above the account's, but applies its own default to a stream without a limit.
  if (rules.canUpdateMaxConsumers)
    raise('max_consumers', count, `it has ${countOf(count, 'consumer')}`, count > defaultMaxConsumers ? count : -1);
  const { max_age: maxAge = 0 } = config;
  if (maxAge > 0 && mayIgnoreTtls(summary, config)) {
    const reason = 'the server would otherwise remove old messages with "Nats-TTL: never"';
    limits.push({ field: 'max_age', relaxed: 0, planned: maxAge, reason });
  }
  if (exceedsTotalBeforeSubjectLimit('max_msgs', { summary, sent: config, rules }))
    limits.push({ field: 'max_msgs', relaxed: -1, planned: config.max_msgs ?? -1, reason: subjectLimitReason });
  return limits;
}

export function withRelaxedLimits(config: StreamConfig, limits: readonly RelaxedLimit[]): StreamConfig {
  if (limits.length === 0) return config;
  // A cluster of 2.9.10 stores a restored configuration without defaults, and would then reject the update that sets
  // the limits back as a change of `max_consumers`.
  return { max_consumers: -1, ...config, ...Object.fromEntries(limits.map(({ field, relaxed }) => [field, relaxed])) };
}

export function describeRelaxedLimit({ field, relaxed, planned, reason }: RelaxedLimit): string {
  return `The stream is uploaded with ${field} ${relaxed}, because ${reason}. The restore then sets ${field} back to ${planned}.`;
}

/** Returns the next step after a failed upload that may have left a stream with a relaxed limit. */
export function describeLimitToReset(stream: string, { field, relaxed, planned }: RelaxedLimit): string {
  return `If you keep stream ${stream}, set its ${field} to ${planned}. It was ${relaxed} for the upload.`;
}
