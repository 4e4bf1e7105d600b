import { reservationOf } from '../../../config/verdict/server/accountStreams';
import type { StreamConfig } from '../../../model';
import type { ServerRules } from '../../../nats/api/serverRules';
import { subjectLimitReason, type RelaxedLimit } from './findRelaxedLimits';
import { exceedsTotalBeforeSubjectLimit } from './limitRemovals';
import { computeReplicaBytes, type SizedStream } from './storedBytes';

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
