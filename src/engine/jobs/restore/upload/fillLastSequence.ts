import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { Emit } from '../../../progress';
import type { StreamRestoreResult } from '../../../results/runResults';
import { endBucketWithMessage } from '../../entries/endBucketWithMessage';
import type { ServerTarget } from '../../server/withApi';
import type { PlannedStream } from '../plan/restorePlan';

/**
 * Ends a restored KV bucket with a message if a merge, a filter or skipped sequences may have left a gap at its end. An
 * unchanged archive is restored as it is. Call this once the bucket is open. Never throws.
 */
export async function fillLastSequence(
  server: JetStreamApi | ServerTarget,
  { name, upload, merge }: PlannedStream,
  result: StreamRestoreResult,
  emit: Emit,
): Promise<StreamRestoreResult> {
  if (result.outcome !== 'restored' || upload?.rewritten === undefined) return result;
  const { original, dropped } = upload.rewritten;
  if (merge === undefined && dropped === 0 && upload.summary.lastSeq <= original.lastSeq) return result;
  const warnings = await endBucketWithMessage(server, name, emit);
  return warnings.length === 0 ? result : { ...result, warnings: [...(result.warnings ?? []), ...warnings] };
}
