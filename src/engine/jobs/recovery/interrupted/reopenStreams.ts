import { originStreamNamesOf } from '../../../config/names/origins';
import { hasPlaceholderSubject, isClosedUpload } from '../../../config/names/pausedSubject';
import { BackupError, isBackupError, isCancelled, messageOf } from '../../../errors';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { neverAborted } from '../../../util/async/abort';
import { fenceNameOf, isFenceName } from '../../../util/fenceName';
import { isStreamSelected, type StreamSelection } from '../../../util/streamSelection';
import { endBucketWithMessage } from '../../entries/endBucketWithMessage';
import { findOperations } from '../../journal/findOperations';
import { deleteClosedUpload } from '../../restore/replace/deleteClosedUpload';
import type { OperationContext } from '../../run/operationContext';
import type { SafetyBackupRequest } from '../../safety/createSafetyBackup';
import { Fence } from '../../safety/fence';
import {
  belongsTo,
  describeFence,
  guardsUpload,
  isRaised,
  parseFence,
  type FoundFence,
} from '../../journal/fenceState';
import { hasVerifiedState, restoreOriginalSubjects } from '../../safety/intakePause';
import { describeCrashRisk, protectUpdatedStream } from '../../server/crashProtection';
import { unavailableStreamError } from '../../server/findAssignedStream';
import { describeKnownServer, identifyServer } from '../../server/knownServer';
import { awaitStreamLeader, isUnreachable } from '../../server/streamAvailability';
import { withApi } from '../../server/withApi';

interface ReopenRequest extends StreamSelection, Pick<SafetyBackupRequest, 'settings' | 'safetyFolder'> {
  /** Whether to free a name even if that lets a follower skip messages. Default: false. */
  isRollback?: boolean;
  /** Returns whether to run a plan. */
  approve(lines: string[], streams: string[], steps: ReopeningStep[]): Promise<boolean>;
}

/** The result for a stream whose operation has no record in this location. */
export interface ReopenedStream {
  stream: string;
  /**
   * `planned` means that the plan did not run. After `discarded` and `reserved` the stream does not exist, and `reserved`
   * leaves its fence for a restore to take over.
   */
  outcome: 'reopened' | 'discarded' | 'planned' | 'reserved' | 'closed';
  /** Set if the stream was opened without its protection from a crash. */
  isIncomplete?: true;
  text: string;
}

interface Reopening {
  fence: FoundFence;
  /** `open` gives the stream its subjects, and `discard` deletes an upload that has nothing but a backup's messages. */
  action: 'open' | 'discard' | 'removeFence';
  /** Whether a follower may have read the discarded upload, and would skip the first messages of an empty stream. */
  isFollowed: boolean;
}

/** One stream of a plan, for a front end that has its own wording. */
export interface ReopeningStep extends Omit<Reopening, 'fence'> {
  stream: string;
  /** The description of the operation, which names any safety backup. */
  origin: string;
  hasSafetyBackup?: boolean;
}

/**
 * Ends the abandoned operations that have a fence on the server, but no record in this location. Opens only an undeleted
 * original or a verified upload, and changes nothing for a stream whose messages may be only in its safety backup.
 *
 * @throws BackupError if the server cannot be read; `cancelled`; the error of `approve`.
 */
