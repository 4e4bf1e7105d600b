import { BackupError, isBackupError, toPlainError } from '../../../errors';
import type { ConnectionSettings, StreamInfo } from '../../../model';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { assertWritable } from '../../../nats/connection/readOnly';
import type {
  CleanedUpStream,
  CleanUpRestoreResult,
  FailedRestore,
  LeftByRestore,
} from '../../../results/recoveryResults';
import { throwIfAborted } from '../../../util/async/abort';
import type { OperationContext } from '../../run/operationContext';
import { ServerWatch } from '../../server/serverWatch';
import { describeRestoreLeftover, findRestoreLeftovers, observeAccount } from '../risks/restoreLeftovers';
import { querySystemAccount, type SystemAccount } from '../risks/systemAccount';

interface CleanUpRestoreRequest {
  settings: ConnectionSettings;
  /** Connection settings for the system account of the same servers, used to determine which servers are online. */
  systemSettings?: ConnectionSettings;
  /** Streams to check. Default: all streams of the account. */
  streams?: readonly string[];
  /** Names of the streams whose leftovers may be deleted. Other leftovers are only reported. */
  confirmed: readonly string[];
  /** Restores that are known to have failed in this account, by stream name. */
  failures?: ReadonlyMap<string, FailedRestore>;
}

/**
 * Finds the leftovers of failed restores in a cluster and deletes the confirmed ones. Never deletes a stream that has
 * accepted a message, has a consumer or is still being restored.
 *
 * @throws BackupError if the account cannot be inspected. Errors for individual streams are in the result.
 */
export async function cleanUpRestore(
  request: CleanUpRestoreRequest,
  ctx: OperationContext,
): Promise<CleanUpRestoreResult> {
  const { settings, systemSettings, streams, confirmed, failures = new Map() } = request;
  if (confirmed.length > 0) assertWritable(settings);
  const watch = await ServerWatch.connect({ settings }, ctx.signal, { changes: true });
  let system: SystemAccount | undefined;
  try {
    const api = await JetStreamApi.open(watch.connection);
    system = await querySystemAccount(api, systemSettings, ctx.signal);
    const { own } = system;
    const filter = { failures, ...(streams && { names: new Set(streams) }) };
    const observe = () => observeAccount(api, own);
    const found = api.clustered
      ? await findRestoreLeftovers(api, await observe(), observe, filter, ctx.signal)
      : new Map<string, LeftByRestore>();
    const result: CleanedUpStream[] = [];
    for (const name of streams ?? found.keys()) {
      const leftover = found.get(name);
      if (leftover === undefined) result.push({ name, outcome: 'notFound' });
      else if (!confirmed.includes(name)) result.push({ name, outcome: 'found', left: leftover });
      else result.push({ name, left: leftover, ...(await deleteLeftoverStream(api, name, leftover, ctx)) });
    }
    return { streams: result };
  } finally {
    await Promise.all([watch.close(), system?.close()]);
  }
}

async function deleteLeftoverStream(
  api: JetStreamApi,
  stream: string,
  leftover: LeftByRestore,
  ctx: OperationContext,
): Promise<Pick<CleanedUpStream, 'outcome' | 'error'>> {
  try {
    throwIfAborted(ctx.signal, `Cleaning up stream ${stream}`);
    await assertLeftoverUnchanged(api, stream, leftover);
    await deleteStreamAndConfirm(api, stream);
    const text = `${describeRestoreLeftover(stream, leftover)} The stream was deleted, as confirmed.`;
    ctx.emit({ kind: 'message', level: 'info', text });
    return { outcome: 'removed' };
  } catch (thrown) {
    const error = toPlainError(thrown);
    ctx.emit({ kind: 'message', level: 'error', text: error.message });
    return { outcome: error.code === 'cancelled' ? 'cancelled' : 'failed', error };
  }
}

/** Checks just before the deletion that no client has published to the stream, added a consumer or recreated it. */
async function assertLeftoverUnchanged(api: JetStreamApi, stream: string, leftover: LeftByRestore): Promise<void> {
  const consumers = await api.listConsumerNames(stream);
  if (consumers.length === 0 && matchesLeftover(leftover, await api.findStream(stream))) return;
  const text = `Stream ${stream} was not deleted because it has changed since it was checked. Inspect it before you try again.`;
  throw new BackupError('changedMeanwhile', text);
}

/**
 * Returns whether a stream still matches the leftover that was found. Uses the last sequence, which reveals a published
 * message even if it has been removed.
 */
export function matchesLeftover(leftover: LeftByRestore, info: StreamInfo | undefined): boolean {
  if (info === undefined || leftover.kind === 'name') return info === undefined && leftover.kind === 'name';
  if (info.created !== leftover.created) return false;
  return leftover.kind === 'partial' ? info.state.messages === leftover.messages : info.state.lastSeq === 0n;
}

/**
 * Deletes a stream. The reply may be lost, so after an error the deletion counts as successful if the stream's name is
 * no longer listed.
 */
async function deleteStreamAndConfirm(api: JetStreamApi, stream: string): Promise<void> {
  try {
    await api.deleteStream(stream);
  } catch (error) {
    if (isBackupError(error) && error.code === 'streamNotFound') return;
    if ((await api.streamNames()).includes(stream)) throw error;
  }
}
