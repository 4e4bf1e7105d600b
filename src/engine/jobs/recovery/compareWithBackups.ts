import type { Catalog } from '../../catalog/catalog';
import type { LossRecords } from '../../catalog/judgement/records';
import type { LiveAccount } from '../../catalog/liveState';
import { describeIgnoredSets } from '../../catalog/queries/explainRestorePoints';
import type { ContextBackups } from '../../catalog/readLocation';
import type { ConnectionSettings } from '../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import { stepsFieldOf, type Advice } from '../../nextStep';
import type { RepairResult } from '../../results/repairResults';
import { inParallel } from '../../util/async/inParallel';
import { isStreamSelected } from '../../util/streamSelection';
import { findOperationWarnings } from '../journal/operationWarnings';
import type { RepairOptions } from '../repairPlan/decideRepair';
import { planRepairWithLosses } from '../repairPlan/planRepair';
import type { OperationContext } from '../run/operationContext';
import { reportUnmatchedSelection } from '../run/reportUnmatchedSelection';
import { readLiveAccount } from '../server/knownServer';
import { listLoadedStreams } from '../server/loadedStreams';
import { addMessageTimes } from '../server/readMessageTimes';
import { readComparableOwner } from '../server/readOwner';
import { awaitStreamLeader, electionTimeoutMs } from '../server/streamAvailability';
import { withApi } from '../server/withApi';
import { countAbsentMessages, listLostSettings, MissingConsumers } from './absences';

export interface ComparisonRequest extends RepairOptions {
  settings: ConnectionSettings;
  /** Absolute path of the folder with the records of unfinished operations. */
  safetyFolder: string;
  /** Reads the current backups. `doubts` has sentences about the locations that could not be read. */
  readBackups(): Promise<Pick<ContextBackups, 'catalog' | 'unreadableSets'> & { doubts?: readonly string[] }>;
  /** The reason why a stream must be left out, by its name. Default: none. */
  obstacles?: ReadonlyMap<string, Advice>;
  /** Whether the comparison only checks the outcome of a repair, and needs no `absences`. Default: false. */
  isFollowUp?: boolean;
}

export interface RepairComparison extends Pick<RepairResult, 'plan' | 'gaps' | 'unfinished' | 'absences'> {
  /** The backups that the server was compared with. */
  catalog: Catalog;
  /** The losses that no backup has recorded. Pass them to the restore that repairs them. */
  unrecordedLosses: LossRecords;
}

/**
 * Compares a server with its backups, and plans the repair of the selected streams. Changes nothing.
 *
 * @throws BackupError if the server or the backups cannot be read.
 */
export async function compareWithBackups(request: ComparisonRequest, ctx: OperationContext): Promise<RepairComparison> {
  const { streams, exclude = [], safetyFolder, settings } = request;
  return await withApi(request, ctx.signal, async (api) => {
    // Read the backups after the server, so that they have the record of every change that the server shows.
    const listed = await readAfterElections(api, request.isFollowUp ? [] : (streams ?? []), ctx.signal);
    const backups = await request.readBackups();
    const { catalog, doubts = [] } = backups;
    const [timed, owner] = await Promise.all([
      addMessageTimes(api, catalog, listed, ctx.signal),
      readComparableOwner(api, catalog),
    ]);
    const live = { ...timed, deployment: { ...timed.deployment, ...owner } };
    const obstacles = new Map(request.obstacles);
    for (const [name, error] of listLoadedStreams(live, catalog))
      if (isStreamSelected(name, request)) obstacles.set(name, { text: error.message, ...stepsFieldOf([error]) });
    // The safety backup of an unfinished operation can have newer messages than any restore point.
    const operations = [...(await findOperationWarnings(safetyFolder, settings.context))].filter(([name]) =>
      isStreamSelected(name, request),
    );
    const selection = { streams, exclude: [...exclude, ...operations.map(([name]) => name), ...obstacles.keys()] };
    const known = [...catalog.histories.keys(), ...catalog.listFailedStreams(), ...live.streams.keys()];
    reportUnmatchedSelection({ exclude }, known, ctx.emit);

    const consumers = new MissingConsumers(api, catalog, live, selection);
    const { plan, unrecordedLosses } = await planRepairWithLosses(catalog, live, {
      ...request,
      ...selection,
      lostConsumers: await consumers.findLost(),
    });
    const isOtherServer = plan.some(({ mismatch }) => mismatch?.kind === 'otherServer');
    const absences =
      request.isFollowUp || isOtherServer
        ? []
        : [
            ...(await consumers.listDeleted(plan)),
            ...(await listLostSettings(api, { catalog, live, plan }, selection, ctx.signal)),
            ...(await countAbsentMessages(settings, plan, live, ctx)),
          ];
    const points = new Map(plan.flatMap(({ name, backup }) => (backup === undefined ? [] : [[name, backup]])));
    return {
      catalog,
      plan,
      unrecordedLosses,
      gaps: [...doubts, ...describeIgnoredSets(backups, request, points), ...describeUnsaved(catalog, live, request)],
      unfinished: [...operations.flatMap(([, advice]) => advice), ...obstacles.values()],
      ...(absences.length > 0 && { absences }),
    };
  });
}

/** Returns a sentence for each missing stream and each pattern that no backup covers. */
function describeUnsaved(catalog: Catalog, live: LiveAccount, request: RepairOptions): string[] {
  const known = [...catalog.histories.keys()];
  const neverSaved = catalog
    .listFailedStreams()
    .filter((name) => !catalog.histories.has(name) && !live.streams.has(name) && isStreamSelected(name, request));
  const unmatched = (request.streams ?? []).filter(
    (pattern) => !known.some((name) => isStreamSelected(name, { streams: [pattern] })),
  );
  return [
    ...(live.isComplete ? [] : ['The list of streams is unreliable, because streams are being created or deleted.']),
    ...neverSaved.map((name) => `Stream ${name} no longer exists, and every backup of it failed.`),
    ...unmatched.map((pattern) => `No backup has a stream that matches ${pattern}.`),
  ];
}

/** Lists the streams once the named ones have had time to elect a leader, as they must after the removal of their server. */
async function readAfterElections(
  api: JetStreamApi,
  named: readonly string[],
  signal: AbortSignal,
): Promise<LiveAccount> {
  const listed = await readLiveAccount(api);
  const silent = named.filter((name) => listed.streams.has(name) && listed.streams.get(name) === undefined);
  if (silent.length === 0) return listed;
  const deadline = performance.now() + electionTimeoutMs;
  await inParallel(silent, maxConcurrentApiRequests, (name) =>
    orDenial(awaitStreamLeader(api, name, signal, deadline)),
  );
  return await readLiveAccount(api);
}
