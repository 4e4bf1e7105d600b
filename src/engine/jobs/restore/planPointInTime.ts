import { hasNote, toDetail, type PlanWarning } from '../run/planNotes';
import { createTemporaryFolder } from '../../disk/temporary/temporaryFolder';
import { BackupError } from '../../errors';
import type { MessageFilter, StreamConfig } from '../../model';
import type { OperationContext } from '../run/operationContext';
import { createSafetyBackup, type SafetyBackupRequest } from '../safety/createSafetyBackup';
import { clientRestartAdvice } from '../server/clientRestart';
import { identifyServer, type KnownServer } from '../server/knownServer';
import { withApi } from '../server/withApi';
import { assertCanRollBack } from './assertCanRollBack';
import { adviseStoppingClients } from './outlinePlan';
import { planRestore } from './plan/planRestore';
import { discardRestorePlan, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import { DeclinedReplacementError, type ReplaceRequest } from './replace/replaceStream';

/** A request to drop the messages of a live stream after a sequence or time. */
export interface PointInTimeRequest extends SafetyBackupRequest {
  stream: string;
  until: NonNullable<MessageFilter['until']>;
  nextSequence?: ReplaceRequest['nextSequence'];
}

/** The effect of rolling a stream back, as of the moment when it was read. */
export interface PointInTimePlan {
  server: KnownServer;
  kept: number;
  dropped: number;
  firstDroppedSeq: bigint;
  /** Whether the stream is still receiving messages, so that a rollback will drop more than `dropped`. */
  isGrowing: boolean;
  /** Whether the stream would end without a message, which the next sequence `backup` avoids. */
  canReuseSequences: boolean;
  warnings: PlanWarning[];
}

/** The replace that rolls a stream back, planned from one backup of it. */
export interface PlannedCut {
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
export async function checkLiveStream(request: PointInTimeRequest, signal: AbortSignal): Promise<KnownServer> {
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
export async function planCut(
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
    hasCurrentSource: true,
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
      ...(planned.expected.consumers > 0 ? [toDetail(redeliveryWarning)] : []),
      adviseStoppingClients([planned]) ?? [],
      // The result repeats this advice when it is due.
      planned.consumersInUse === undefined ? [] : toDetail(clientRestartAdvice),
    ].flat();
    const isGrowing = replaces.state.lastSeq > (upload.rewritten?.original.lastSeq ?? 0n);
    const canReuseSequences = hasNote(planned, 'emptyEnd');
    return {
      plan,
      planned,
      summary: { server: plan.server, ...filtered, firstDroppedSeq, isGrowing, canReuseSequences, warnings },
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
