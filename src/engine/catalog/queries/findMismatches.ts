/**
 * Distinguishes another stream of the same name from a data loss. An address does not identify a server, and neither does a
 * name, so the messages decide. The result is never stored, because it holds only while that stream is the current one.
 */
import type { StreamMismatch } from '../../results/recoveryResults';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { joinFirstNames } from '../../util/text/format';
import type { Catalog } from '../catalog';
import { existedSideBySide, hasMessageOf, hasSameCreationTime, hasSurvived } from '../judgement/compareStates';
import { isOtherDomain, mayShareAddress, type Deployment } from '../judgement/deployment';
import { wouldContainStream } from '../judgement/evidence';
import { contradictsEarlierBackup, isStrayPoint } from '../judgement/partialLosses';
import type { StreamObservation } from '../judgement/records';
import { listRegularPoints, type Reset, type StreamHistory } from '../judgement/streamHistory';
import { isDataRestorePoint, type DataRestorePoint, type RestorePoint } from '../restorePoint';
import { decodeSample, type StreamSample } from '../streamSample';
import { describeDomainChange, describeNameChange } from './describeServerChange';

const maxNames = 3;

/** Returns the current state of a stream, or undefined if it is missing or unknown. */
type StateLookup = (stream: string) => StreamSample | undefined;

/** The server that a run is connected to. */
interface LiveServer {
  stateOf: StateLookup;
  deployment: Deployment;
  /** Whether the run plans a repair. Another address or a new domain is then the user's choice, as in a failover. Default: false. */
  isRepairTarget?: boolean;
}

/**
 * Returns the streams that do not seem to be the ones that were backed up, by name. On another server, that is every stream.
 *
 * @param catalog Must include the findings about the current states.
 * @param live Default: the server and the states that the latest backups found.
 */
export async function findMismatches(catalog: Catalog, live?: LiveServer): Promise<Map<string, StreamMismatch>> {
  const isFailover = live?.isRepairTarget && hasOnlyOtherDomains(catalog, live.deployment);
  const changes = await mapYielding(catalog.histories, ([name, history]) => {
    const mismatch = !isFailover && findDomainChange(history, live);
    return mismatch ? [[name, mismatch] as const] : [];
  });
  const inOtherDomain = new Map(changes.flat());
  const streams = [...catalog.histories.keys()].filter((name) => !inOtherDomain.has(name));
  return new Map([...(await findContradictions(catalog, streams, live)), ...inOtherDomain]);
}

/** Returns the mismatches that the messages of some streams show. */
async function findContradictions(
  catalog: Catalog,
  streams: readonly string[],
  live: LiveServer | undefined,
): Promise<Map<string, StreamMismatch>> {
  const stateOf = live?.stateOf ?? ((stream: string) => recordedStateOf(catalog, stream));
  const contradicted = (
    await mapYielding(streams, (name) => findContradictedPoint(catalog, name, stateOf) ?? [])
  ).flat();
  if (contradicted.length === 0) return new Map();
  const names = contradicted.map(({ stream }) => stream).sort();
  const latest = selectLatest(contradicted);
  const isFailover =
    live?.isRepairTarget &&
    contradicted.every(({ set: { verdict } }) => verdict && !mayShareAddress(verdict.deployment, live.deployment));
  const proofs = await mapYielding(streams, (name) => continuesBackup(catalog, name, stateOf(name), latest, live));
  if (!isFailover && !proofs.includes(true))
    return markOtherServer(catalog, contradicted, describeEvidence(names), live);
  const opening =
    names.length === 1
      ? 'This looks like another stream of the same name'
      : 'These look like other streams of the same names';
  const mismatch: StreamMismatch = { kind: 'otherStream', text: `${opening}: ${describeEvidence(names)}` };
  return new Map(names.map((name) => [name, mismatch]));
}

/** @param points The restore points that were not taken from the current server. */
function markOtherServer(
  { histories }: Catalog,
  points: readonly RestorePoint[],
  evidence: string,
  live: LiveServer | undefined,
): Map<string, StreamMismatch> {
  const mismatch = createServerMismatch(evidence, live);
  const names = new Set(points.map(({ stream }) => stream));
  const { finished } = selectLatest(points).set;
  // The backup of another server does not explain a loss that was already open.
  const affected = [...histories].filter(
    ([name, { resets }]) => live !== undefined || names.has(name) || (resets[0]?.seenAt ?? 0) > finished,
  );
  return new Map(affected.map(([name]) => [name, mismatch]));
}

function createServerMismatch(evidence: string, live: LiveServer | undefined): StreamMismatch {
  const opening = live ? 'This looks like another server' : 'The latest backup seems to be from another server';
  return { kind: 'otherServer', text: `${opening}: ${evidence}` };
}

function selectLatest(points: readonly RestorePoint[]): RestorePoint {
  return points.reduce((a, b) => (b.time > a.time ? b : a));
}

/** Returns whether all backups from a deployment's address were taken from other domains. */
function hasOnlyOtherDomains({ regularSets, histories }: Catalog, live: Deployment): boolean {
  // The backup of an empty domain writes no set.
  const sources = [...regularSets.flatMap(({ verdict }) => verdict ?? []), ...histories.values()];
  return sources.every(
    ({ deployment }) => !deployment || !mayShareAddress(deployment, live) || isOtherDomain(deployment, live),
  );
}