export async function reopenStreams(request: ReopenRequest, ctx: OperationContext): Promise<ReopenedStream[]> {
  const results: ReopenedStream[] = [];
  const plans: Reopening[] = [];
  const server = await withApi(request, ctx.signal, async (api) => {
    const fences = await findUnrecordedFences(api, request, results);
    // Watch the heartbeats together, because each takes a minute.
    const watches = fences.map((fence) => Fence.awaitAbandoned(api, fence, ctx));
    await Promise.allSettled(watches);
    let origins: Set<string> | undefined;
    for (const [index, fence] of fences.entries()) {
      const { stream, phase } = fence.state;
      try {
        await watches[index];
        const action = await chooseAction(api, fence, ctx.signal);
        const wasReadable = action === 'discard' && phase !== 'original' && isRaised(fence);
        plans.push({ fence, action, isFollowed: wasReadable && (origins ??= await listOrigins(api)).has(stream) });
      } catch (error) {
        if (isCancelled(error)) throw error;
        results.push({ stream, outcome: 'closed', text: messageOf(error) });
      }
    }
    return identifyServer(api, []);
  });
  if (plans.length === 0) return results;
  const heading = `Plan for ${request.settings.context} (${describeKnownServer({ ...server, isUnlisted: true })}):`;
  const lines = [
    heading,
    ...plans.flatMap((plan) => [`  ${describeAction(plan, request)}`, `    ${describeFence(plan.fence)}`]),
  ];
  const isApproved = await request.approve(
    lines,
    plans.map(({ fence }) => fence.state.stream),
    plans.map(({ fence, ...step }) => ({
      ...step,
      stream: fence.state.stream,
      origin: describeFence(fence),
      hasSafetyBackup: fence.state.safetyBackup !== undefined,
    })),
  );
  for (const plan of plans) {
    const { fence } = plan;
    const planned = { outcome: 'planned' as const, text: describeFence(fence) };
    results.push({ stream: fence.state.stream, ...(isApproved ? await reopen(request, plan, ctx) : planned) });
  }
  return results;
}

/** @param results Receives each fence that cannot be read, under its own name. */
async function findUnrecordedFences(
  api: JetStreamApi,
  request: ReopenRequest,
  results: ReopenedStream[],
): Promise<FoundFence[]> {
  const names = await orDenial(api.streamNames());
  if (isBackupError(names) || !names.some(isFenceName)) return [];
  const { operations } = await findOperations(request.safetyFolder);
  const own = operations.filter(({ context }) => context === request.settings.context);
  const fences: FoundFence[] = [];
  for (const name of names.filter(isFenceName)) {
    try {
      const found = await awaitStreamLeader(api, name, neverAborted);
      if (found.kind === 'available') fences.push(parseFence(found.info.config));
      else if (found.kind !== 'deleted' && !own.some(({ stream }) => fenceNameOf(stream) === name))
        throw unavailableStreamError(name);
    } catch (error) {
      const text = `An operation did not finish, and its safety backup may have newer messages than any other backup. ${messageOf(error)}`;
      results.push({ stream: name, outcome: 'closed', text });
    }
  }
  return fences.filter(
    (fence) => isStreamSelected(fence.state.stream, request) && !own.some((each) => belongsTo(fence, each)),
  );
}

/** @throws BackupError if the stream does not respond, or if its messages may be only in the safety backup. */
async function chooseAction(api: JetStreamApi, fence: FoundFence, signal: AbortSignal): Promise<Reopening['action']> {
  const { stream, phase, closed, safetyBackup } = fence.state;
  const found = await awaitStreamLeader(api, stream, signal);
  if (isUnreachable(found) && (phase !== 'uploading' || !guardsUpload(fence))) throw unavailableStreamError(stream);
  if (found.kind === 'available') {
    const { info } = found;
    const isIntact = closed !== undefined && hasVerifiedState(info, closed);
    if (isIntact && info.config.subjects?.includes(closed.pausedSubject)) return 'open';
    if (!hasPlaceholderSubject(info.config)) {
      if (safetyBackup === undefined || (isIntact && !isRaised(fence))) return 'removeFence';
      throw unverifiedStreamError(fence);
    }
    if (!isClosedUpload(info)) throw missingBackupError(fence);
  }
  if (safetyBackup !== undefined) throw missingBackupError(fence);
  return 'discard';
}

async function listOrigins(api: JetStreamApi): Promise<Set<string>> {
  const listing = await orDenial(api.listStreams());
  return new Set(isBackupError(listing) ? [] : listing.streams.flatMap(({ config }) => originStreamNamesOf(config)));
}

