import { judgeLiveAccount } from '../../../catalog/liveState';
import { isBackupError, isCancelled } from '../../../errors';
import type { StreamInfo, StreamListing } from '../../../model';
import { compareNames, JetStreamApi } from '../../../nats/api/jetstreamApi';
import { findReachableServers } from '../../../nats/cluster/contextAccount';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { stepsFieldOf } from '../../../nextStep';
import type {
  LeftByRestore,
  RecoveryPicture,
  RecoveryReport,
  SavedStream,
  StreamRepair,
  VerifiedBackup,
} from '../../../results/recoveryResults';
import { throwIfAborted } from '../../../util/async/abort';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { isLeaderless } from '../../../util/isLeaderless';
import { countOf, joinNames } from '../../../util/text/format';
import { listClosedStreams } from '../../journal/closedStreams';
import { planRepair } from '../../repairPlan/planRepair';
import type { OperationContext } from '../../run/operationContext';
import { assignedStreamsOf } from '../../server/findAssignedStream';
import { identifyDeployment } from '../../server/knownServer';
import { compareOwner } from '../../server/readOwner';
import { listLoadedStreams } from '../../server/loadedStreams';
import { ServerWatch } from '../../server/serverWatch';
import { assessStreams } from './assessStreams';
import { awaitElections, awaitMetaLeader } from './awaitElections';
import { buildObservedStreams, selectCurrentStates } from './buildObservedStreams';
import { checkConsumers } from './checkConsumers';
import { discoverStreams, listStreamsIfMetaLeader, type ListedStreams } from './discoverStreams';
import { findDifferingReplicas } from './findDifferingReplicas';
import { findSuspectReplicas, type SuspectReplica } from './findShortReplicas';
import { findLimitsInReach } from './limitsInReach';
import { listPausedByApply } from './listPausedByApply';
import { evaluateMetaQuorum, findUnmatchedServers, selectOwnAccount } from './metaGroup';
import type { RecoveryRequest } from './recoveryRequest';
import { findRestoreLeftovers, type AccountObservation } from './restoreLeftovers';
import { ServerStatusTracker } from './serverStatusTracker';
import { querySystemAccount, type SystemAccount } from './systemAccount';
import { trackLostConsumers } from './trackLostConsumers';
import { addressedDomainOf, domainInPrefixOf } from './verifyPairing';
import { withSavedPlacements } from './withSavedPlacements';

interface AssessmentRun {
  request: RecoveryRequest;
  api: JetStreamApi;
  system: SystemAccount;
  /** Undefined if the meta group has no leader. */
  listing: StreamListing | undefined;
  backedUp: string[];
  assessedAt: Date;
  signal: AbortSignal;
}

interface AccountReports {
  own: ServerReport[];
  /** The reports as they were last read, which is later than `own` if replicas seemed to differ. */
  latestReports: ServerReport[];
  unmatched: ServerReport[];
  differing: ReadonlyMap<string, string[]>;
  suspects: ReadonlyMap<string, SuspectReplica[]>;
  isAccountUnknown: boolean;
  areComplete: boolean;
}

interface Observation {
  listed: ListedStreams;
  overdue: ReadonlySet<string>;
  servers: ServerStatusTracker;
  leftByRestores: { found: ReadonlyMap<string, LeftByRestore>; notKnown: string[] };
  meta: RecoveryPicture['quorumOfMeta'];
  /** Name of the server that hosts the streams. Undefined in a cluster. */
  standaloneServer: string | undefined;
}

/**
 * Determines for each stream of an account whether it would survive a failure and how to recover it. Changes nothing on
 * the servers, and records the consumers that the loss of a server can reset.
 * Sends only a few requests regardless of the number of streams, plus individual queries for the streams that
 * have consumers or cannot be listed.
 *
 * @throws BackupError if the account cannot be read or the run is canceled. Information that the system account cannot
 * provide is listed in the report instead.
 */
export async function assessRecovery(request: RecoveryRequest, ctx: OperationContext): Promise<RecoveryReport> {
  return await assess(request, ctx.signal);
}

/**
 * Starts again, at most twice, if the meta group or a stream turns out to have been electing a leader.
 *
 * @param firstStart Start of the first attempt in milliseconds since the Unix epoch, if this is a repetition for a stream.
 */