/** Returns a mismatch if a stream would be repaired from a backup of another domain at the same address. */
function findDomainChange(history: StreamHistory, live: LiveServer | undefined): StreamMismatch | undefined {
  const point = history.resets.at(-1)?.earlierPoints.at(-1) ?? (live && history.latest);
  const earlier = point?.set.verdict?.deployment;
  const current = live?.deployment ?? history.deployment;
  if (!earlier || !current || !isOtherDomain(earlier, current)) return undefined;
  return { ...createServerMismatch(describeDomainChange(earlier, current), live), isOtherDomain: true };
}

/**
 * Returns the directories of the sets that seem to be from another server, even if a later backup has ended the alarm.
 *
 * @param mismatches The result of {@link findMismatches} for the recorded states.
 */
export async function findStraySets(
  catalog: Catalog,
  mismatches: ReadonlyMap<string, StreamMismatch>,
): Promise<Set<string>> {
  const points = await mapYielding(catalog.histories, ([name, history]) => {
    const { resets, repairedResets, latest } = history;
    const listPointsLike = (stray: RestorePoint | undefined, { seenAt }: Reset) =>
      listRegularPoints(history).filter(
        ({ time, sample }) => time >= seenAt && stray?.sample && hasSameCreationTime(stray.sample, sample),
      );
    const open = mismatches.get(name)?.kind === 'otherServer' ? resets.slice(-1) : [];
    const ended = repairedResets.filter(
      ({ after }) => after && isStrayPoint(after, history.points, latest?.set.verdict?.deployment, latest?.sample),
    );
    return [
      ...open.flatMap((reset) => listPointsLike(latest, reset)),
      ...ended.flatMap((reset) => listPointsLike(reset.after, reset)),
    ];
  });
  return new Set(points.flat().map(({ set }) => set.directory));
}

function describeEvidence(names: readonly string[]): string {
  return `${joinFirstNames(names, maxNames)} already had different messages when an earlier backup was taken.`;
}

function recordedStateOf({ histories }: Catalog, stream: string): StreamSample | undefined {
  const { missingSince, baseline, latest } = histories.get(stream) ?? {};
  return missingSince === undefined ? (baseline ?? latest?.sample) : undefined;
}

/** Returns the restore point before an open reset, if the current stream already existed elsewhere at that time. */
function findContradictedPoint(catalog: Catalog, stream: string, stateOf: StateLookup): DataRestorePoint | undefined {
  const history = catalog.histories.get(stream);
  return history?.resets.findLast(({ before, after }) => {
    const current = stateOf(stream);
    if (before === undefined || current === undefined) return false;
    // The messages that were evidence may have expired since a backup saw them.
    const states = after?.sample && hasSameCreationTime(after.sample, current) ? [current, after.sample] : [current];
    const wasContradicted = contradictsEarlierBackup(before, history.points, current);
    return states.some(
      (state) => (wasContradicted || existedSideBySide(before, state)) && !mayBeRestored(catalog, before, state),
    );
  })?.before;
}

/** Returns whether a stream starts with a message from a recorded restore or merge, or from a backup older than `point`. */
function mayBeRestored(catalog: Catalog, point: DataRestorePoint, state: StreamSample): boolean {
  const older = (catalog.histories.get(point.stream)?.points ?? [])
    .filter(isDataRestorePoint)
    .filter((each) => each.time < point.time && !existedSideBySide(each, point.sample));
  const results = listRestores(catalog, point.stream).map(({ sample = {} }) => decodeSample(sample));
  return [...older.map(({ sample }) => sample), ...results].some(
    (known) => hasMessageOf(known, state) && BigInt(known.firstSeq) <= BigInt(state.firstSeq),
  );
}

/** Returns whether a stream proves that its server is the one from which a restore point was taken. */
function continuesBackup(
  catalog: Catalog,
  stream: string,
  state: StreamSample | undefined,
  { set }: RestorePoint,
  live: LiveServer | undefined,
): boolean {
  const history = catalog.histories.get(stream);
  const point = history && listRegularPoints(history).findLast(({ time }) => time <= set.finished);
  if (point === undefined || state === undefined || state.isMirror) return false;
  const wasMissing = point.set !== set && wouldContainStream(set, stream);
  const changes = listRestores(catalog, stream).filter(({ time }) => time > point.time);
  // A restore can take the creation time to another server. A merge takes only messages there.
  if (wasMissing || changes.some(({ isRestored }) => isRestored)) return false;
  // An outdated clone looks like a stream whose disk was rolled back.
  const mayBeClone =
    listRestores(catalog, stream).some(({ isRestored }) => isRestored) ||
    describeNameChange(set, live?.deployment ?? history?.deployment) !== undefined;
  if (hasSameCreationTime(point.sample, state)) return !mayBeClone || hasSurvived(point, state);
  // Another server's stream can have older messages too, so only an identical time is proof.
  const hasSameFirstMessage = state.firstTime !== undefined && state.firstTime === point.sample.firstTime;
  return changes.length === 0 && hasSameFirstMessage && hasSurvived(point, state);
}

function listRestores({ evidence }: Catalog, stream: string): StreamObservation[] {
  return (evidence.observations.get(stream) ?? []).filter(({ isRestored, merge }) => isRestored ?? merge);
}
