import { mayLoseFailedJobs } from '../../../../archive/merge/failedJobs';
import { countOf, joinFirstNames } from '../../../../util/text/format';
import { hasDueInactiveTtls, hasInactiveTtls } from '../../checks/limitRemovals';
import type { PlannedUpload } from '../restorePlan';

/**
 * Returns whether the server may drop messages that the original stream kept. A V2 restore skips each message whose `Nats-TTL` has
 * passed when it arrives, whatever the configuration is (`RestoreStreamV2`). Without `allow_msg_ttl`, the others never expire by it.
 *
 * @param now Current time in milliseconds since the Unix epoch: the server's time if known, otherwise this machine's.
 */
export function mayDropByTtl({ source, config, summary }: PlannedUpload, now = Date.now()): boolean {
  return hasDueInactiveTtls(summary, config, now) && hasInactiveTtls(summary, source.config);
}

/** Returns which messages the server drops if it receives an upload as it is, and how to keep them. Undefined if it drops none. */
export function describeUploadLoss(upload: PlannedUpload, now = Date.now()): string | undefined {
  const { config, summary, rewritten } = upload;
  if (mayDropByTtl(upload, now)) {
    const remedy =
      config.storage === 'memory'
        ? 'restore the stream with storage "file"'
        : 'make room for a V1 archive on the server, and restore the stream again';
    return (
      `${config.name} loses up to ${countOf(summary.expiring ?? 0, 'message')} whose Nats-TTL has passed by the time of the upload, because the server ` +
      `drops them from a V2 archive even without allow_msg_ttl. To keep them, ${remedy}.`
    );
  }
  if (rewritten !== undefined || !mayLoseFailedJobs(config, summary)) return undefined;
  return (
    `${config.name} can lose jobs that have reached max_deliver, because a copy of its archive could not be written. ` +
    'To keep them, restore the stream with a writable temporary folder that has room for twice the archive.'
  );
}

/** Returns how to keep the failed jobs that a stream has lost because it kept its retention. Undefined if it has lost none. */
export function describeRetentionLoss({ config, conditions }: PlannedUpload, lostJobs = 0): string | undefined {
  if (!conditions?.isUpdateDenied || lostJobs === 0) return undefined;
  return (
    `${config.name} has lost ${countOf(lostJobs, 'job')} that had reached max_deliver, because the user may not update the stream. ` +
    `To keep such jobs, restore the stream again as a user with the permission for STREAM.UPDATE.${config.name}.`
  );
}

/** Returns what a stream loses if it is uploaded as V1. */
export function describeConversion({ config, summary }: PlannedUpload): string[] {
  const isCompressed = (config['compression'] ?? 'none') !== 'none';
  // The client of an ordered consumer, which has no acknowledgments, creates another one.
  const inMemory = summary.consumers.filter(
    ({ config: each }) => each.mem_storage && (each.durable_name !== undefined || each.ack_policy !== 'none'),
  );
  return [
    ...(isCompressed ? ['Its restored messages are stored uncompressed.'] : []),
    ...(inMemory.length > 0
      ? [
          `These consumers now have file storage: ${joinFirstNames(
            inMemory.map(({ name }) => name),
            10,
          )}.`,
        ]
      : []),
  ];
}
