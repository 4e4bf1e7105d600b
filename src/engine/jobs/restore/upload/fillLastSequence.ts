import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { stepsFieldOf } from '../../../nextStep';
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
  { name, upload, merge, followerAhead }: PlannedStream,
  result: StreamRestoreResult,
  emit: Emit,
): Promise<StreamRestoreResult> {
  if (result.outcome !== 'restored' || upload?.rewritten === undefined) return result;
  const { original, dropped } = upload.rewritten;
  if (merge === undefined && dropped === 0 && upload.summary.lastSeq <= original.lastSeq) return result;
  const [advice] = await endBucketWithMessage(server, name, emit, followerAhead);
  if (advice === undefined) return result;
  return advice.steps === undefined
    ? { ...result, warnings: [...(result.warnings ?? []), advice.text] }
    : { ...result, advice: [...(result.advice ?? []), advice], ...stepsFieldOf([result, advice]) };
}