async function assess(
  request: RecoveryRequest,
  signal: AbortSignal,
  awaitsMetaLeader = true,
  firstStart?: number,
): Promise<RecoveryReport> {
  const backedUp = [...((await request.catalog?.selectRecoveryBackups())?.keys() ?? [])];
  const watch = await ServerWatch.connect(request, signal);
  let systemRequest: Promise<SystemAccount> | undefined;
  try {
    const assessedAt = new Date();
    const api = await JetStreamApi.open(watch.connection);
    systemRequest = querySystemAccount(api, request.systemSettings, signal);
    const [listing, system] = await Promise.all([listStreamsIfMetaLeader(api), systemRequest]);
    throwIfAborted(signal, 'The assessment');
    const run = { request, api, system, listing, backedUp, assessedAt, signal };
    const reports = await readAccountReports(run);
    const since = firstStart ?? assessedAt.getTime();
    const { own, areComplete } = reports;
    const listed = await discoverStreams(api, listing, { reports: own, areComplete }, backedUp, since, signal);
    if (listed.isOutdated && firstStart === undefined) return await assess(request, signal, false, since);
    const observation = await observeAccount(run, reports, listed);
    const { servers, meta } = observation;
    const canElect =
      reports.own.length === 0 || servers.list().filter(({ online }) => online).length >= (meta?.needed ?? 0);
    const lacksLeader = listing === undefined || meta?.held === false;
    if (awaitsMetaLeader && lacksLeader && canElect && (await awaitMetaLeader(api, assessedAt.getTime(), signal))) {
      return await assess(request, signal, false);
    }
    return await buildReport(run, reports, observation);
  } finally {
    await watch.close();
    await systemRequest?.then(
      (system) => system.close(),
      () => undefined,
    );
  }
}

/** Selects the account's part of the servers' own reports. There are no reports without a system account. */
async function readAccountReports({ system, listing, backedUp }: AssessmentRun): Promise<AccountReports> {
  const names = new Set(listing === undefined ? backedUp : assignedStreamsOf(listing).map(({ config }) => config.name));
  const { account } = system;
  const own = selectOwnAccount(system.own, account, names);
  const unmatched = findUnmatchedServers(system);
  // If no server confirms the account's ID, the account can be identified only by its stream names.
  const isAccountUnknown =
    own.length > 0 && own.every(({ accounts }) => accounts.length === 0) && account === undefined;
  let latestReports = own;
  const reread = async () => (latestReports = selectOwnAccount(await system.rereadReports(), account, names));
  const differing = await findDifferingReplicas(own, reread);
  const suspects = await findSuspectReplicas(own, latestReports, reread);
  const areComplete = own.length > 0 && !isAccountUnknown && unmatched.length === 0 && hasAllReports(own);
  return { own, latestReports, unmatched, differing, suspects, isAccountUnknown, areComplete };
}

/** Finds the state of the account's streams, and of the servers that host them. */
async function observeAccount(
  { request, api, system, listing, assessedAt, signal }: AssessmentRun,
  { own, unmatched }: AccountReports,
  listed: ListedStreams,
): Promise<Observation> {
  // An offline server explains a missing leader, and the reports show it without a wait.
  const reported = new ServerStatusTracker(own, assessedAt.getTime());
  const unexplained = listed.streams.filter(
    (info) => isLeaderless(info) && info.cluster?.replicas.every(({ name }) => reported.isOnline(name)),
  );
  const { infos: elected, overdue } = await awaitElections(api, unexplained, signal);
  const streams = listed.streams.map((info) => elected.get(info.config.name) ?? info);
  // If a server other than the connected one handles the API, only its API prefix is known.
  const homeServer = own[0]?.name ?? (api.isHandledLocally ? api.server.serverName : request.settings.apiPrefix);
  const observeServers = async (time: Date, infos: readonly StreamInfo[]) => {
    const servers = new ServerStatusTracker(own, time.getTime());
    if (api.isHandledLocally || !api.clustered) servers.markResponding(homeServer);
    for (const name of [...listed.leaders, ...unmatched.map(({ name }) => name)]) servers.markResponding(name);
    await mapYielding(infos, (info) => servers.recordStream(info, elected.has(info.config.name)));
    if (own.length === 0) await confirmOfflineServers(api, servers);
    return servers;
  };
  const servers = await observeServers(assessedAt, streams);
  const leftByRestores = await findLeftovers(api, listing && { listing, servers }, observeServers, request, signal);
  const meta = evaluateMetaQuorum(system, servers, request.systemSettings && domainInPrefixOf(request.systemSettings));
  const standaloneServer = api.clustered || meta !== undefined ? undefined : homeServer;
  return { listed: { ...listed, streams }, overdue, servers, leftByRestores, meta, standaloneServer };
}

