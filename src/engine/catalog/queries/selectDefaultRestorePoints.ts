import { BackupError } from '../../errors';
import { createRepairStep, type NextStep } from '../../nextStep';
import type { StreamMismatch, VerifiedBackup } from '../../results/recoveryResults';
import {
  hasPatternsOrExclusions,
  isStreamSelected,
  selectStreams,
  type StreamSelection,
} from '../../util/streamSelection';
import type { Catalog } from '../catalog';
import type { CatalogOptions } from '../catalogReader';
import { describeLossesWithoutBackup } from './describeQuietLosses';
import {
  describeCandidates,
  describeIgnoredSets,
  describeUnselected,
  explainChoice,
  explainExclusion,
  mismatchError,
  noRestorePointError,
  offerSalvage,
  toMergeStep,
  type Explanation,
} from './explainRestorePoints';
import { findMismatches } from './findMismatches';
import { listRegularPoints, selectReset, type StreamHistory } from '../judgement/streamHistory';
import type { ContextBackups } from '../readLocation';
import { toVerifiedBackup, selectLatestPoint, type DataRestorePoint } from '../restorePoint';

interface DefaultRestoreRequest extends StreamSelection {
  /** Time before which the restore points must have been taken, in milliseconds since 1970. Default: any time. */
  before?: number | undefined;
}

/** The restore points of a restore for which the user named no backup. */
interface DefaultRestorePoints extends Explanation {
  /** The restore point of each stream, by stream name. */
  points: Map<string, VerifiedBackup>;
  /** Sentences about ignored sets that may hold the only or the latest backup of a selected stream. */
  gaps: string[];
  /** The selected streams that have no restore point to use, each with the reason. */
  unavailable: Map<string, BackupError>;
}

/**
 * Selects a restore point for each selected stream, and lists everything that this choice leaves out. A deleted stream
 * is included only if it is named, and a safety backup or a salvaged set never is.
 *
 * @throws BackupError `invalidOption` if a stream has messages in restore points on both sides of an open reset.
 */
export async function selectDefaultRestorePoints(
  location: Pick<ContextBackups, 'catalog' | 'unreadableSets'>,
  request: DefaultRestoreRequest,
): Promise<DefaultRestorePoints> {
  const { catalog } = location;
  const known = [...new Set([...catalog.histories.keys(), ...catalog.listFailedStreams()])].sort();
  const selected = selectStreams(known, request).sort();
  const mismatches = await findMismatches(catalog);
  if (request.before === undefined) assertUnambiguous(catalog, selected, request, mismatches);
  const result: DefaultRestorePoints = {
    points: new Map(),
    notes: [],
    omissions: [],
    alternatives: [],
    gaps: [],
    unavailable: new Map(),
  };
  for (const stream of selected) {
    const history = catalog.histories.get(stream);
    const point = history && selectPoint(catalog, history, request.before);
    const isNamed = request.streams?.includes(stream) === true;
    const exclusion = history && explainExclusion(catalog, stream, history, point, request.before);
    if (exclusion !== undefined && !isNamed) {
      result.notes.push(exclusion);
    } else if (history === undefined || point === undefined) {
      result.unavailable.set(stream, noRestorePointError(catalog, stream, request.before));
    } else {
      result.points.set(stream, toVerifiedBackup(point));
      const before = request.before ?? Infinity;
      explainChoice({ catalog, history, point, before, mismatch: mismatches.get(stream) }, result);
    }
    if (history !== undefined && (point === undefined || result.points.has(stream)))
      offerSalvage(history, point, request.before, result);
  }
  for (const { text } of describeLossesWithoutBackup(catalog, (stream) => isStreamSelected(stream, request)))
    result.notes.push(text);
  const unselected = known.filter((stream) => !isStreamSelected(stream, request));
  // A user who has named the streams needs the other names only to correct a mistyped one.
  const mayMissStreams = hasPatternsOrExclusions(request) || result.unavailable.size > 0;
  if (unselected.length > 0 && mayMissStreams) result.notes.push(describeUnselected(unselected));
  return { ...result, gaps: describeIgnoredSets(location, request, result.points) };
}

/** Reads the backups of one context, as `readLocation` does. */
export type ReadBackups = (options: CatalogOptions) => Promise<ContextBackups>;

/** Reads the backups, and returns them with the result of {@link selectDefaultRestorePoints}. */
export async function readDefaultRestorePoints(
  readBackups: ReadBackups,
  request: DefaultRestoreRequest,
  signal: AbortSignal,
): Promise<DefaultRestorePoints & ContextBackups> {
  const { before } = request;
  // The sets from before a time are not the ones that the catalog checks by default.
  const selectsChecked = (catalog: Catalog) =>
    before === undefined
      ? []
      : [...catalog.histories.values()].flatMap((history) => selectPoint(catalog, history, before)?.set ?? []);
  const backups = await readBackups({ signal, selectsChecked });
  return { ...backups, ...(await selectDefaultRestorePoints(backups, request)) };
}

/** Returns a stream's default restore point, or its last good one before a time in milliseconds since 1970. */
export function selectPoint(catalog: Catalog, history: StreamHistory, before = Infinity): DataRestorePoint | undefined {
  if (before === Infinity) return selectReset(history)?.before ?? history.latest;
  const earlier = listRegularPoints(history).filter((point) => point.time < before && catalog.isGood(point));
  return selectLatestPoint(earlier.filter(({ isComplete }) => isComplete));
}

function assertUnambiguous(
  catalog: Catalog,
  streams: readonly string[],
  selection: StreamSelection,
  mismatches: ReadonlyMap<string, StreamMismatch>,
): void {
  const choices = new Map<string, string>();
  const merges: NextStep[] = [];
  for (const stream of streams) {
    const history = catalog.histories.get(stream);
    const reset = history && selectReset(history);
    if (history?.latest === undefined || history.latest.sample.messages === 0 || reset === undefined) continue;
    const mismatch = mismatches.get(stream);
    if (mismatch !== undefined) throw mismatchError(mismatch, history.latest, reset);
    choices.set(stream, describeCandidates(history.latest, reset, history.resets));
    if (reset.before !== undefined) merges.push(toMergeStep(reset.before));
  }
  if (choices.size === 0) return;
  const advice =
    'Repair the stream, specify the backup to restore as the source, exclude the stream, or accept the loss.';
  const goal = 'restore only the other streams';
  const others: NextStep = { kind: 'restore', exclude: [...choices.keys()], isAlternative: true, goal };
  throw new BackupError('invalidOption', [...choices.values(), advice].join(' '), {
    option: 'source',
    steps: [
      createRepairStep(selection),
      ...(streams.length === 1 ? merges : []),
      ...(choices.size < streams.length ? [others] : []),
    ],
  });
}
