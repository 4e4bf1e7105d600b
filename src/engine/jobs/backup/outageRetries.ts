import { BackupError, skipUnlessCanceled, toBackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import { serverCodes } from '../../nats/api/apiRequest';
import { isSlowNetworkError } from '../../nats/stream/slowNetwork';
import { throwIfAborted } from '../../util/async/abort';
import { unavailableStreamError } from '../server/findAssignedStream';
import { isFailedDial, isOutage, maxOutageRetries } from '../server/outages';
import { awaitStreamLeader, isUnreachable, type StreamAvailability } from '../server/streamAvailability';
import type { DataBackupRun } from './backupRequest';
import type { SizeClass } from './sizeClass';
import { hasRewound, mayHaveLostMessages } from './vanishedMessages';

/** Repeats the transfers of a backup that a dropped link or a restarting server has interrupted. */
export class OutageRetries {
  /** The streams without a leader, once a stream has waited for its own in vain. They fail without another wait. */
  private leaderless: { time: number; names: Promise<string[]> } | undefined;

  constructor(private readonly run: DataBackupRun) {}

  /** @throws BackupError of the last attempt; `streamNotFound` if the stream was deleted or recreated; `changedMeanwhile` */
  async transfer<T>(info: StreamInfo, sizeClass: SizeClass, take: (isRetry: boolean) => Promise<T>): Promise<T> {
    const { server, reconnection, request, set, emit, signal } = this.run;
    const { name } = info.config;
    const what = `The backup of stream ${name}`;
    await server.waitUnlessActive(what);
    // The publishers of a paused stream must not wait.
    if (request.configBeforePause !== undefined) return await take(false);
    await reconnection.awaitSameServer(what);
    await this.assertMayHaveLeader(name);
    for (let attempt = 1, retries = 0; ; attempt += 1) {
      const { connectionId } = reconnection;
      try {
        const saved = await take(retries > 0);
        // A worker connects on its own, and may have reached another server.
        await reconnection.awaitSameServer(what).catch(() => undefined);
        if (reconnection.mismatch) throw reconnection.mismatch;
        reconnection.recordSuccess();
        return saved;
      } catch (thrown) {
        const error = toBackupError(thrown);
        // If the network has become slow, a medium stream can fail behind others on its connection. Fewer share the retry.
        const mayHaveQueued = sizeClass === 'medium' && retries === 0;
        if (retries === maxOutageRetries || !(await this.awaitRecovery(info, error, connectionId, mayHaveQueued))) {
          if (isOutage(error)) throwIfAborted(signal, what);
          throw reconnection.mismatch ?? error;
        }
        if (!isFailedDial(error)) retries += 1;
        if (!isFailedDial(error) || attempt === 1)
          emit({ kind: 'message', level: 'warning', text: `Retrying the backup of stream ${name} after an outage.` });
        await set.discardStream(name);
      }
    }
  }

  /** @throws BackupError `timeout` if the wait of another stream has shown that this one has no leader either. */
  async assertMayHaveLeader(stream: string): Promise<void> {
    if (await this.isKnownLeaderless(stream)) throw unavailableStreamError(stream);
  }

  /** Like `ServerWatch.requestWithRetry`, and also waits for a stream whose server is restarting. */
  async requestWithRetry<T>(send: () => Promise<T>, stream: string): Promise<T> {
    const { api, server, reconnection, request } = this.run;
    if (!api.clustered || request.configBeforePause !== undefined) return await server.requestWithRetry(send);
    return await send().catch(async (thrown: unknown) => {
      const error = toBackupError(thrown);
      if (!isOutage(error) && error.serverCode !== serverCodes.allPeersOffline) throw error;
      const found = await this.awaitLeader(stream, reconnection.timeoutMs);
      if (found && isUnreachable(found)) throw error;
      return await server.requestWithRetry(send);
    });
  }

  /** Returns true once the stream is available again, and false if another attempt would fail too. */
  private async awaitRecovery(
    info: StreamInfo,
    error: BackupError,
    connectionId: string | undefined,
    mayHaveQueued: boolean,
  ): Promise<boolean> {
    const { api, reconnection } = this.run;
    const { name } = info.config;
    // While a stream's server restarts, a cluster reports the stream as offline, and then as not found.
    const mayBeLoading =
      api.clustered && (error.code === 'streamNotFound' || error.serverCode === serverCodes.allPeersOffline);
    if (!mayBeLoading && !(isOutage(error) && (await reconnection.awaitReturn(error)))) return false;
    const isStandalone = !api.clustered && api.isHandledLocally;
    const wouldRecur = isSlowNetworkError(error) || (isStandalone && ['stalled', 'timeout'].includes(error.code));
    if (wouldRecur && !mayHaveQueued && reconnection.connectionId === connectionId) return false;
    // A request that has timed out has already waited for a leader.
    const found = await this.awaitLeader(name, error.code === 'timeout' ? 0 : reconnection.timeoutMs);
    // The user may not read the stream's state, or a leaf node has not reconnected yet.
    if (found === undefined) return !mayBeLoading && api.connection.isConnected;
    if (found.kind === 'deleted' || (found.kind === 'available' && found.info.created !== info.created))
      throw new BackupError('streamNotFound', `Stream ${name} was deleted during the backup.`, { cause: error });
    if (found.kind !== 'available') return false;
    const { state } = found.info;
    // The next attempt reports a large loss itself, and saves the remaining messages.
    if (!hasRewound(info.state, state) || (state.lastSeq > 0n && mayHaveLostMessages(info, state))) return true;
    const text = `Stream ${name} lost messages in an outage during its backup. Check the server, and keep the earlier backups.`;
    throw new BackupError('changedMeanwhile', text, { cause: error });
  }

  private async awaitLeader(stream: string, timeoutMs: number): Promise<StreamAvailability | undefined> {
    const { api, server, signal } = this.run;
    const deadline = performance.now() + ((await this.isKnownLeaderless(stream)) ? 0 : timeoutMs);
    const found = await server
      .requestWithRetry(() => awaitStreamLeader(api, stream, signal, deadline))
      .catch(skipUnlessCanceled);
    if (found && isUnreachable(found)) await this.listLeaderless();
    return found;
  }

  private async isKnownLeaderless(stream: string): Promise<boolean> {
    return this.leaderless !== undefined && (await this.listLeaderless()).includes(stream);
  }

  private listLeaderless(): Promise<string[]> {
    const { api, reconnection } = this.run;
    const time = performance.now();
    if (this.leaderless === undefined || time - this.leaderless.time > reconnection.timeoutMs) {
      const names = api.listStreams().then(
        ({ missing }) => missing,
        () => [],
      );
      this.leaderless = { time, names };
    }
    return this.leaderless.names;
  }
}
