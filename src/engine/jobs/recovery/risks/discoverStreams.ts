import { setTimeout as delay } from 'node:timers/promises';
import { isBackupError, isCancelled } from '../../../errors';
import type { StreamInfo, StreamListing } from '../../../model';
import { apiRequest } from '../../../nats/api/apiRequest';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { toStreamInfo } from '../../../nats/api/replies';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { raceWithAbort, throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { assignedStreamsOf, isMetaLeaderMissing } from '../../server/findAssignedStream';

/** Number of timeouts after which no further stream is queried individually. More would take minutes. */
const maxTimeouts = 64;
const replyTimeoutMs = 2000;
/** Time after a crash by which the other replicas have started an election, which takes them up to nine seconds. They do not reply until then. */
export const electionStartMs = 10_000;

export interface ListedStreams {
  /** Listed streams, plus those that the listing omits but that individual replicas or servers reported. */
  streams: StreamInfo[];
  silent: Set<string>;
  /** Names of streams that were not queried because too many others timed out. */
  notQueried: string[];
  /** Names of the servers that responded as the leader of a stream. */
  leaders: Set<string>;
  /** Whether a stream replied only after an election had started. The listing then still shows its crashed leader as online. */
  isOutdated: boolean;
}

/**
 * Lists the streams of the account. Returns undefined if the meta group has no leader.
 *
 * @throws BackupError if the listing fails for any other reason.
 */
export async function listStreamsIfMetaLeader(api: JetStreamApi): Promise<StreamListing | undefined> {
  const listing = api.listStreams();
  // A listing can be slow and never completes without a meta leader, so check for a leader concurrently.
  const listingIfMetaLeader = hasMetaLeader(api).then((hasLeader) => (hasLeader ? listing : undefined));
  return await Promise.race([listing, listingIfMetaLeader]).catch((error: unknown) => {
    if (!isMetaLeaderMissing(error)) throw error;
    return undefined;
  });
}

/** Returns whether a meta leader responds. Retries once, because the leader may just be busy. */
async function hasMetaLeader(api: JetStreamApi): Promise<boolean> {
  return (await doesMetaLeaderRespond(api)) || (await doesMetaLeaderRespond(api));
}

/** Requests the account's usage, which only the meta leader reports in a cluster. */
export async function doesMetaLeaderRespond(api: JetStreamApi): Promise<boolean> {
  return await api.accountInfo().then(
    () => true,
    (error: unknown) => !isMetaLeaderMissing(error),
  );
}

/**
 * Returns all streams of the account. If no listing is available, uses the streams that have a replica on a responding
 * server or a backup. A leaderless stream is described by one of its replicas.
 *
 * @param servers The servers' reports, and whether they include every replica on a running server.
 * @param backedUp Names of the streams that have backups.
 * @param since Start of the assessment, in milliseconds since the Unix epoch.
 * @throws BackupError `cancelled`
 */
export async function discoverStreams(
  api: JetStreamApi,
  listing: StreamListing | undefined,
  { reports, areComplete }: { reports: readonly ServerReport[]; areComplete: boolean },
  backedUp: Iterable<string>,
  since: number,
  signal: AbortSignal,
): Promise<ListedStreams> {
  const reported = streamsFromReports(reports);
  const streams = new Map((listing && assignedStreamsOf(listing))?.map((info) => [info.config.name, info]));
  const silent = new Set(listing?.missing);
  if (listing === undefined) for (const [name, info] of reported) streams.set(name, info);
  for (const name of silent) {
    const info = reported.get(name);
    if (info === undefined) continue;
    streams.set(name, info);
    silent.delete(name);
  }
  const leaders = new Set(listing?.streams.flatMap(({ cluster }) => cluster?.leader ?? []));
  const candidates = (listing === undefined ? [...backedUp] : [...silent]).filter(
    (name) => !streams.has(name) && listing?.keptOffline?.[name] === undefined,
  );
  // A stream counts as unresponsive without a request of its own only if the listing and all reports agree.
  const namesToQuery = areComplete && listing !== undefined ? [] : candidates;
  const notQueried: string[] = [];
  const timedOut = new Map<string, number>();
  const query = async (name: string) => {
    throwIfAborted(signal, 'The assessment');
    const startTime = Date.now();
    const info = await queryReplica(api, name);
    // A server that knows that the stream is unavailable says so immediately.
    if (info === undefined && Date.now() - startTime > replyTimeoutMs / 2) timedOut.set(name, startTime);
    if (info === 'notThere') return;
    if (info === undefined) return void silent.add(name);
    streams.set(name, info);
    silent.delete(name);
    if (info.cluster?.leader !== undefined) leaders.add(info.cluster.leader);
  };
  await inParallel(namesToQuery, maxConcurrentApiRequests, async (name) => {
    if (timedOut.size >= maxTimeouts) notQueried.push(name);
    else await query(name);
  });
  // A stream whose leader has only just crashed would otherwise count as lost, although its other replicas are running.
  const electionTime = since + electionStartMs;
  const askedEarly = [...timedOut].flatMap(([name, time]) => (time < electionTime ? name : []));
  if (listing !== undefined && askedEarly.length > 0) {
    await raceWithAbort(
      delay(Math.max(0, electionTime - Date.now()), undefined, { ref: false }),
      signal,
      'The assessment',
    );
    await inParallel(askedEarly, maxConcurrentApiRequests, query);
  }
  for (const name of notQueried) silent.add(name);
  const isOutdated = askedEarly.some((name) => streams.has(name));
  return { streams: [...streams.values()], silent, notQueried: areComplete ? [] : notQueried, leaders, isOutdated };
}

/** Returns each stream as reported by its leader, or else by its first replica. */
function streamsFromReports(reports: readonly ServerReport[]): Map<string, StreamInfo> {
  const reported = new Map<string, StreamInfo>();
  for (const { name: server, accounts } of reports) {
    for (const info of accounts.flatMap(({ streams }) => streams)) {
      if (info.cluster?.leader === server || !reported.has(info.config.name)) reported.set(info.config.name, info);
    }
  }
  return reported;
}

/**
 * Requests a stream's information. If the stream has no leader, any member of its group responds.
 *
 * @returns Undefined if no server responds.
 */
export async function queryReplica(api: JetStreamApi, name: string): Promise<StreamInfo | 'notThere' | undefined> {
  const pendingReply = apiRequest(
    api.connection,
    ['STREAM', 'INFO', name],
    `Reading stream ${name}`,
    undefined,
    replyTimeoutMs,
  );
  return await pendingReply.then(toStreamInfo).catch((error: unknown) => {
    if (isCancelled(error)) throw error;
    return isBackupError(error) && error.code === 'streamNotFound' ? 'notThere' : undefined;
  });
}
