import { createTemporaryFolder } from '../../disk/temporary/temporaryFolder';
import { BackupError } from '../../errors';
import type { MessageFilter, StreamConfig } from '../../model';
import { assertWritable } from '../../nats/connection/readOnly';
import type { RestoreResult } from '../../results/runResults';
import { countOf } from '../../util/text/format';
import type { OperationContext } from '../run/operationContext';
import { createSafetyBackup, type SafetyBackupRequest } from '../safety/createSafetyBackup';
import { describeClientRestart } from '../server/clientRestart';
import { identifyServer, type KnownServer } from '../server/knownServer';
import { withApi } from '../server/withApi';
import { assertCanRollBack } from './assertCanRollBack';
import { planRestore } from './plan/planRestore';
import { discardRestorePlan, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import { recordRestore } from './recordRestore';
import type { SavedOriginal } from './replace/backUpAndDelete';
import {
  DeclinedReplacementError,
  notConfirmedError,
  replaceWithArchive,
  type ReplaceRequest,
} from './replace/replaceStream';
import { autoNextSequence } from './rewrite/nextSequence';

/** A request to drop the messages of a live stream after a sequence or time. */
interface PointInTimeRequest extends SafetyBackupRequest {
  stream: string;
  until: NonNullable<MessageFilter['until']>;
}

/** The effect of rolling a stream back, as of the moment when it was read. */
export interface PointInTimePlan {
  server: KnownServer;
  kept: number;
  dropped: number;
  firstDroppedSeq: bigint;
  /** Whether the stream is still receiving messages, so that a rollback will drop more than `dropped`. */
  isGrowing: boolean;
  warnings: string[];
}

/** The replace that rolls a stream back, planned from one backup of it. */
interface PlannedCut {
  plan: RestorePlan;
  planned: PlannedStream;
  summary: PointInTimePlan;
}

/**
 * Plans rolling a stream back to a point in time. Changes nothing on the server. Reads the stream into a temporary
 * backup, because a stream's state does not show how many messages precede a sequence.
 *
 * @throws BackupError if the stream cannot be rolled back, or has no message after the point.
 */
export async function planPointInTime(request: PointInTimeRequest, ctx: OperationContext): Promise<PointInTimePlan> {
  const server = await checkLiveStream(request, ctx.signal);
  const folder = await createTemporaryFolder('rewritten', `write a temporary backup of stream ${request.stream}`);
  try {
    const temporary = { ...request, server, safetyFolder: folder.path };
    const source = await createSafetyBackup(temporary, request.stream, 'copy', ctx);
    const { plan, summary } = await planCut(request, source, false, ctx);
    await discardRestorePlan(plan);
    return summary;
  } finally {
    await folder.remove();
  }
}

/** Checks that the stream is of a kind that can be rolled back, and returns the identity of its server. */
async function checkLiveStream(request: PointInTimeRequest, signal: AbortSignal): Promise<KnownServer> {
  return await withApi(request, signal, async (api) => {
    const info = await api.streamInfo(request.stream);
    assertCanRollBack(info.config);
    return request.server ?? identifyServer(api, [info]);
  });
}

/**
 * Plans the replace of a stream with its backup in `source`, up to the requested point. The caller must run or discard
 * the plan.
 *
 * @param isPaused Whether the caller has recorded the operation and paused the stream. The plan then reports neither.
 */
async function planCut(
  { stream, until, ...target }: PointInTimeRequest,
  source: string,
  isPaused: boolean,
  ctx: OperationContext,
): Promise<PlannedCut> {
  const filter = { until };
  const request: ReplaceRequest = {
    ...target,
    source,
    streams: [stream],
    existing: 'replace',
    overrides: {},
    confirmedDeletions: [stream],
    filter,
    nextSequence: autoNextSequence,
    isRollback: true,
  };
  const { safetyFolder, ...options } = request;
  const plan = await planRestore(isPaused ? options : { ...options, safetyFolder }, ctx);
  try {
    const [planned] = plan.streams;
    if (planned?.error !== undefined) throw new BackupError(planned.error.code, planned.error.message, planned.error);
    const { upload, filtered, replaces } = planned ?? {};
    if (planned === undefined || upload === undefined || filtered === undefined || replaces === undefined)
      throw new BackupError('streamNotFound', `Stream ${stream} was deleted or stopped responding after it was read.`);
    assertCanRollBack(upload.source.config);
    const firstDroppedSeq = upload.rewritten?.firstDroppedSeq;
    if (firstDroppedSeq === undefined) {
      const point = 'seq' in until ? `sequence ${until.seq}` : until.time;
      const text = `There is nothing to roll back: stream ${stream} has no message after ${point}.`;
      throw new DeclinedReplacementError('invalidOption', `${text} Choose an earlier sequence or time.`, {
        option: 'until',
      });
    }
    const warnings = [
      ...describeDeletionGuards(upload.config),
      ...planned.warnings,
      ...(planned.expected.consumers > 0 ? [redeliveryWarning] : []),
      describeClientRestart([planned]) ?? [],
    ].flat();
    const isGrowing = upload.rewritten?.changes.lastSeq !== undefined;
    return {
      plan,
      planned,
      summary: { server: plan.server, ...filtered, firstDroppedSeq, isGrowing, warnings },
    };
  } catch (error) {
    await discardRestorePlan(plan);
    throw error;
  }
}

/** Warns if the configuration forbids removing messages, because replacing the stream bypasses that. */
function describeDeletionGuards(config: StreamConfig): string[] {
  const guards = ['sealed', 'deny_delete', 'deny_purge'].filter((field) => config[field] === true);
  if (guards.length === 0) return [];
  return [
    `${config.name} forbids removing messages (${guards.join(', ')}). A rollback removes them anyway, and keeps that setting.`,
  ];
}

const redeliveryWarning = 'Messages that are acknowledged after the safety backup are delivered again.';

export interface RollBackRequest extends PointInTimeRequest {
  /** Names that the user confirmed. Must contain the stream's name. */
  confirmed: readonly string[];
  /** Number of messages that the user agreed to drop. Default: all messages after the point. */
  maxDropped?: number;
}

export interface RollBackResult extends RestoreResult {
  /** The plan to confirm again, if the safety backup had more than `maxDropped` messages to drop. Nothing was changed. */
  newPlan?: PointInTimePlan;
}

/**
 * Rolls a live stream back to a point in time: creates a safety backup, deletes the stream, and restores that backup up
 * to the point. The dropped messages remain in the safety backup.
 *
 * @throws BackupError if the stream is not confirmed or cannot be rolled back. Later failures are in the result.
 */
export async function rollBackToPoint(request: RollBackRequest, ctx: OperationContext): Promise<RollBackResult> {
  const { stream, maxDropped = Infinity } = request;
  const startTime = performance.now();
  assertWritable(request.settings);
  if (!request.confirmed.includes(stream)) throw notConfirmedError(stream);
  const target = { ...request, server: await checkLiveStream(request, ctx.signal) };
  let cut: PlannedCut | undefined;
  const discardCut = () => discardRestorePlan({ streams: cut === undefined ? [] : [cut.planned] });
  const update = async ({ folder, isPaused }: SavedOriginal) => {
    await discardCut();
    cut = await planCut(target, folder, isPaused, ctx);
    if (cut.summary.dropped > maxDropped) throw moreMessagesError(stream, cut.summary.dropped - maxDropped);
    return cut;
  };
  const replace = { ...target, existing: 'replace' as const, overrides: {}, confirmedDeletions: [stream] };
  const result = await replaceWithArchive(replace, { stream, kind: 'replace', update }, ctx).finally(discardCut);
  const outcome = { streams: [result], seconds: (performance.now() - startTime) / 1000 };
  if (cut !== undefined && result.replaced?.now !== 'asItWas') await recordRestore(request, cut.plan, outcome);
  const summary = cut?.summary;
  const hasGrown = summary !== undefined && summary.dropped > maxDropped;
  return {
    ...outcome,
    ...(hasGrown && { newPlan: { ...summary, server: target.server, isGrowing: true } }),
  };
}

function moreMessagesError(stream: string, count: number): BackupError {
  const text = `Rolling back stream ${stream} would now drop ${countOf(count, 'more message')} than were confirmed.`;
  return new DeclinedReplacementError(
    'changedMeanwhile',
    `${text} Stop the clients that publish to it or allow more, then try again.`,
  );
}
