import { setTimeout as delay } from 'node:timers/promises';
import { ContextError, fromPlainError, isBackupError, type BackupError, type PlainError } from '../../errors';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import { toNatsError } from '../../nats/connection/requestErrors';
import { raceWithAbort } from '../../util/async/abort';
import { inParallel } from '../../util/async/inParallel';
import { poll } from '../../util/async/retry';
import { isFailedDial, outageTimeoutsMs } from './outages';
import { retryRequest } from './retryRequest';

/** Pause after a failed transfer, in which the run's own connection notices the outage too. */
const retryDelayMs = 1000;

const unnamed = 'an unnamed server';

/** The streams that a run adds to its server. */
export interface RunStreams {
  /** The streams that the run may create. */
  planned: readonly string[];
  /** The streams that it has created, which the server must have from now on. */
  restored: Set<string>;
  /** The ID of a standalone server at the start of the run. Each later stage checks that a restart has kept `restored`. */
  serverId?: string | undefined;
}

/**
 * Decides whether the transfers of a run may continue after an outage. Its limits apply to all streams together. The
 * connection must belong to a `ServerWatch`, which closes it if the server stays away.
 */
export class Reconnection {
  /** Set once the connection has reached another server. The connection is then closed. */
  mismatch: BackupError | undefined;
  /** The check of the server that the connection reached last. */
  private check: { serverId: string; done: Promise<void> };
  /** Time since which no worker could connect, although the run's connection may have moved to an advertised server. */
  private refusedSince: number | undefined;
  private refusal: BackupError | undefined;

  /** @param witnesses The creation time of each stream that identifies the server. */
  constructor(
    private readonly api: JetStreamApi,
    private readonly witnesses: ReadonlyMap<string, string>,
    private readonly signal: AbortSignal,
    readonly timeoutMs: number = outageTimeoutsMs.connection,
    private readonly streams: RunStreams = { planned: [], restored: new Set() },
  ) {
    this.check = { serverId: streams.serverId ?? api.server.serverId, done: Promise.resolve() };
  }

  /** A value that changes with each reconnection. Undefined during an outage. */
  get connectionId(): string | undefined {
    const { connection } = this.api;
    return connection.isConnected ? `${connection.info.serverId} ${connection.info.clientId}` : undefined;
  }

  /** Whether the server has restarted, or the connection has moved to another server of its cluster. */
  get hasChangedProcess(): boolean {
    return this.check.serverId !== this.api.server.serverId;
  }

  /** @param createdStream The stream that the transfer has created, which the server must have from now on. */
  recordSuccess(createdStream?: string): void {
    this.refusedSince = undefined;
    if (createdStream !== undefined) this.streams.restored.add(createdStream);
  }

  /**
   * Waits until the run is connected to its server or cluster. Sends no request unless the server's process has changed.
   *
   * @throws BackupError `changedMeanwhile` for another server; `cancelled`; the error of a server that stays away
   */
  async awaitSameServer(what: string): Promise<void> {
    await this.awaitCheckedConnection(what, this.signal);
    if (this.refusal !== undefined) throw toNatsError(undefined, what, this.refusal);
  }

  /** Like {@link awaitSameServer}, for a step that needs only the run's own connection. */
  async awaitCheckedConnection(what: string, signal: AbortSignal): Promise<void> {
    const { connection } = this.api;
    await poll(() => Promise.resolve(connection.isConnected || connection.lostReason !== undefined), {
      delayMs: 100,
      abort: { signal, what },
      isDone: (isSettled) => isSettled,
    });
    if (connection.lostReason === undefined) {
      const { serverId } = connection.info;
      if (serverId !== this.check.serverId) this.check = { serverId, done: this.closeIfDifferent(what) };
      await this.check.done;
    }
    const reason = connection.lostReason;
    if (reason !== undefined) throw toNatsError(undefined, what, reason);
  }

  /** Waits for the end of the outage that has failed a transfer. Returns false if the run cannot continue. */
  async awaitReturn(error: PlainError): Promise<boolean> {
    const now = performance.now();
    this.refusedSince = isFailedDial(error) ? (this.refusedSince ?? now) : undefined;
    if (now - (this.refusedSince ?? now) > this.timeoutMs) this.refusal ??= fromPlainError(error);
    if (this.refusal ?? this.api.connection.lostReason) return false;
    try {
      await raceWithAbort(delay(retryDelayMs), this.signal, 'The operation');
      await this.awaitSameServer('Reconnecting');
      return true;
    } catch {
      return false;
    }
  }

  private async closeIfDifferent(what: string): Promise<void> {
    const { connection } = this.api;
    const compare = () => findDifferenceInRun(this.api, nameOf(this.api.server), this.witnesses, this.streams);
    const difference = await retryRequest(connection, what, this.signal, compare, Infinity);
    if (difference === undefined) return;
    const reason = `after an outage, the connection leads to another server, or to one that has lost its data: ${difference}. Check the server.`;
    this.mismatch = new ContextError('changedMeanwhile', connection.settings.context, reason);
    connection.closeWithError(this.mismatch);
  }
}

/**
 * Describes how the connected server differs from that of a run, if it does. Unlike the check of a plan, tolerates the streams
 * that applications recreate during a long run.
 *
 * @param expectedName The result of {@link nameOf} at the start of the run.
 * @param witnesses The creation time of each stream that identifies the server.
 */
export async function findDifferenceInRun(
  api: JetStreamApi,
  expectedName: string,
  witnesses: ReadonlyMap<string, string>,
  { planned, restored }: RunStreams,
): Promise<string | undefined> {
  const name = nameOf(api.connection.info);
  if (api.isHandledLocally && name !== expectedName) return `it is ${name} instead of ${expectedName}`;
  const created = [...restored];
  const live = await readCreationTimes(api, [...witnesses.keys(), ...created]);
  const lost = created.find((stream) => !live.has(stream));
  if (lost !== undefined) return `stream ${lost}, which this run has restored, does not exist`;
  if (witnesses.size === 0) {
    const isIdentified = created.length > 0 || name !== unnamed;
    const other = isIdentified ? undefined : [...live.keys()].find((stream) => !planned.includes(stream));
    return other && `it has stream ${other}, and the earlier server had none`;
  }
  const hasWitness = [...witnesses].some(([stream, time]) => live.has(stream) && (live.get(stream) ?? time) === time);
  return hasWitness ? undefined : 'none of the earlier streams exists';
}

/** Returns the name that a server or cluster keeps when it restarts. */
export function nameOf({
  clusterName,
  serverId,
  serverName = serverId,
}: {
  clusterName?: string | undefined;
  serverId: string;
  serverName?: string;
}): string {
  if (clusterName !== undefined) return `cluster ${clusterName}`;
  return serverName === serverId ? unnamed : `server ${serverName}`;
}

/** The time is undefined for a stream without a leader. Reads only `names` if the user may not list the streams. */
async function readCreationTimes(api: JetStreamApi, names: string[]): Promise<Map<string, string | undefined>> {
  const listing = await orDenial(api.listStreams());
  const { streams, missing } = isBackupError(listing)
    ? { streams: await inParallel(names, maxConcurrentApiRequests, (name) => api.findStream(name)), missing: [] }
    : listing;
  const times = new Map<string, string | undefined>(missing.map((name) => [name, undefined]));
  for (const info of streams) if (info !== undefined) times.set(info.config.name, info.created);
  return times;
}
