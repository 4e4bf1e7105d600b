import { originStreamNamesOf } from '../../../config/names/origins';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { stepsFieldOf } from '../../../nextStep';
import type { Emit } from '../../../progress';
import type { Explained, StreamRestoreResult } from '../../../results/runResults';
import { inParallel } from '../../../util/async/inParallel';
import { endBucketWithMessage } from '../../entries/endBucketWithMessage';
import type { ServerTarget } from '../../server/withApi';
import type { PlannedStream, RestorePlan } from '../plan/restorePlan';

/**
 * Ends a restored KV bucket with a message if a merge, a filter or skipped sequences may have left a gap at its end. An
 * unchanged archive is restored as it is. Call this once the bucket is open. Never throws.
 */
export async function fillLastSequence(
  server: JetStreamApi | ServerTarget,
  { name, upload, merge, followerAhead, isFilledLast }: PlannedStream,
  result: StreamRestoreResult,
  emit: Emit,
): Promise<StreamRestoreResult> {
  if (isFilledLast || result.outcome !== 'restored' || upload?.rewritten === undefined) return result;
  const { original, dropped } = upload.rewritten;
  if (merge === undefined && dropped === 0 && upload.summary.lastSeq <= original.lastSeq) return result;
  const { advice, hasEvictedRevision } = await endBucketWithMessage(server, name, emit, followerAhead);
  if (hasEvictedRevision) return { ...result, explained: [...result.explained, explainEviction(result)] };
  if (advice === undefined) return result;
  return advice.steps === undefined
    ? { ...result, warnings: [...(result.warnings ?? []), advice.text] }
    : { ...result, advice: [...(result.advice ?? []), advice], ...stepsFieldOf([result, advice]) };
}

function explainEviction({ expected: { messages } }: StreamRestoreResult): Explained {
  const because = 'repeating the newest entry removed the oldest revision from the full history of its key';
  return { kind: 'messages', what: 'messages', expected: String(messages), actual: String(messages - 1), because };
}

/** Marks the streams that have a follower which the run replaces. Until then, that follower has newer entries. */
export function deferLastSequences(plan: RestorePlan): RestorePlan {
  const origins = new Set(
    plan.streams.flatMap(({ action, upload }) =>
      action === 'replace' && upload ? originStreamNamesOf(upload.config) : [],
    ),
  );
  // A merge is planned again when it runs, which would remove the mark.
  const streams = plan.streams.map((each) =>
    origins.has(each.name) && !each.merge && !each.keptBackups ? { ...each, isFilledLast: true } : each,
  );
  return { ...plan, streams };
}

/** Calls {@link fillLastSequence} for the streams that {@link deferLastSequences} has marked. */
export async function fillDeferredSequences(
  target: ServerTarget,
  { streams }: RestorePlan,
  results: readonly StreamRestoreResult[],
  emit: Emit,
): Promise<StreamRestoreResult[]> {
  const deferred = new Map(streams.flatMap((each) => (each.isFilledLast ? [[each.name, each]] : [])));
  return await inParallel(results, 1, async (result) => {
    const planned = deferred.get(result.restoredAs);
    return planned ? await fillLastSequence(target, { ...planned, isFilledLast: false }, result, emit) : result;
  });
}
