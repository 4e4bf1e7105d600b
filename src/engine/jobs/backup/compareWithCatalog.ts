import type { ManifestCache } from '../../backupSet/manifest/manifestCache';
import { listSavedConsumers } from '../../backupSet/manifest/savedConsumers';
import { listContextSets } from '../../backupSet/read/listContextSets';
import type { Catalog } from '../../catalog/catalog';
import { mayBeCleanup } from '../../catalog/judgement/compareStates';
import type { Deployment } from '../../catalog/judgement/deployment';
import { deferJudgement, judgeRun, type RunVerdicts } from '../../catalog/judgement/judgeRun';
import { isStrayPoint } from '../../catalog/judgement/partialLosses';
import type { StreamFinding } from '../../catalog/judgement/records';
import { mayBeDrainedRestore } from '../../catalog/judgement/repairLosses';
import type { Sighting } from '../../catalog/judgement/replaySteps';
import { ignoreUnreadable } from '../../catalog/logs/catalogFolder';
import { appendToHistory } from '../../catalog/logs/historyLog';
import { describeOtherAccount, describeServerChange } from '../../catalog/queries/describeServerChange';
import { findMismatches } from '../../catalog/queries/findMismatches';
import { isDataRestorePoint } from '../../catalog/restorePoint';
import { decodeSample, toLiveSample } from '../../catalog/streamSample';
import { isCancelled, messageOf } from '../../errors';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { BackupResult, DeletedConsumers, FoundReset } from '../../results/runResults';
import { raceWithAbort } from '../../util/async/abort';
import { EventLoopYielder, mapYielding } from '../../util/async/eventLoopYielder';
import type { StreamSelection } from '../../util/streamSelection';
import { hasStartedEmpty, listMissingConsumers } from '../repairPlan/findFreshStart';
import { readMessageTimes } from '../server/readMessageTimes';
import type { Reconnection } from '../server/reconnection';
import type { ServerWatch } from '../server/serverWatch';
import { contextFolderOf, type StartedBackupRequest } from './backupRequest';
import type { SelectedStreams } from './backupStreams';
import { storedSampleOf, type StreamBackup } from './buildBackupManifest';

type CatalogFindings = Pick<
  BackupResult,
  'resets' | 'partialLosses' | 'expectedResets' | 'missingStreams' | 'deletedConsumers'
>;

interface ComparedRun extends SelectedStreams {
  request: StartedBackupRequest;
  api: JetStreamApi;
  server: ServerWatch;
  reconnection: Reconnection;
  /** The deployment at the start. The connection may have been lost since. */
  deployment: Deployment;
  startedAt: Date;
  signal: AbortSignal;
}

export interface Comparison {
  judgement: RunVerdicts;
  findings: CatalogFindings;
  /** Whether the location has no other set of the context. */
  isFirstBackup?: boolean;
}

/**
 * Compares the streams of a backup with the earlier backups in its location, before the manifest is written. Never
 * throws: after a failure or a cancellation, the verdict leaves the comparison to later readers of the location.
 */
export async function compareWithCatalog(
  run: ComparedRun,
  backups: readonly StreamBackup[],
  warn: (text: string) => void,
): Promise<Comparison> {
  try {
    return await raceWithAbort(compare(run, backups, warn), run.signal, 'The backup');
  } catch (error) {
    if (!isCancelled(error)) warn(`Could not compare the backup with earlier ones: ${messageOf(error)}`);
    const { deployment } = run;
    return { judgement: deferJudgement({ deployment, expectResets: run.request.expectResets }), findings: {} };
  }
}

/**
 * Stores the findings of a backup that has no set, such as the backup of an empty account.
 *
 * @throws BackupError An error of the storage.
 */
export async function recordFindings(request: StartedBackupRequest, { revealed, verdict }: RunVerdicts): Promise<void> {
  const findings = revealed.map((finding) => ({ ...finding, deployment: verdict.deployment }));
  await appendToHistory(contextFolderOf(request), request.settings.context, { findings });
}

