import type { Catalog, NextStep, OpenedBackup } from '../../engine';
import {
  BackupError,
  CatalogReader,
  createRejectedStream,
  hasNoSoundSet,
  planRepair,
  planRestore,
  planRestoreFromSources,
  readLocation,
  reportUnmatchedSelection,
  selectDefaultRestorePoints,
  selectSetsBefore,
  suggestAsOf,
  type OperationContext,
} from '../../engine';
import {
  hasPatternsOrExclusions,
  isStreamPattern,
  isStreamSelected,
  selectStreams,
  withFinalPeriod,
} from '../../engine/helpers';
import { readTime } from '../applyAsOf';
import { createKnownBackups } from '../locations';
import type { Invocation } from '../readArguments';
import { describeBackupNames, resolveBackupName } from '../resolveConnection';
import { usageError } from '../usageError';
import type { AnnotatedPlan, TargetRequest } from './runRestorePlan';

/**
 * Plans the restore of the selected streams from the source or, without one, from their latest restore points.
 *
 * @throws BackupError if there is nothing to restore, or the plan cannot be created.
 */
export async function planSelectedStreams(
  invocation: Invocation,
  source: OpenedBackup | undefined,
  request: TargetRequest,
  ctx: OperationContext,
): Promise<AnnotatedPlan> {
  const { directory } = invocation;
  const before = readBeforeTime(invocation);
  if (source !== undefined) return await planFromSource(invocation, source, request, ctx);
  const reader = new CatalogReader();
  // The sets that `--before` selects are not the ones that the catalog checks by default.
  const selectsChecked = (catalog: Catalog) => (before === undefined ? [] : selectSetsBefore(catalog, before));
  const backups = await readBackups(invocation, { signal: ctx.signal, selectsChecked }, reader);
  const { points, notes, omissions, alternatives, gaps, unavailable } = selectDefaultRestorePoints(backups, {
    streams: invocation.streams,
    exclude: invocation.exclude,
    before,
  });
  const known = [...backups.catalog.histories.keys(), ...backups.catalog.listFailedStreams()];
  reportUnmatchedSelection({ exclude: invocation.exclude }, known, ctx.emit);
  if (points.size === 0) {
    const errors = [...unavailable.values()];
    const reasons =
      [...errors.map(({ message }) => message), ...gaps, ...notes].map(withFinalPeriod).join(' ') ||
      'No stream matches the selected names and patterns.';
    const advice = hasNoSoundSet(backups) ? suggestAsOf(directory) : '';
    throw new BackupError(errors[0]?.code ?? 'streamNotFound', `There is nothing to restore. ${reasons}${advice}`);
  }
  if (request.renameTo !== undefined && points.size > 1)
    throw usageError('--rename-to needs exactly one stream. Select it with --stream.');
  const sources = [...points].map(([name, point]) => ({ name, source: point.directory, existing: request.existing }));
  const plan = await planRestoreFromSources({ ...request, sources, manifests: reader.manifests }, ctx);
  const rejected = [...unavailable].map(([stream, error]) => createRejectedStream(stream, error));
  return {
    plan: { ...plan, streams: [...plan.streams, ...rejected] },
    notes,
    steps: alternatives,
    gaps: [
      ...omissions,
      ...gaps,
      ...describeUnmatchedPatterns(invocation, [...backups.catalog.histories.keys(), ...unavailable.keys()]),
    ],
  };
}

/**
 * Reads the backups that `--directory` and `--name` select.
 *
 * @throws BackupError `notABackup` if there are none.
 */
export async function readBackups(
  invocation: Invocation,
  options: Parameters<typeof readLocation>[2],
  reader: CatalogReader,
): ReturnType<typeof readLocation> {
  const { directory } = invocation;
  const name = await resolveBackupName(invocation);
  const backups = await readLocation(directory, name, options, reader);
  if (backups.catalog.input.sets.length + backups.unreadableSets.length > 0) return backups;
  const advice = 'Specify the location with --directory, and the name of the backups with --name.';
  throw new BackupError(
    'notABackup',
    `${directory} has no backups of ${name}. ${advice}${await describeBackupNames(directory, name)}${suggestAsOf(directory)}`,
  );
}

/** Returns the value of `--before` in milliseconds since 1970. */
export function readBeforeTime({ flags: { before }, source }: Invocation): number | undefined {
  if (before === undefined) return undefined;
  if (source !== undefined) throw usageError('--before selects the backups, so it cannot be combined with a source.');
  return readTime('before', before);
}

async function planFromSource(
  invocation: Invocation,
  source: OpenedBackup,
  request: TargetRequest,
  ctx: OperationContext,
): Promise<AnnotatedPlan> {
  const { kind, streams: saved, manifest } = await source.inspect(undefined, ctx.signal);
  const available = new Set(saved.map(({ name }) => name));
  // A set also lists the streams whose backup failed or has no messages.
  const unsaved =
    kind === 'set'
      ? (manifest?.streams ?? []).filter(({ name, error }) => !available.has(name) && error?.code !== 'streamNotFound')
      : [];
  const known = [...available, ...unsaved.map(({ name }) => name)];
  reportUnmatchedSelection({ exclude: invocation.exclude }, known, ctx.emit);
  const streams = hasPatternsOrExclusions(invocation) ? selectStreams(available, invocation) : invocation.streams;
  if (streams?.length === 0) {
    throw new BackupError(
      'streamNotFound',
      `No stream with messages in ${source.path} matches the selected names and patterns.`,
    );
  }
  const plan = await planRestore({ ...request, source, ...(streams && { streams }) }, ctx);
  const gaps = unsaved
    .filter(({ name }) => isStreamSelected(name, invocation) && streams?.includes(name) !== true)
    .map(
      ({ name, error }) =>
        `Stream ${name} is not restored, because the set has no messages of it. ${error?.message ?? 'Use apply to create it.'}`,
    );
  return {
    plan,
    notes: [],
    steps: await suggestOtherSets(invocation, streams?.filter((name) => !available.has(name)) ?? [], ctx.signal),
    gaps: [...gaps, ...describeUnmatchedPatterns(invocation, known)],
  };
}

/** Returns a restore for each of the streams that the source lacks, but that the location has. */
async function suggestOtherSets(invocation: Invocation, streams: string[], signal: AbortSignal): Promise<NextStep[]> {
  if (streams.length === 0) return [];
  // A restore from a source needs no location, so there may be none.
  const catalog = await createKnownBackups(invocation)
    .readCatalog(signal)
    .catch(() => undefined);
  const repairs = catalog === undefined ? [] : await planRepair(catalog, undefined, { streams });
  return repairs.flatMap(({ name, backup }) =>
    backup === undefined ? [] : { kind: 'restore', source: backup.directory, streams: [name], isAlternative: true },
  );
}

function describeUnmatchedPatterns({ streams = [] }: Invocation, names: readonly string[]): string[] {
  return streams
    .filter(
      (pattern) => isStreamPattern(pattern) && !names.some((name) => isStreamSelected(name, { streams: [pattern] })),
    )
    .map((pattern) => `No backup has a stream that matches ${pattern}.`);
}
