import { BackupError, isBackupError } from '../../../errors';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { fenceNameOf } from '../../../util/fenceName';
import type { UnfinishedOperation } from '../../journal/findOperations';
import { readRecordHeartbeat, takeOverRecord } from '../../journal/recordedOperation';
import { awaitSilence, inProgressError } from '../../journal/takeover';
import type { OperationContext } from '../../run/operationContext';
import { Fence } from '../../safety/fence';
import {
  belongsTo,
  describeFence,
  heartbeatOf,
  isKnownAbandoned,
  isRaised,
  parseFence,
  type FoundFence,
} from '../../journal/fenceState';
import { awaitStreamLeader } from '../../server/streamAvailability';
import { withApi, type ServerTarget } from '../../server/withApi';

/** The activity of an operation, on disk and on the server. */
interface OperationActivity {
  fence: FoundFence | undefined;
  /** A text that changes for as long as any process works on the operation. */
  heartbeat: string;
}

/**
 * Returns once no process works on an operation. Watches its heartbeat for a minute, unless its process is known to have
 * ended. Changes nothing.
 *
 * @throws BackupError `changedMeanwhile` if the operation is in progress, or if another one has closed the stream since.
 */
export async function awaitAbandonedOperation(
  api: JetStreamApi,
  operation: UnfinishedOperation,
  ctx: OperationContext,
): Promise<OperationActivity> {
  const read = () => readActivity(api, operation, ctx.signal);
  const activity = await read();
  const { fence } = activity;
  // A process that lost its server could mark only its record. A resolution replaces the token with its own.
  const hasGivenUp = operation.isInterrupted && fence?.state.owner?.token === operation.fenceToken;
  if (operation.isRunning || (fence !== undefined && !isKnownAbandoned(fence) && !hasGivenUp))
    await awaitSilence(operation.stream, async () => (await read()).heartbeat, ctx);
  return activity;
}

/**
 * Makes the earlier owners of an operation stop, and returns its fence.
 *
 * @param heartbeat The result of {@link awaitAbandonedOperation}.
 * @throws BackupError `changedMeanwhile` if a process has worked on the operation since.
 */
export async function takeOverOperation(
  target: ServerTarget,
  operation: UnfinishedOperation,
  heartbeat: string,
  ctx: OperationContext,
): Promise<Fence | undefined> {
  const activity = await withApi(target, ctx.signal, (api) => readActivity(api, operation, ctx.signal));
  if (activity.heartbeat !== heartbeat) throw inProgressError(operation.stream);
  // A full disk must not prevent a rollback, and the fence stops the owner too.
  for (const folder of listFolders(operation)) await takeOverRecord(folder).catch(() => undefined);
  return activity.fence && (await Fence.takeOver(target, activity.fence, ctx));
}

/** Reads a stream's fence. Returns undefined if it is missing, has lost its servers, or may not be read. */
export async function findAvailableFence(
  api: JetStreamApi,
  stream: string,
  signal: AbortSignal,
): Promise<FoundFence | undefined> {
  const found = await orDenial(awaitStreamLeader(api, fenceNameOf(stream), signal));
  return !isBackupError(found) && found.kind === 'available' ? parseFence(found.info.config) : undefined;
}

async function readActivity(
  api: JetStreamApi,
  operation: UnfinishedOperation,
  signal: AbortSignal,
): Promise<OperationActivity> {
  const found = await findAvailableFence(api, operation.stream, signal);
  const fence = found && belongsTo(found, operation) ? found : undefined;
  if (found !== undefined && fence === undefined && isRaised(found))
    throw new BackupError('changedMeanwhile', `${describeFence(found)} It started later, so resolve it first.`);
  const records = await Promise.all(listFolders(operation).map(readRecordHeartbeat));
  return { fence, heartbeat: [...records, heartbeatOf(fence)].join() };
}

function listFolders(operation: UnfinishedOperation): string[] {
  return [operation, ...(operation.attempts ?? []), ...(operation.uploads ?? [])].map(({ folder }) => folder);
}
