import { setTimeout as delay } from 'node:timers/promises';
import type { StreamInfo, StreamListing } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { isUnresponsiveReplica, mayBeRestoreLeftover } from '../../../nats/cluster/replicaHealth';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { listenForRestores } from '../../../nats/stream/restoreMonitor';
import type { FailedRestore, LeftByRestore } from '../../../results/recoveryResults';
import { raceWithAbort } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { countOf } from '../../../util/text/format';
import { isLeaderOnlyReplica } from '../../server/streamAvailability';
import { queryReplica } from './discoverStreams';
import { ServerStatusTracker, serverNameOf } from './serverStatusTracker';

/** Maximum number of unresponsive streams that are queried individually. More would take minutes. */
const maxIndividualQueries = 64;

/**
 * Delay before suspected leftovers are checked a second time. By then a new stream has all its replicas, and a new
 * leader has contacted them.
 */
const recheckDelayMs = 2000;

/** Time to listen for restore traffic. Servers abort a restore that sends nothing for 5 s. */
const listenDurationMs = 6000;

/** Tolerated clock skew between a server and this machine. */
const maxClockSkewMs = 2000;

/** Evidence of a leftover from one check. The last sequence must not have advanced by the second check. */
interface LeftoverEvidence {
  left: LeftByRestore;
  lastSeq: bigint;
}

/** Options for the search for leftovers. */
interface LeftoverFilter {
  /** Streams to check. Default: all. */
  names?: ReadonlySet<string>;
  /** Restores that are known to have failed, by stream. */
  failures?: ReadonlyMap<string, FailedRestore>;
}

/** A stream listing, and the servers known to be online at that time. */
export interface AccountObservation {
  listing: StreamListing;
  servers: ServerStatusTracker;
}

/**
 * Lists the streams and determines which servers are online. Without system account reports, a server counts as online
 * if it responds or a stream's leader is in contact with it.
 */
export async function observeAccount(api: JetStreamApi, reports: readonly ServerReport[]): Promise<AccountObservation> {
  const listing = await api.listStreams();
  const servers = new ServerStatusTracker(reports, Date.now());
  if (api.isHandledLocally) servers.markResponding(api.server.serverName);
  for (const info of listing.streams) servers.recordStream(info);
  return { listing, servers };
}

/**
 * Finds the leftovers of failed restores in a cluster. A stream that is being created or restored looks the same, so
 * each candidate is checked again after a few seconds and is dropped if restore traffic was seen for it.
 *
 * @param observeAgain Lists the streams again.
 * @throws BackupError `permissionDenied` if subscribing to restore traffic is not permitted, `cancelled`, or any error
 * of `listStreams`.
 */
export async function findRestoreLeftovers(
  api: JetStreamApi,
  firstObservation: AccountObservation,
  observeAgain: () => Promise<AccountObservation>,
  filter: LeftoverFilter,
  signal: AbortSignal,
): Promise<Map<string, LeftByRestore>> {
  const before = await collectEvidence(api, firstObservation, filter);
  if (before.size === 0) return new Map();
  const restores = listenForRestores(api.connection, [...before.keys()]);
  try {
    const listenPeriod = delay(listenDurationMs);
    await raceWithAbort(delay(recheckDelayMs), signal, 'Checking streams');
    const after = await collectEvidence(api, await observeAgain(), { ...filter, names: new Set(before.keys()) });
    await raceWithAbort(listenPeriod, signal, 'Checking streams');
    restores.assertSubscribed();
    const unchanged = [...after].filter(([name, { lastSeq }]) => {
      return lastSeq <= (before.get(name)?.lastSeq ?? 0n) && !restores.isInProgress(name);
    });
    return new Map(unchanged.map(([name, { left }]) => [name, left]));
  } finally {
    restores.stop();
  }
}

