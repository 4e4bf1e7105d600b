import { setTimeout as delay } from 'node:timers/promises';
import type { StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { poll } from '../../../util/async/retry';
import { doesMetaLeaderRespond, queryReplica } from './discoverStreams';

/** Timeout for an election. A group with a quorum elects a leader within nine seconds. */
const electionTimeoutMs = 10_000;
const pollIntervalMs = 1000;
/** Maximum number of streams that are polled at a time. */
const maxPolledStreams = 16;

/**
 * Waits for leader elections in progress. A member of a leaderless group does not know which peers are online, so only
 * waiting distinguishes an election from a lost quorum.
 *
 * @returns The latest info of each polled stream by name, and the names of the streams that elected no leader in time.
 * @throws BackupError `cancelled`
 */
export async function awaitElections(
  api: JetStreamApi,
  streams: readonly StreamInfo[],
  signal: AbortSignal,
): Promise<{ infos: Map<string, StreamInfo>; overdue: Set<string> }> {
  const latestInfos = new Map<string, StreamInfo>();
  const deadline = performance.now() + electionTimeoutMs;
  const electing = streams.filter(mayBeElectingLeader);
  let waiting = electing;
  const refresh = async (count: number) => {
    await inParallel(waiting.slice(0, count), maxConcurrentApiRequests, async ({ config: { name } }) => {
      throwIfAborted(signal, 'The assessment');
      const info = await queryReplica(api, name);
      if (info !== undefined && info !== 'notThere') latestInfos.set(name, info);
    });
    waiting = waiting.filter(({ config: { name } }) => mayBeElectingLeader(latestInfos.get(name)));
  };
  if (waiting.length > 0) await delay(pollIntervalMs);
  await poll(() => refresh(maxPolledStreams), {
    delayMs: pollIntervalMs,
    isDone: () => waiting.length === 0 || performance.now() >= deadline,
  });
  // The polled streams are a sample, which stands for the others only if none of them has elected a leader.
  if (waiting.length > maxPolledStreams && waiting.length < electing.length) await refresh(waiting.length);
  return { infos: latestInfos, overdue: new Set(waiting.map(({ config }) => config.name)) };
}

/**
 * Waits until the meta group has had time for an election, and returns whether it has a leader.
 *
 * @param since Time at which it had none, in milliseconds since the Unix epoch.
 * @throws BackupError `cancelled`
 */
export async function awaitMetaLeader(api: JetStreamApi, since: number, signal: AbortSignal): Promise<boolean> {
  const check = () => {
    throwIfAborted(signal, 'The assessment');
    return doesMetaLeaderRespond(api);
  };
  return await poll(check, {
    delayMs: pollIntervalMs,
    isDone: (hasLeader) => hasLeader || Date.now() >= since + electionTimeoutMs,
  });
}

/**
 * Returns whether an election may be in progress: there is no leader, and some replica is neither current nor reported
 * offline.
 */
function mayBeElectingLeader(info: StreamInfo | undefined): boolean {
  const { cluster } = info ?? {};
  if (cluster === undefined || cluster.leader !== undefined) return info === undefined;
  return cluster.replicas.some((replica) => !replica.current && !replica.offline);
}