async function compare(
  run: ComparedRun,
  backups: readonly StreamBackup[],
  warn: (text: string) => void,
): Promise<Comparison> {
  const { request, deployment, startedAt, unsure, unselected = [], signal } = run;
  const started = startedAt.getTime();
  const catalog = await request.catalogReader.read([contextFolderOf(request)], request.settings.context, { signal });
  const seen = await readSightings(run, backups, catalog);
  const witnesses = new Map(
    unselected.map((info) => [info.config.name, { time: started, sample: toLiveSample(info) }]),
  );
  const judgement = await judgeRun(catalog, {
    started,
    deployment,
    sightings: seen,
    witnesses,
    listed: unsure ? undefined : selectListedStreams(request, backups),
    expectResets: request.expectResets,
  });
  const findings = describeJudgement(catalog, judgement, seen);
  if (findings.resets !== undefined) {
    const judged = await catalog.withVerdict(judgement.verdict, Date.now());
    const mismatches = await findMismatches(judged, {
      stateOf: (name) => (seen.get(name) ?? witnesses.get(name))?.sample,
      deployment: judgement.verdict.deployment,
    });
    findings.resets = findings.resets.map((found) => {
      const mismatch = mismatches.get(found.stream);
      return { ...found, ...(mismatch && { mismatch }) };
    });
  }
  // The report of a reset covers the consumers that were lost with the stream.
  const reset = new Set([...(findings.resets ?? []).map(({ stream }) => stream), ...(findings.expectedResets ?? [])]);
  const compared = request.consumers ? backups.filter(({ result }) => !reset.has(result.name)) : [];
  const deletedConsumers = await findDeletedConsumers(compared, catalog, request.catalogReader.manifests).catch(
    (error: unknown) => {
      if (isCancelled(error)) throw error;
      warn(`Could not check for deleted consumers: ${messageOf(error)}`);
      return [];
    },
  );
  // The catalog omits the sets whose manifest is damaged or archived.
  const isFirstBackup =
    catalog.input.sets.length === 0 &&
    (await listContextSets(request.backupFolder, request.settings.context).catch(() => undefined))?.length === 0;
  return {
    judgement,
    isFirstBackup,
    findings: {
      ...findings,
      ...(deletedConsumers.length > 0 && { deletedConsumers }),
    },
  };
}

/** Returns the streams whose absence this backup shows. A named stream that does not exist fails the backup instead. */
function selectListedStreams(
  { selection, streams }: StartedBackupRequest,
  backups: readonly StreamBackup[],
): StreamSelection | undefined {
  if (selection === undefined && streams !== undefined) return undefined;
  const notFound = backups.flatMap(({ result }) => (result.error?.code === 'streamNotFound' ? result.name : []));
  return { ...selection, exclude: [...(selection?.exclude ?? []), ...notFound] };
}

/** Returns the state of each stream that exists, with the messages that show whether it was rewound. */
async function readSightings(
  { api, server, reconnection, startedAt, signal }: ComparedRun,
  backups: readonly StreamBackup[],
  catalog: Catalog,
): Promise<Map<string, Sighting>> {
  const sightings = new Map<string, Sighting>();
  const verified = await mapYielding(backups, (backup) => {
    const { result, info, replacing } = backup;
    const sighting = toSighting(backup, startedAt);
    if (sighting !== undefined) sightings.set(result.name, sighting);
    // A server cuts off a damaged block when a message is read from it.
    return result.verified && info && sighting?.sample
      ? { info, sample: sighting.sample, time: sighting.time, replacing }
      : [];
  });
  const states = verified.flat();
  const { times, precautions } = await readMessageTimes(api, catalog, states, signal, (send) =>
    server.requestWithRetry(async () => {
      // The message of another server would look like a rewind.
      await reconnection.awaitCheckedConnection('The comparison', signal);
      return await send();
    }),
  );
  for (const { info, sample } of states) {
    sample.messageTimes = times.get(info.config.name);
    sample.needsPrecaution = precautions.has(info.config.name);
  }
  return sightings;
}

/** Returns what the backup saw of a stream, or undefined if the stream does not exist. */
function toSighting({ result, info, summary, sample: stored }: StreamBackup, startedAt: Date): Sighting | undefined {
  const { outcome, error, messages, bytes, takenAt = startedAt.toISOString() } = result;
  const time = Date.parse(takenAt);
  if (outcome === 'configurationOnly' && info !== undefined)
    return { time, sample: toLiveSample(info), isConfigurationOnly: true };
  if (outcome !== 'backedUp' || info === undefined || summary === undefined)
    return error?.code === 'streamNotFound' ? undefined : { time: startedAt.getTime(), sample: undefined };
  const archived = { messages, bytes, firstSeq: String(summary.firstSeq), lastSeq: String(summary.lastSeq) };
  return { time, sample: decodeSample(storedSampleOf(info, stored, result.shortLeader), archived) };
}

