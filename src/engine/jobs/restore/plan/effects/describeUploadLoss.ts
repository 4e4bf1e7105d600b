import { listUnmarkedConsumers } from '../../../../archive/messages/failedJobs';
import { countOf } from '../../../../util/text/format';
import { hasInactiveTtls } from '../../checks/limitRemovals';
import type { PlannedUpload } from '../restorePlan';

/**
 * Returns whether the server may drop messages that the original stream kept. A V2 restore applies every `Nats-TTL` header,
 * whatever the configuration is (`RestoreStreamV2`).
 */
export function mayDropByTtl({ source, config, summary }: PlannedUpload): boolean {
  return summary.format === 'v2' && hasInactiveTtls(summary, config) && hasInactiveTtls(summary, source.config);
}

/** Returns which messages the server drops if it receives an upload as it is, and how to keep them. Undefined if it drops none. */
export function describeUploadLoss(upload: PlannedUpload): string | undefined {
  const { config, summary, rewritten } = upload;
  if (mayDropByTtl(upload)) {
    const remedy =
      config.storage === 'memory'
        ? 'restore the stream with storage "file"'
        : 'make room for a V1 copy in the temporary folder and on the server, and restore the stream again';
    return (
      `${config.name} loses up to ${countOf(summary.expiring ?? 0, 'message')} whose Nats-TTL has passed, because the server ` +
      `drops them from a V2 archive even without allow_msg_ttl. To keep them, ${remedy}.`
    );
  }
  if (rewritten !== undefined || listUnmarkedConsumers(config, summary).length === 0) return undefined;
  return (
    `${config.name} loses any jobs that have reached max_deliver, because a copy of its archive could not be written. ` +
    'To keep them, make room in the temporary folder, and restore the stream again.'
  );
}
