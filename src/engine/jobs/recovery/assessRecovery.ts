import { isBackupError, isCancelled } from '../../errors';
import type { StreamInfo, StreamListing } from '../../model';
import { compareNames, JetStreamApi } from '../../nats/api/jetstreamApi';
import type { ServerReport } from '../../nats/api/serverReports';
import type { RunEvent } from '../../progress';
import type {
  LeftByRestore,
  RecoveryPicture,
  RecoveryReport,
  SavedStream,
  VerifiedBackup,
} from '../../results/recoveryResults';
import { throwIfAborted } from '../../util/abort';
import { mapYielding } from '../../util/eventLoopYielder';
import { runEvents } from '../run/runEvents';
import { ServerWatch } from '../run/serverWatch';
import { differingReplicas } from './differingReplicas';
import { allStreams, listingOf } from './allStreams';
import { awaitElections } from './awaitElections';
import { findLeftByRestores, type AccountObservation } from './leftByRestores';
import { metaQuorumOf, ownGroup } from './metaGroup';
import type { RecoveryRequest } from './recoveryRequest';
import { SeenServers } from './seenServers';
import { seenStreams } from './seenStreams';
import { querySystemAccount, type SystemAccount } from './systemAccount';
import { assessStreams } from './verdict';
import { assignedStreamsOf } from '../run/streamAvailability';
import { countOf } from '../../util/countOf';

/**
 * Determines for each stream of an account whether it would survive a failure and how to recover it. Changes nothing.
 * Sends only a few requests regardless of the number of streams, plus individual queries for up to 64 unresponsive
 * streams.
 *
 * @throws BackupError if the account cannot be read or the run is canceled. Information that the system account cannot
 * provide is listed in the report instead.
 */
export function assessRecovery(
  request: RecoveryRequest,
  signal: AbortSignal,
): AsyncGenerator<RunEvent<RecoveryReport>, void> {
  return runEvents(() => assess(request, signal));
}

async function assess(request: RecoveryRequest, signal: AbortSignal): Promise<RecoveryReport> {
  const { settings, backups } = request;
  const watch = await ServerWatch.connect(request, signal);
  let systemRequest: Promise<SystemAccount> | undefined;
  try {
    const at = new Date();
    const api = await JetStreamApi.open(watch.connection);
    systemRequest = querySystemAccount(api, request.systemSettings, signal);
    const [listing, system] = await Promise.all([listingOf(api), systemRequest]);
    throwIfAborted(signal, 'The assessment');
    const names = new Set(
      listing === undefined ? backups.keys() : assignedStreamsOf(listing).map(({ config }) => config.name),
    );
    const { account } = system;
    const ownOf = (reports: readonly ServerReport[]) => ownGroup(reports, system, names);
    const groups = ownOf(system.reports);
    const { own } = groups;
    // If no server confirms the account, only its streams identify it.
    const isAnonymous = own.length > 0 && own.every(({ accounts }) => accounts.length === 0) && account === undefined;
    let latest = own;
    const differing = await differingReplicas(own, async () => (latest = ownOf(await system.again()).own));
    const listed = await allStreams(api, listing, own, backups.keys(), signal);
    // Server reports already show which servers are offline, so there is no need to wait for elections.
    const elected = own.length > 0 ? undefined : await awaitElections(api, listed.streams, signal);
    const streams = listed.streams.map((info) => elected?.get(info.config.name) ?? info);
    // If a server other than the connected one handles the API, only its API prefix is known.
    const home = own[0]?.name ?? (api.isHandledLocally ? api.server.serverName : settings.apiPrefix);
    const serversAt = async (time: Date, infos: readonly StreamInfo[]) => {
      const servers = new SeenServers(own, time.getTime());
      if (api.isHandledLocally || !api.clustered) servers.markResponding(home);
      await mapYielding(infos, (info) => servers.recordStream(info, elected?.has(info.config.name)));
      return servers;
    };
    const servers = await serversAt(at, streams);
    const leftByRestores = await findLeftovers(api, listing && { listing, servers }, serversAt, request, signal);
    const meta = metaQuorumOf(groups, servers);
    const clustered = api.clustered || meta !== undefined;
    const ownAccount = account ?? own.flatMap(({ accounts }) => accounts)[0]?.id;
    const gone = listing === undefined ? [] : onlyInBackups(listing, listed.streams, backups);
    const picture: RecoveryPicture = {
      context: settings.context,
      ...(ownAccount === undefined ? {} : { account: ownAccount }),
      at: at.toISOString(),
      serverVersion: api.rules.version,
      clustered,
      // Only a meta leader can list streams, so a listing implies a quorum.
      ...(clustered ? { quorumOfMeta: meta ?? { held: listing !== undefined } } : {}),
      servers: servers.list(),
      allServers: own.length > 0,
      notKnown: [
        ...system.notKnown,
        ...describeOmissions(listing, listed.notQueried, isAnonymous),
        ...leftByRestores.notKnown,
      ],
      ...(gone.length === 0 ? {} : { onlyInBackups: gone }),
    };
    const keptOffline = listing?.keptOffline ?? {};
    const found = {
      ...listed,
      streams,
      keptOffline,
      leftByRestores: leftByRestores.found,
      reports: latest,
      differing,
      backups,
    };
    const seen = await mapYielding(seenStreams(found, servers, clustered ? undefined : home), (stream) => stream);
    return { ...picture, streams: await assessStreams(seen, picture) };
  } finally {
    await watch.close();
    await systemRequest?.then(
      (system) => system.close(),
      () => undefined,
    );
  }
}