function describeJudgement(
  catalog: Catalog,
  { revealed, expected, verdict }: RunVerdicts,
  sightings: ReadonlyMap<string, Sighting>,
): CatalogFindings {
  const select = (...kinds: StreamFinding['kind'][]) => revealed.filter(({ kind }) => kinds.includes(kind));
  const resets = select('reset', 'lost').flatMap(
    (finding) => toFoundReset(catalog, finding, verdict.deployment, sightings.get(finding.stream)) ?? [],
  );
  const partialLosses = select('partialLoss').flatMap(
    (finding) => toFoundReset(catalog, finding, verdict.deployment, sightings.get(finding.stream)) ?? [],
  );
  const missingStreams = select('lost', 'deleted')
    .filter(({ stream }) => !catalog.replay(stream).isDeletionConfirmed)
    .filter(({ stream }) => catalog.histories.get(stream)?.points.some(({ set }) => set.safety === undefined))
    .map(({ stream }) => stream);
  return {
    ...(resets.length > 0 && { resets }),
    ...(partialLosses.length > 0 && { partialLosses }),
    ...(expected.length > 0 && { expectedResets: expected.map(({ stream }) => stream).sort() }),
    ...(missingStreams.length > 0 && { missingStreams: missingStreams.sort() }),
  };
}

function toFoundReset(
  catalog: Catalog,
  { stream, kind, lastSeen, seenAt, reason, isEstimate }: StreamFinding,
  deployment: Deployment,
  sighting: Sighting | undefined,
): FoundReset | undefined {
  const replay = catalog.replay(stream);
  // The restore point before a partial loss can be on the other side of a reset that this backup finds repaired.
  const earlier = catalog.histories.get(stream)?.points.filter(({ set, time }) => !set.safety && time <= lastSeen);
  const era = replay.endings.find(({ findings }) => findings[0].seenAt === seenAt)?.era ?? replay.current;
  const points = kind === 'partialLoss' ? (earlier ?? []) : era.points;
  const good = replay.findLastGoodPoint({ points });
  const point = good ?? points.findLast(isDataRestorePoint) ?? points.at(-1);
  if (point === undefined || (kind === 'partialLoss' && isStrayPoint(point, points, deployment, sighting?.sample)))
    return undefined;
  const isVerified = catalog.isGood(point);
  const serverChange = kind === 'partialLoss' ? undefined : describeServerChange(point.set, deployment);
  const otherAccount = describeOtherAccount(point.set.verdict?.deployment, deployment);
  const mayBeRepaired = kind === 'partialLoss' && point.sample && mayBeDrainedRestore(point.sample, sighting?.sample);
  return {
    stream,
    reason,
    directory: point.set.directory,
    isVerified,
    messages: point.sample?.messages ?? 0,
    ...(isEstimate && { isEstimate }),
    ...(kind !== 'partialLoss' && mayBeCleanup(point, sighting?.sample) && { mayBeCleanup: true }),
    ...(mayBeRepaired && { mayBeRepaired }),
    ...(serverChange !== undefined && { serverChange }),
    ...(otherAccount !== undefined && { otherAccount }),
  };
}

/**
 * Finds the durable consumers that the previous backup of each stream has, and that the stream no longer has.
 *
 * @param backups The streams of a backup that includes consumers.
 * @throws BackupError if the object store fails.
 */
async function findDeletedConsumers(
  backups: readonly StreamBackup[],
  catalog: Catalog,
  manifests: ManifestCache,
): Promise<DeletedConsumers[]> {
  const found: DeletedConsumers[] = [];
  const yielder = new EventLoopYielder();
  for (const { result, info, consumers, offlineConsumers = [], summary, listingDenial } of backups) {
    await yielder.yieldIfDue();
    const { name: stream, outcome } = result;
    // A stream that is not saved has no entry to compare the next backup with, which would then repeat the report.
    const isListed = (outcome === 'backedUp' || outcome === 'configurationOnly') && listingDenial === undefined;
    const points = catalog.histories.get(stream)?.points;
    const previous = points?.findLast((point) => point.set.safety === undefined && point.consumers !== undefined);
    if (!isListed || consumers === undefined || previous === undefined) continue;
    const { directory } = previous.set;
    const manifest = await manifests.read(directory).catch(ignoreUnreadable);
    if (manifest === undefined) continue;
    const existing = new Set([...consumers, ...(summary?.consumers ?? [])].map(({ name }) => name));
    const deleted = listMissingConsumers(catalog, previous, listSavedConsumers(manifest, stream), existing).filter(
      (name) => !offlineConsumers.includes(name),
    );
    if (deleted.length === 0) continue;
    const isFresh = info && previous.sample && hasStartedEmpty(previous.sample, toLiveSample(info));
    found.push({ stream, consumers: deleted.sort(), directory, ...(isFresh && { isRecreated: true }) });
  }
  return found;
}