/** The unchanged heartbeat of the fence identifies the server, and shows that no other process has acted since the plan. */
async function reopen(
  target: ReopenRequest,
  plan: Reopening,
  ctx: OperationContext,
): Promise<Omit<ReopenedStream, 'stream'>> {
  const { stream, closed, phase } = plan.fence.state;
  let fence: Fence | undefined;
  try {
    const taken = (fence = await Fence.takeOver(target, plan.fence, ctx));
    if (plan.action === 'discard')
      await deleteClosedUpload({ target, stream, fence, assertOwner: (api) => taken.assertOwned(api) }, ctx);
    if (plan.isFollowed && !target.isRollback) {
      await fence.abandon();
      const text =
        `Stream ${stream} stays closed until it is restored, because its mirrors and sourcing streams could skip new messages. ` +
        `If it has no backup, delete the stream ${plan.fence.config.name} with the NATS CLI.`;
      return { outcome: 'reserved', text };
    }
    if (plan.action === 'open' && closed !== undefined) {
      await withApi(target, ctx.signal, async (api) => {
        if ((await chooseAction(api, plan.fence, ctx.signal)) !== 'open') throw missingBackupError(plan.fence);
        await taken.lower(api);
        await restoreOriginalSubjects(api, closed.config, closed.pausedSubject);
      });
    }
    let isProtected = true;
    if (phase === 'verified' && plan.action !== 'discard') {
      isProtected = await withApi(target, neverAborted, (api) => protectUpdatedStream(api, stream, ctx.emit));
      await endBucketWithMessage(target, stream, ctx.emit);
    }
    const warning = await fence.remove();
    const risks = isProtected ? [] : [describeCrashRisk([stream])];
    if (warning !== undefined) return { outcome: 'closed', text: [warning.text, ...risks].join(' ') };
    const contents = phase === 'verified' ? 'had restored and verified it' : 'had not deleted it';
    const texts = {
      open: `Stream ${stream} accepts messages again. The interrupted operation ${contents}.`,
      discard: describeDiscardedRestore(stream),
      removeFence: `The interrupted operation on stream ${stream} was ended. The stream is unchanged.`,
    };
    return {
      outcome: plan.action === 'discard' ? 'discarded' : 'reopened',
      text: [texts[plan.action], ...risks].join(' '),
      ...(!isProtected && { isIncomplete: true }),
    };
  } catch (error) {
    await fence?.abandon();
    return { outcome: 'closed', text: `Stream ${stream} could not be reopened. ${messageOf(error)}` };
  }
}

export function describeDiscardedRestore(stream: string): string {
  return `The interrupted restore of stream ${stream} was discarded.`;
}

function describeAction({ fence: { state }, action, isFollowed }: Reopening, { isRollback }: ReopenRequest): string {
  if (action === 'open') return `give ${state.stream} its own subjects again`;
  if (action === 'removeFence') return `end the operation on ${state.stream}, which is open`;
  const effect = isRollback
    ? ', whose mirrors and sourcing streams may then skip new messages'
    : ', and keep it closed';
  return `discard the interrupted restore of ${state.stream}${isFollowed ? effect : ''}`;
}

function missingBackupError(fence: FoundFence): BackupError {
  const { stream } = fence.state;
  const text =
    `Stream ${stream} stays closed, because its messages may be only in a safety backup that this location lacks. ` +
    `${describeFence(fence)} Resolve the operation with that backup's location. If the location is lost, delete the ` +
    `streams ${stream} and ${fence.config.name} with the NATS CLI, and repair from the last backup.`;
  return new BackupError('notSupported', text);
}

/** The stream is open and may have acknowledged messages, so the advice must not be to delete it. */
function unverifiedStreamError(fence: FoundFence): BackupError {
  const text =
    `Stream ${fence.state.stream} may lack messages that are only in a safety backup that this location lacks. ` +
    `${describeFence(fence)} Resolve the operation with that backup's location. If the location is lost, delete the ` +
    `stream ${fence.config.name} with the NATS CLI, and repair from the last backup.`;
  return new BackupError('notSupported', text);
}