function buildPicture(
  { request, api, system, listing, assessedAt }: AssessmentRun,
  reports: AccountReports,
  { listed, servers, leftByRestores, meta, standaloneServer }: Observation,
): RecoveryPicture {
  const { own, unmatched } = reports;
  const clustered = standaloneServer === undefined;
  const ownAccount = system.account ?? own.flatMap(({ accounts }) => accounts)[0]?.id;
  const domain = api.isHandledLocally ? api.server.domain : domainInPrefixOf(request.settings);
  return {
    context: request.settings.context,
    ...(own.length > 0 && request.systemSettings && { systemContext: request.systemSettings.context }),
    ...(ownAccount === undefined ? {} : { account: ownAccount }),
    at: assessedAt.toISOString(),
    serverVersion: api.rules.version,
    clustered,
    // Only a meta leader can list streams, so a listing implies a quorum.
    ...(clustered ? { quorumOfMeta: meta ?? { held: listing !== undefined, ...(domain && { domain }) } } : {}),
    servers: servers.list(),
    allServers: own.length > 0,
    notKnown: [
      // A standalone server has no meta group and no other replicas, so it needs no system context.
      ...(clustered || request.systemSettings !== undefined ? system.notKnown : []),
      ...describeUnmatchedServers(unmatched),
      ...describeOmissions(listing, listed.notQueried, reports),
      ...leftByRestores.notKnown,
    ],
  };
}

/** Compares the observed streams with their backups, and assesses each stream. */
async function buildReport(
  run: AssessmentRun,
  reports: AccountReports,
  observation: Observation,
): Promise<RecoveryReport> {
  const { api, listing, assessedAt } = run;
  const { catalog } = run.request;
  const { listed, servers, leftByRestores, standaloneServer } = observation;
  const keptOffline = listing?.keptOffline ?? {};
  const live = {
    time: assessedAt.getTime(),
    deployment: identifyDeployment(api),
    streams: await selectCurrentStates({ ...listed, keptOffline }, servers, standaloneServer),
    // The listing may omit a stream if streams were created or deleted concurrently.
    isComplete: listing !== undefined && !listing.unsure,
    keptOffline,
  };
  const backups = catalog === undefined ? new Map<string, never>() : await judgeLiveAccount(catalog, live);
  const { otherAccount, ...owner } = await compareOwner(api, catalog?.regularSets[0]?.verdict?.deployment);
  const target = otherAccount ? { ...live, deployment: { ...live.deployment, ...owner } } : live;
  const withRepair = createRepairLookup(catalog === undefined ? [] : await planRepair(catalog, target));
  const closed = new Map([
    ...(listing ? listClosedStreams(listing) : []),
    ...listLoadedStreams(live, catalog),
    ...listPausedByApply(listed.streams),
  ]);
  const backupOnlyStreams = live.isComplete
    ? findBackupOnlyStreams(live.streams, backups)
        .filter(({ name }) => !closed.has(name))
        .map(withRepair)
    : [];
  const clusterState = buildPicture(run, reports, observation);
  if (backupOnlyStreams.length > 0) clusterState.onlyInBackups = backupOnlyStreams;
  if (closed.size > 0)
    clusterState.closedStreams = [...closed].map(([name, error]) => ({
      name,
      text: error.message,
      ...stepsFieldOf([error]),
    }));
  const found = {
    ...listed,
    keptOffline,
    overdue: observation.overdue,
    leftByRestores: leftByRestores.found,
    reports: reports.latestReports,
    differing: reports.differing,
    backups,
  };
  const observedStreams = await mapYielding(buildObservedStreams(found, servers, standaloneServer), withRepair);
  const limitsInReach = live.isComplete ? await findLimitsInReach(api, observedStreams, clusterState, reports.own) : [];
  if (limitsInReach.length > 0) clusterState.limitsInReach = limitsInReach;
  const checked = await checkConsumers(run, observedStreams, reports.suspects);
  const clusters = new Map(listed.streams.map(({ config, cluster }) => [config.name, cluster?.name]));
  const tracked = await trackLostConsumers(run.request, clusterState, { ...checked, clusters });
  if (otherAccount) clusterState.notKnown.push(`${otherAccount} Check the credentials before you follow any step.`);
  clusterState.notKnown.push(...checked.notKnown, ...tracked.notKnown);
  // Only the servers' own reports have the tags to compare a placement with.
  const streams = clusterState.allServers ? await withSavedPlacements(tracked.streams, run.signal) : tracked.streams;
  return { ...clusterState, streams: await assessStreams(streams, clusterState) };
}