async function collectEvidence(
  api: JetStreamApi,
  { listing, servers }: AccountObservation,
  { names, failures }: LeftoverFilter,
): Promise<Map<string, LeftoverEvidence>> {
  const isRequested = (name: string) => names?.has(name) !== false;
  const evidence = new Map<string, LeftoverEvidence>();
  for (const info of listing.streams) {
    const { name } = info.config;
    const left = isRequested(name) ? classifyEmptyStream(info, servers, failures?.get(name)) : undefined;
    if (left !== undefined) evidence.set(name, { left, lastSeq: 0n });
  }
  const unlisted = listing.missing.filter((name) => isRequested(name) && listing.keptOffline?.[name] === undefined);
  await inParallel(unlisted.slice(0, maxIndividualQueries), maxConcurrentApiRequests, async (name) => {
    const info = await queryReplica(api, name);
    // Consumers are assigned only after a restore completes, so a stream with consumers is not a leftover.
    if (info === undefined || (await api.listConsumerNames(name)).length > 0) return;
    const restore = failures?.get(name);
    if (info === 'notThere') {
      evidence.set(name, { left: { kind: 'name', ...(restore && { restore }) }, lastSeq: 0n });
    } else if (api.rules.failedRestoreLeavesPartialStream && isLeaderOnlyReplica(info)) {
      // A healthy leader responds to both the listing and the info request, or to neither, unless its server is busy.
      const { created, state } = info;
      const isFromRestore = restore !== undefined && wasCreatedDuringRestore(restore, created);
      const left = { kind: 'partial' as const, messages: state.messages, created, ...(isFromRestore && { restore }) };
      evidence.set(name, { left, lastSeq: state.lastSeq });
    }
  });
  return evidence;
}

/**
 * Classifies a stream that never held a message as a leftover if a known failed restore created it, or if it lacks a
 * replica on an online server.
 */
function classifyEmptyStream(
  info: StreamInfo,
  servers: ServerStatusTracker,
  restore?: FailedRestore,
): LeftByRestore | undefined {
  const { created, state, cluster } = info;
  if (state.lastSeq > 0n || state.consumerCount > 0) return undefined;
  if (restore !== undefined && wasCreatedDuringRestore(restore, created)) return { kind: 'empty', created, restore };
  if (!mayBeRestoreLeftover(info)) return undefined;
  const unresponsiveServers = cluster?.replicas.filter((replica) => isUnresponsiveReplica(replica)).map(serverNameOf);
  const serverWithoutReplica = unresponsiveServers?.find((server) => servers.isOnline(server));
  return serverWithoutReplica === undefined ? undefined : { kind: 'empty', lacking: serverWithoutReplica, created };
}

/**
 * Returns whether the stream was created during the restore. A cluster creates the stream when it accepts the restore
 * request, so a later stream with the same name is unrelated.
 */
function wasCreatedDuringRestore({ began, ended }: FailedRestore, created: string): boolean {
  const time = Date.parse(created);
  return time >= Date.parse(began) - maxClockSkewMs && time <= Date.parse(ended) + maxClockSkewMs;
}

/** Describes a leftover in one or two sentences. */
export function describeRestoreLeftover(name: string, left: LeftByRestore): string {
  const restore = left.restore === undefined ? '' : ` The restore that started at ${left.restore.began} failed.`;
  switch (left.kind) {
    case 'name':
      return restore === ''
        ? `The name ${name} is in use, but its server has no data for the stream. This also happens while the server ` +
            "unpacks a large restore, or if it cannot open the stream's files. Check the server log."
        : `The name ${name} is in use, but the stream has no data.${restore}`;
    case 'partial': {
      const messageCountText = `${name} has ${countOf(left.messages, 'message')}`;
      return restore === ''
        ? `${messageCountText} but does not appear in the stream listing. This also happens if its server is too busy to respond, ` +
            'in which case the stream still accepts messages.'
        : `${messageCountText} and does not accept new messages.${restore}`;
    }
    case 'empty':
      return `${name} is empty${left.lacking === undefined ? '' : `, and ${left.lacking} never received its replica`}.${restore}`;
  }
}
