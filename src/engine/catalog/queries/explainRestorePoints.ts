/** Words the choices of `selectDefaultRestorePoints`, and what they leave out. */
import { basename, dirname } from 'node:path';
import { formatSetFolderName } from '../../backupSet/layout/layout';
import { createMissingParentError } from '../../backupSet/read/ancestorFinder';
import { BackupError } from '../../errors';
import type { NextStep } from '../../nextStep';
import type { StreamMismatch, VerifiedBackup } from '../../results/recoveryResults';
import { isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import { countOf, joinFirstNames, joinNames } from '../../util/text/format';
import type { Catalog } from '../catalog';
import { findNewerSafetyBackup } from './findNewerSafetyBackup';
import { findPointBeforeShortLeader } from '../findPointBeforeShortLeader';
import { findPointWithNewerMessages } from '../judgement/findPointWithNewerMessages';
import { isDeleted, listRegularPoints, type Reset, type StreamHistory } from '../judgement/streamHistory';
import type { ContextBackups } from '../readLocation';
import { isSalvaged, type DataRestorePoint } from '../restorePoint';
import { hasShortLeader } from '../streamSample';

/** The reasons for a choice of restore points, and the other ways to restore. */
export interface Explanation {
  /** Sentences about the choice, such as a stream that is left out because it was deleted. */
  notes: string[];
  /** Sentences about backed-up messages that the restore leaves out, although the user may need them. */
  omissions: string[];
  /** The restores that bring back the messages from before the other open resets, or salvaged ones. */
  alternatives: NextStep[];
}

/** Returns the sentence that explains why a stream is restored only if it is named, or not at all. */
export function explainExclusion(
  catalog: Catalog,
  stream: string,
  history: StreamHistory,
  point: DataRestorePoint | undefined,
  before = Infinity,
): string | undefined {
  const { points, onlyCopy, resets, missingSince = Infinity } = history;
  const opening = `Stream ${stream} is left out, because`;
  if (onlyCopy !== undefined && resets.length === 0) return `${opening} its only copy ${describeOnlyCopy(onlyCopy)}`;
  if (isDeleted(history) && missingSince < before)
    return `${opening} it no longer existed at a later backup. Name it to restore it.`;
  const isTooNew = point === undefined && points.every(({ time }) => time >= before);
  return isTooNew ? `${opening} it ${describeTooEarly(catalog, stream, before)}` : undefined;
}

function describeTooEarly(catalog: Catalog, stream: string, before: number): string {
  const history = catalog.histories.get(stream);
  const oldest = history && listRegularPoints(history).find((point) => point.isComplete && catalog.isGood(point));
  const advice = oldest && ` For its oldest backup, specify a time after ${new Date(oldest.time).toISOString()}.`;
  return `has no backup from before ${new Date(before).toISOString()}.${advice ?? ''}`;
}

function describeOnlyCopy(point: DataRestorePoint): string {
  const kind = isSalvaged(point) ? 'was salvaged from a store directory' : 'is a safety backup';
  return `${kind}. To restore it, specify the source ${point.set.directory}`;
}

/** Adds the restore of a salvaged set that has newer messages than the chosen restore point, or is the only copy. */
export function offerSalvage(
  { salvaged, onlyCopy }: StreamHistory,
  chosen: DataRestorePoint | undefined,
  before = Infinity,
  { notes, omissions, alternatives }: Explanation,
): void {
  const candidates = salvaged.filter(({ sample }) => !(Date.parse(sample.lastTime ?? '') >= before));
  const point = findPointWithNewerMessages(
    candidates,
    chosen ?? (onlyCopy && !isSalvaged(onlyCopy) ? onlyCopy : undefined),
  );
  if (point === undefined) return;
  const { stream, sample } = point;
  alternatives.push(toMergeStep(point));
  if (point === onlyCopy) return;
  (chosen === undefined ? notes : omissions).push(
    `A salvaged set has newer messages of stream ${stream}, up to sequence ${sample.lastSeq}, and is not restored: ${describePoint(point)}.`,
  );
}

/** Returns the step that adds the messages of a restore point to its stream, or restores the stream if it is missing. */
export function toMergeStep({ stream, set: { directory: source } }: DataRestorePoint): NextStep {
  const goal = `add the messages of ${stream} from ${basename(source)}`;
  return { kind: 'restore', source, streams: [stream], existing: 'merge', isAlternative: true, goal };
}

/** Describes the restore points of a stream that has messages on both sides of an open reset. */
export function describeCandidates(latest: DataRestorePoint, reset: Reset, resets: readonly Reset[]): string {
  const earlier = resets.flatMap(({ before }) => (before === undefined ? [] : describePoint(before)));
  const candidates = `After the loss: ${describePoint(latest)}. Before it: ${joinNames(earlier.reverse())}.`;
  return `Stream ${latest.stream} lost data: ${reset.reason}. ${candidates}`;
}

/** Returns the error for a stream whose backups hold two different streams. It offers no repair, which would mix them. */
export function mismatchError(
  { kind, text }: StreamMismatch,
  latest: DataRestorePoint,
  { stream, before, after, seenAt }: Reset,
): BackupError {
  const earlier = before === undefined ? '' : ` The earlier one is ${describePoint(before)}.`;
  const candidates = `The latest backup of stream ${stream} is ${describePoint(latest)}.${earlier}`;
  const step: NextStep = {
    kind: 'restore',
    ...(kind === 'otherStream' && { streams: [stream] }),
    before: new Date(after?.set.started ?? seenAt).toISOString(),
    isAlternative: true,
    goal: 'restore the backups from before the mismatch',
  };
  const alternative = kind === 'otherServer' ? 'back up the right server again' : 'exclude the stream';
  const advice = `Specify the backup to restore as the source, or ${alternative}.`;
  return new BackupError('invalidOption', `${text} ${candidates} ${advice}`, { option: 'source', steps: [step] });
}

export function describeUnselected(streams: readonly string[]): string {
  return `These streams are not selected: ${joinFirstNames(streams, 20)}.`;
}

interface Choice {
  catalog: Catalog;
  history: StreamHistory;
  point: DataRestorePoint;
  /** Time before which the restore point had to be taken, in milliseconds since 1970, or Infinity. */
  before: number;
  mismatch: StreamMismatch | undefined;
}

/** Lists the newer restore points that a choice passes over, and the messages behind the stream's other resets. */
export function explainChoice(choice: Choice, { notes, omissions, alternatives }: Explanation): void {
  const { catalog, history, point, before, mismatch } = choice;
  const { stream, time, sample } = point;
  const ownReset = history.resets.find(({ earlierPoints }) => earlierPoints.includes(point));
  if (mismatch !== undefined && ownReset === history.resets.at(-1)) {
    if (!notes.includes(mismatch.text)) notes.push(mismatch.text);
  } else if (ownReset?.kind === 'lost') notes.push(`Stream ${stream} was lost, and is restored from before the loss.`);
  else if (ownReset !== undefined)
    notes.push(`Stream ${stream} is restored from before it lost data: ${ownReset.reason}.`);

  const newer = listRegularPoints(history).filter((each) => each.time > time);
  for (const [reason, group] of Map.groupBy(newer, (each) => explainPassingOver(choice, each, ownReset))) {
    const isOmission = !reason.isIntended && group.some((each) => hasOtherMessages(each, point));
    (isOmission ? omissions : notes).push(
      `Stream ${stream} is restored from an older backup, because ${describeSets(group)} ${group.length === 1 ? reason.one : reason.many}.`,
    );
  }
  const failedSet = catalog.findLastFailedSet(stream);
  if (failedSet !== undefined && failedSet.started > time && !newer.some(({ set }) => set === failedSet))
    notes.push(
      `Stream ${stream} is restored from an older backup, because its backup failed in ${failedSet.directory}`,
    );

  for (const { earlierPoints, before: last, hadMessages, reason, seenAt } of history.resets) {
    if (earlierPoints.includes(point) || !hadMessages || seenAt > before) continue;
    const opening = `Stream ${stream} also lost data at ${new Date(seenAt).toISOString()}: ${reason}.`;
    const text =
      last === undefined
        ? `Stream ${stream} lost data: ${reason}. It has no good backup from before the loss.`
        : `${opening} The last good backup before that is not restored: ${describePoint(last)}.`;
    const isIntended = before < Infinity && sample.messages > 0;
    (isIntended ? notes : omissions).push(text);
    if (last !== undefined) alternatives.push(toMergeStep(last));
  }
  const safety = findNewerSafetyBackup(catalog, history, point);
  if (safety !== undefined)
    notes.push(
      `A safety backup has newer messages of stream ${stream}, up to sequence ${safety.sample.lastSeq}, and is not restored: ${describePoint(safety)}.`,
    );
  for (const { reason, isEstimate, isStray, before: last, salvaged } of history.partialLosses)
    if (salvaged === undefined && last.time < time && !isStray) {
      notes.push(
        `Stream ${stream} ${isEstimate ? 'may have lost' : 'lost'} messages before this backup: ${reason}. ${isEstimate ? 'Any' : 'The'} lost messages are in ${last.set.directory}`,
      );
      alternatives.push(toMergeStep(last));
    }
  if (hasShortLeader(sample)) {
    notes.push(
      `The backup of stream ${stream} may lack messages, because its leader seemed to have fewer than another replica.`,
    );
    const fuller = findPointBeforeShortLeader(catalog, history.points, point);
    if (fuller !== undefined) alternatives.push(toMergeStep(fuller));
  }
  if (point.consumers === undefined) notes.push(describeOmittedConsumers(choice));
}

/** Reasons for passing over a newer restore point. Unless that is intended, its messages count as left out. */
const passReasons = {
  later: { one: 'is later than the requested time', many: 'are later than the requested time', isIntended: true },
  failedDrill: { one: 'failed a drill', many: 'failed a drill', isIntended: false },
  damaged: { one: 'is damaged', many: 'are damaged', isIntended: false },
  incomplete: { one: 'is incomplete', many: 'are incomplete', isIntended: false },
  afterReset: { one: 'is from after the loss', many: 'are from after the loss', isIntended: false },
  noConsumers: {
    one: 'has the same messages but no consumers',
    many: 'have the same messages but no consumers',
    isIntended: true,
  },
  replaced: {
    one: 'holds a state that a later restore replaced',
    many: 'hold a state that a later restore replaced',
    isIntended: true,
  },
} as const;

function explainPassingOver(
  { catalog, point, before }: Choice,
  newer: DataRestorePoint,
  reset: Reset | undefined,
): (typeof passReasons)[keyof typeof passReasons] {
  if (newer.time >= before) return passReasons.later;
  if (catalog.input.drillFailures.has(newer)) return passReasons.failedDrill;
  if (!catalog.isGood(newer)) return passReasons.damaged;
  if (!newer.isComplete) return passReasons.incomplete;
  if (reset !== undefined && newer.time >= reset.seenAt) return passReasons.afterReset;
  const isSame = newer.consumers === undefined && newer.sample.lastSeq === point.sample.lastSeq;
  return isSame ? passReasons.noConsumers : passReasons.replaced;
}

/** Returns whether a newer restore point ends with a message that the chosen one does not have. */
function hasOtherMessages({ sample: newer }: DataRestorePoint, { sample: chosen }: DataRestorePoint): boolean {
  return newer.messages > 0 && (newer.lastSeq !== chosen.lastSeq || newer.lastTime !== chosen.lastTime);
}

function describePoint({ set, sample }: DataRestorePoint): string {
  return `${set.directory} (${countOf(sample.messages, 'message')})`;
}

function describeSets(points: readonly DataRestorePoint[]): string {
  const directories = points.map(({ set }) => set.directory);
  if (directories.length <= 3) return joinNames(directories);
  return `the ${directories.length} backups from ${directories[0]} to ${basename(directories.at(-1) ?? '')}`;
}

/** Describes the unreadable and future sets, unless a later backup is known to cover every selected stream. */
export function describeIgnoredSets(
  { catalog, unreadableSets }: Pick<ContextBackups, 'catalog' | 'unreadableSets'>,
  selection: StreamSelection,
  points: ReadonlyMap<string, VerifiedBackup>,
): string[] {
  // If only named streams are selected, a set cannot hold a selected stream that the catalog does not know.
  const isEveryStreamNamed = selection.streams?.every((name) => points.has(name)) === true;
  const coveredUntil = isEveryStreamNamed
    ? Math.min(...[...points.values()].map(({ takenAt }) => Date.parse(takenAt)))
    : (catalog.findLastAccountBackup('messages')?.started ?? 0);
  const unreadable = unreadableSets.filter(
    ({ directory }) => basename(directory) >= formatSetFolderName(new Date(coveredUntil)),
  );
  const future = catalog.input.sets.filter(
    (set) => catalog.isFuture(set) && set.points.some(({ stream }) => isStreamSelected(stream, selection)),
  );
  return [
    ...unreadable.map(
      ({ directory, problem }) => `${directory} was not used, and may have other or later data. ${problem}`,
    ),
    ...future.map(
      ({ directory }) =>
        `${directory} was not used, because its date is in the future. Check the clock, or specify it as the source.`,
    ),
  ];
}

function describeOmittedConsumers({ catalog, history, point }: Choice): string {
  const earlier = history.points.findLast((each) => (each.consumers ?? 0) > 0 && catalog.isGood(each));
  const advice = earlier === undefined ? '' : ` To create them without their positions, apply ${earlier.set.directory}`;
  return `The backup of stream ${point.stream} was made without consumers.${advice}`;
}

export function noRestorePointError(catalog: Catalog, stream: string, before = Infinity): BackupError {
  const { points: all = [], onlyCopy, resets = [] } = catalog.histories.get(stream) ?? {};
  const points = all.filter(({ time }) => time < before);
  if (onlyCopy !== undefined) {
    const text = `The only copy of stream ${stream} ${describeOnlyCopy(onlyCopy)}`;
    return new BackupError('notABackup', text);
  }
  if (points.length === 0 && all.length > 0)
    return new BackupError('notABackup', `Stream ${stream} ${describeTooEarly(catalog, stream, before)}`);
  const reset = resets.map(({ reason }) => `Stream ${stream} lost data: ${reason}. `).at(-1) ?? '';
  const withData = points.findLast(({ sample }) => sample !== undefined);
  if (withData !== undefined) {
    const missing = catalog.findMissingAncestor(withData);
    if (missing !== undefined) return createMissingParentError(stream, missing, dirname(withData.set.directory));
    const text = `${reset}Every backup of stream ${stream} ${catalog.input.drillFailures.has(withData) ? 'failed a drill or is damaged' : 'is damaged or incomplete'}. To use what is left, specify the source ${withData.set.directory}`;
    return new BackupError('archiveDamaged', text);
  }
  const newest = points.at(-1);
  const failure = catalog.findLastFailedSet(stream)?.failures.get(stream);
  if (newest !== undefined) {
    return new BackupError(
      'notABackup',
      `${reset}Only the configuration of stream ${stream} was backed up. Apply it from ${newest.set.directory}`,
    );
  }
  if (failure !== undefined)
    return new BackupError('notABackup', `Every backup of stream ${stream} failed. ${failure.message}`);
  return new BackupError('streamNotFound', `There is no backup of stream ${stream} in ${catalog.input.context}.`);
}