/** Returns a function that adds its part of the repair plan to a stream. */
function createRepairLookup(plan: readonly StreamRepair[]): <T extends { name: string }>(stream: T) => T {
  const repairs = new Map(plan.map((repair) => [repair.name, repair]));
  return (stream) => (repairs.has(stream.name) ? { ...stream, repair: repairs.get(stream.name) } : stream);
}

/** Returns whether every server that is known to run has reported its streams. */
function hasAllReports(own: readonly ServerReport[]): boolean {
  const online = new ServerStatusTracker(own, Date.now()).list().filter((server) => server.online);
  return online.length === own.length && own.every(({ streamsOmitted }) => streamsOmitted === undefined);
}

/**
 * Asks the servers directly if some seem to be offline. Without a system account, that state is only inferred from
 * their replicas, and a replica without a leader also seems inactive on a running server.
 */
async function confirmOfflineServers(api: JetStreamApi, servers: ServerStatusTracker): Promise<void> {
  if (servers.list().every(({ online }) => online)) return;
  for (const { name, cluster, tags } of await findReachableServers(api.connection, addressedDomainOf(api))) {
    servers.markResponding(name, { cluster, tags });
  }
}

function describeUnmatchedServers(unmatched: readonly ServerReport[]): string[] {
  if (unmatched.length === 0) return [];
  const names = joinNames(unmatched.map(({ name }) => name).sort());
  return [
    `Without a meta leader, it is unknown whether these responding servers belong to this cluster: ${names}. ` +
      'They are shown as online, and their replicas were not read. Do not remove them, or rescue the cluster without them.',
  ];
}

/** Finds the leftovers of failed restores. Returns none if there is no listing or the server is standalone. */
async function findLeftovers(
  api: JetStreamApi,
  firstObservation: AccountObservation | undefined,
  observeServers: (time: Date, streams: readonly StreamInfo[]) => Promise<ServerStatusTracker>,
  { failures = new Map() }: RecoveryRequest,
  signal: AbortSignal,
): Promise<Observation['leftByRestores']> {
  if (firstObservation === undefined || !api.clustered) return { found: new Map(), notKnown: [] };
  const observeAgain = async () => {
    const listing = await api.listStreams();
    return { listing, servers: await observeServers(new Date(), assignedStreamsOf(listing)) };
  };
  try {
    return {
      found: await findRestoreLeftovers(api, firstObservation, observeAgain, { failures }, signal),
      notKnown: [],
    };
  } catch (error) {
    // A request may time out in a cluster that has just lost a server. The rest of the report is still valid.
    if (!isBackupError(error) || isCancelled(error)) throw error;
    return { found: new Map(), notKnown: [`Could not check for leftovers of failed restores. ${error.message}`] };
  }
}

function findBackupOnlyStreams(
  existing: ReadonlyMap<string, unknown>,
  backups: ReadonlyMap<string, VerifiedBackup>,
): SavedStream[] {
  return [...backups]
    .filter(([name]) => !existing.has(name))
    .sort(([a], [b]) => compareNames(a, b))
    .map(([name, lastVerifiedBackup]) => ({ name, lastVerifiedBackup }));
}

function describeOmissions(
  listing: StreamListing | undefined,
  notQueried: readonly string[],
  { isAccountUnknown, areComplete }: AccountReports,
): string[] {
  const unstableListingNote =
    'A stream may be missing from this report, because streams were created or deleted during the listing.';
  const notQueriedNote =
    `Not queried individually: ${countOf(notQueried.length, 'stream')}. ` +
    'Use a system account context to get the state of all streams.';
  const omissionNote = isAccountUnknown
    ? 'Streams without a backup are omitted, because the account of this context could not be determined.'
    : areComplete
      ? 'Streams that have neither a backup nor a replica on a responding server are omitted.'
      : 'Streams without a backup may be omitted.';
  const noListingNote = `Streams cannot be listed because the meta group has no leader. ${omissionNote}`;
  return [
    ...(listing === undefined ? [noListingNote] : []),
    ...(listing?.unsure ? [unstableListingNote] : []),
    ...(notQueried.length > 0 ? [notQueriedNote] : []),
  ];
}
