import type { ManifestCache } from '../../backupSet/manifest/manifestCache';
import { suggestAsOf } from '../../backupSet/read/listContextSets';
import { readDefaultRestorePoints, type ReadBackups } from '../../catalog/queries/selectDefaultRestorePoints';
import { hasNoSoundSet } from '../../catalog/readLocation';
import { BackupError } from '../../errors';
import type { NextStep } from '../../nextStep';
import {
  hasPatternsOrExclusions,
  isStreamPattern,
  isStreamSelected,
  selectStreams,
  type StreamSelection,
} from '../../util/streamSelection';
import { withFinalPeriod } from '../../util/text/format';
import { optionName } from '../../util/userTerms';
import { planRepair } from '../repairPlan/planRepair';
import type { OperationContext } from '../run/operationContext';
import { reportUnmatchedSelection } from '../run/reportUnmatchedSelection';
import { describeUnsavedStreams, listUnsavedStreams } from '../source/describeUnsavedStreams';
import type { OpenedBackup } from '../source/openBackup';
import { planRestore } from './plan/planRestore';
import { planRestoreFromSources } from './plan/planRestoreFromSources';
import { createRejectedStream, type RestorePlan, type RestoreRequest } from './plan/restorePlan';

/** The streams to restore, and the backups that they can come from. */
interface RestoreSelection extends StreamSelection {
  /** The backup that the user named. Default: each stream's restore point in `location`. */
  source?: OpenedBackup | undefined;
  /** Time before which the restore points must have been taken, in milliseconds since 1970. Default: any time. */
  before?: number | undefined;
  /** Absolute path or address of the location that `readBackups` reads. */
  location: string;
  readBackups: ReadBackups;
  /** The cache in which `readBackups` leaves the manifests. */
  manifests: ManifestCache;
}

type TargetRequest = Omit<RestoreRequest, 'source' | 'streams'>;

/** A restore plan, with sentences about how its backups were chosen. */
export interface AnnotatedPlan {
  plan: RestorePlan;
  notes: string[];
  /** Sentences about selected data that the plan may omit. They make the restore incomplete. */
  gaps: string[];
  /** The restores of the backups that the plan passes over. */
  steps?: NextStep[];
}

/**
 * Plans the restore of the selected streams from the source or, without one, from their latest restore points.
 *
 * @throws BackupError if there is nothing to restore, or the plan cannot be created.
 */
export async function planSelectedStreams(
  selection: RestoreSelection,
  request: TargetRequest,
  ctx: OperationContext,
): Promise<AnnotatedPlan> {
  const { source, location, readBackups, manifests } = selection;
  if (source !== undefined) return await planFromSource(selection, source, request, ctx);
  const backups = await readDefaultRestorePoints(readBackups, selection, ctx.signal);
  const { catalog, points, notes, omissions, alternatives, gaps, unavailable } = backups;
  const known = [...catalog.histories.keys(), ...catalog.listFailedStreams()];
  reportUnmatchedSelection({ exclude: selection.exclude }, known, ctx.emit);
  if (points.size === 0) {
    const errors = [...unavailable.values()];
    const reasons =
      [...errors.map(({ message }) => message), ...gaps, ...notes].map(withFinalPeriod).join(' ') ||
      'No stream matches the selected names and patterns.';
    const advice = hasNoSoundSet(backups) ? suggestAsOf(location) : '';
    throw new BackupError(errors[0]?.code ?? 'streamNotFound', `There is nothing to restore. ${reasons}${advice}`);
  }
  const singleOption = (['renameTo', 'fromMirror'] as const).find((option) => request[option] !== undefined);
  if (singleOption !== undefined && points.size > 1) {
    const text = `${optionName(singleOption)} needs exactly one stream. Select it with ${optionName('streams')}.`;
    throw new BackupError('invalidOption', text);
  }
  const sources = [...points].map(([name, point]) => ({ name, source: point.directory, existing: request.existing }));
  const plan = await planRestoreFromSources({ ...request, sources, manifests }, ctx);
  const rejected = [...unavailable].map(([stream, error]) => createRejectedStream(stream, error));
  return {
    plan: { ...plan, streams: [...plan.streams, ...rejected] },
    notes,
    steps: alternatives,
    gaps: [
      ...omissions,
      ...gaps,
      ...describePatternsWithoutBackup(selection, [...catalog.histories.keys(), ...unavailable.keys()]),
    ],
  };
}

async function planFromSource(
  selection: RestoreSelection,
  source: OpenedBackup,
  request: TargetRequest,
  ctx: OperationContext,
): Promise<AnnotatedPlan> {
  const contents = await source.inspect(undefined, ctx.signal);
  const available = new Set(contents.streams.map(({ name }) => name));
  const known = [...available, ...listUnsavedStreams(contents).map(({ name }) => name)];
  reportUnmatchedSelection({ exclude: selection.exclude }, known, ctx.emit);
  const streams = hasPatternsOrExclusions(selection) ? selectStreams(available, selection) : selection.streams;
  if (streams?.length === 0) {
    throw new BackupError(
      'streamNotFound',
      `No stream with messages in ${source.path} matches the selected names and patterns.`,
    );
  }
  const plan = await planRestore({ ...request, source, ...(streams && { streams: [...streams] }) }, ctx);
  return {
    plan,
    notes: [],
    steps: await suggestOtherSets(selection, streams?.filter((name) => !available.has(name)) ?? [], ctx.signal),
    gaps: [...describeUnsavedStreams(contents, selection), ...describePatternsWithoutBackup(selection, known)],
  };
}

/** Returns a restore for each of the streams that the source lacks, but that the location has. */
async function suggestOtherSets(
  { readBackups }: RestoreSelection,
  streams: string[],
  signal: AbortSignal,
): Promise<NextStep[]> {
  if (streams.length === 0) return [];
  // A restore from a source needs no location, so there may be none.
  const backups = await readBackups({ signal }).catch(() => undefined);
  const repairs = backups === undefined ? [] : await planRepair(backups.catalog, undefined, { streams });
  return repairs.flatMap(({ name, backup }) =>
    backup === undefined ? [] : { kind: 'restore', source: backup.directory, streams: [name], isAlternative: true },
  );
}

function describePatternsWithoutBackup({ streams = [] }: StreamSelection, names: readonly string[]): string[] {
  return streams
    .filter(
      (pattern) => isStreamPattern(pattern) && !names.some((name) => isStreamSelected(name, { streams: [pattern] })),
    )
    .map((pattern) => `No backup has a stream that matches ${pattern}.`);
}
