import { isBackupError, isCancelled } from '../../errors';
import type { StreamInfo, StreamListing } from '../../model';
import { apiRequest } from '../../nats/api/apiRequest';
import { requestsAtOnce, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { toStreamInfo } from '../../nats/api/replies';
import type { ServerReport } from '../../nats/api/serverReports';
import { throwIfAborted } from '../../util/abort';
import { inParallel } from '../../util/inParallel';
import { assigned, isMetaLeaderMissing } from '../run/unanswered';

/** Streams that are asked for one by one where no listing tells of them: more would take minutes. */
const mostAsked = 64;
const answerWithinMs = 2000;

export interface ListedStreams {
  /** With what single replicas and servers said of streams that the listing leaves out. */
  streams: StreamInfo[];
  silent: Set<string>;
  /** Names that were not asked for, as there are too many. */
  notAsked: string[];
}

/** The account's own listing; undefined where the meta group has no leader. @throws BackupError as the listing otherwise */
export async function listingOf(api: JetStreamApi): Promise<StreamListing | undefined> {
  const listing = api.listStreams();
  // A listing may take long, and without a leader it never comes.
  const unlessLed = hasMetaLeader(api).then((isLed) => (isLed ? listing : undefined));
  return await Promise.race([listing, unlessLed]).catch((error: unknown) => {
    if (!isMetaLeaderMissing(error)) throw error;
    return undefined;
  });
}

/** In a cluster only the meta leader says how much an account uses. A silent one is asked twice, as it may only be busy. */
async function hasMetaLeader(api: JetStreamApi): Promise<boolean> {
  const answers = () =>
    api.accountInfo().then(
      () => true,
      (error: unknown) => !isMetaLeaderMissing(error),
    );
  return (await answers()) || (await answers());
}

/**
 * All streams of the account, also on the day when nobody lists them: then those that some server has a replica of, and
 * those that there are backups of. What has no leader is told by one of its replicas.
 *
 * @param backedUp names of streams that there are backups of
 * @throws BackupError `cancelled`
 */
export async function allStreams(
  api: JetStreamApi,
  listing: StreamListing | undefined,
  reports: readonly ServerReport[],
  backedUp: Iterable<string>,
  signal: AbortSignal,
): Promise<ListedStreams> {
  const told = toldByServers(reports);
  const streams = new Map((listing && assigned(listing))?.map((info) => [info.config.name, info]));
  const silent = new Set(listing?.missing);
  if (listing === undefined) for (const [name, info] of told) streams.set(name, info);
  for (const name of silent) {
    const info = told.get(name);
    if (info === undefined) continue;
    streams.set(name, info);
    silent.delete(name);
  }
  // Servers that were all asked have told what there is.
  const candidates = listing === undefined ? [...backedUp] : [...silent].filter((name) => !streams.has(name));
  const unknown = reports.length > 0 ? [] : candidates.filter((name) => listing?.keptOffline?.[name] === undefined);
  if (reports.length > 0) for (const name of candidates) if (!streams.has(name)) silent.add(name);
  await inParallel(unknown.slice(0, mostAsked), requestsAtOnce, async (name) => {
    throwIfAborted(signal, 'The assessment');
    const info = await askReplica(api, name);
    if (info === 'notThere') return;
    if (info === undefined) return void silent.add(name);
    streams.set(name, info);
    silent.delete(name);
  });
  const notAsked = unknown.slice(mostAsked);
  for (const name of notAsked) silent.add(name);
  return { streams: [...streams.values()], silent, notAsked };
}

/** Each stream as its leader has it, else as the first replica. */
function toldByServers(reports: readonly ServerReport[]): Map<string, StreamInfo> {
  const told = new Map<string, StreamInfo>();
  for (const { name: server, accounts } of reports) {
    for (const info of accounts.flatMap(({ streams }) => streams)) {
      if (info.cluster?.leader === server || !told.has(info.config.name)) told.set(info.config.name, info);
    }
  }
  return told;
}

/**
 * A member of a group without a leader answers for it.
 *
 * @returns undefined where no server answers
 */
export async function askReplica(api: JetStreamApi, name: string): Promise<StreamInfo | 'notThere' | undefined> {
  const asked = apiRequest(
    api.connection,
    ['STREAM', 'INFO', name],
    `Reading stream ${name}`,
    undefined,
    answerWithinMs,
  );
  return await asked.then(toStreamInfo).catch((error: unknown) => {
    if (isCancelled(error)) throw error;
    return isBackupError(error) && error.code === 'streamNotFound' ? 'notThere' : undefined;
  });
}