/** Finds the leftovers of failed restores. Returns none if there is no listing or the server is standalone. */
async function findLeftovers(
  api: JetStreamApi,
  first: AccountObservation | undefined,
  serversAt: (time: Date, streams: readonly StreamInfo[]) => Promise<SeenServers>,
  { failures = new Map() }: RecoveryRequest,
  signal: AbortSignal,
): Promise<{ found: ReadonlyMap<string, LeftByRestore>; notKnown: string[] }> {
  if (first === undefined || !api.clustered) return { found: new Map(), notKnown: [] };
  const again = async () => {
    const listing = await api.listStreams();
    return { listing, servers: await serversAt(new Date(), assignedStreamsOf(listing)) };
  };
  try {
    return { found: await findLeftByRestores(api, first, again, { failures }, signal), notKnown: [] };
  } catch (error) {
    // A request may time out in a cluster that has just lost a server. The rest of the report is still valid.
    if (!isBackupError(error) || isCancelled(error)) throw error;
    return { found: new Map(), notKnown: [`Could not check for leftovers of failed restores. ${error.message}`] };
  }
}

function onlyInBackups(
  listing: StreamListing,
  streams: readonly StreamInfo[],
  backups: ReadonlyMap<string, VerifiedBackup>,
): SavedStream[] {
  // The listing may omit a stream if streams were created or deleted concurrently.
  if (listing.unsure) return [];
  const known = new Set([...streams.map(({ config }) => config.name), ...listing.missing]);
  const isGone = (name: string) => !known.has(name) && listing.keptOffline?.[name] === undefined;
  const gone = [...backups].filter(([name]) => isGone(name)).sort(([a], [b]) => compareNames(a, b));
  return gone.map(([name, lastVerifiedBackup]) => ({ name, lastVerifiedBackup }));
}

function describeOmissions(
  listing: StreamListing | undefined,
  notQueried: readonly string[],
  isAnonymous: boolean,
): string[] {
  const uncertain =
    'A stream may be missing from this report, because streams were created or deleted during the listing.';
  const many =
    `Not queried individually: ${countOf(notQueried.length, 'unresponsive stream')}. ` +
    'Use a system account context to get the state of all streams.';
  const others = isAnonymous
    ? 'Streams without a backup are omitted, because the account of this context could not be determined.'
    : 'Streams that have neither a backup nor a replica on a responding server are omitted.';
  const unlisted = `Streams cannot be listed because the meta group has no leader. ${others}`;
  return [
    ...(listing === undefined ? [unlisted] : []),
    ...(listing?.unsure ? [uncertain] : []),
    ...(notQueried.length > 0 ? [many] : []),
  ];
}
