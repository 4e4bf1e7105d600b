import { contextFolderIn } from '../../backupSet/layout/names';
import type { Manifest } from '../../backupSet/manifest/manifest';
import { hashManifest } from '../../backupSet/manifest/manifestFile';
import { suggestAsOf } from '../../backupSet/read/listContextSets';
import { backupSetFolderOf, type SourceStream } from '../../backupSet/read/source';
import { CatalogReader } from '../../catalog/catalogReader';
import { readDefaultRestorePoints, type ReadBackups } from '../../catalog/queries/selectDefaultRestorePoints';
import { hasNoSoundSet, readLocation } from '../../catalog/readLocation';
import { BackupError, toPlainError } from '../../errors';
import type { StreamDrillResult } from '../../results/drillResults';
import { describeUnmatchedPatterns, isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import type { OperationContext } from '../run/operationContext';
import { reportUnmatchedSelection } from '../run/reportUnmatchedSelection';
import { openBackup, type OpenedBackup } from '../source/openBackup';
import { createStreamResult, type DrillRequest } from './drillRun';

/** The selected streams of one backup. */
export interface SelectedBackup {
  source: string;
  opened: OpenedBackup;
  /** The set that is or contains the source. Undefined for other backups, and for a set in a tar file. */
  setFolder: string | undefined;
  manifest: Manifest | undefined;
  /** SHA-256 of the manifest's file, in lowercase hex. */
  manifestSha256?: string | undefined;
  streams: SourceStream[];
}

export interface BackupSelection {
  backups: SelectedBackup[];
  /** Results of the selected streams that have no backup to restore. */
  unavailable: StreamDrillResult[];
  /** Names of all streams in the source, including those that are not selected. */
  known: string[];
  gaps: string[];
  notes: string[];
}

/**
 * Finds the backups of the selected streams.
 *
 * @throws BackupError `notABackup` or `streamNotFound` if there is nothing to drill; `invalidOption` if the default is
 * ambiguous because of an open reset; an error of the storage.
 */
export async function selectBackups(
  source: OpenedBackup | Exclude<DrillRequest['source'], string>,
  request: StreamSelection,
  { signal, emit }: Pick<OperationContext, 'signal' | 'emit'>,
): Promise<BackupSelection> {
  const selection = await ('path' in source
    ? selectFromSource(source, request, signal)
    : selectLatest(source, request, signal));
  const { backups, unavailable, known, gaps, notes } = selection;
  reportUnmatchedSelection({ exclude: request.exclude }, known, emit);
  const streams = backups.flatMap((backup) => backup.streams);
  if (streams.length === 0 && unavailable.every(({ outcome }) => outcome === 'skipped')) {
    const place = 'path' in source ? source.path : contextFolderIn(source.location, source.context);
    const reasons = [...unavailable.map(({ error }) => error?.message), ...gaps, ...notes];
    const text = [`There is nothing to drill: ${place} has no messages of the selected streams.`, ...reasons].join(' ');
    throw new BackupError(unavailable[0]?.error?.code ?? 'notABackup', text);
  }
  const incomplete = streams.flatMap(({ name, manifestEntry }) =>
    manifestEntry?.error === undefined ? [] : `The backup of ${name} is incomplete. ${manifestEntry.error.message}`,
  );
  const names = [...streams, ...unavailable].map(({ name }) => name);
  return { ...selection, gaps: [...gaps, ...incomplete, ...describeUnmatchedPatterns(request, names)] };
}

async function selectLatest(
  { location, context, before }: Exclude<DrillRequest['source'], string>,
  selection: StreamSelection,
  signal: AbortSignal,
): Promise<BackupSelection> {
  const reader = new CatalogReader();
  const read: ReadBackups = (options) => readLocation(location, context, options, reader);
  const found = await readDefaultRestorePoints(read, { ...selection, before }, signal);
  const advice = hasNoSoundSet(found) ? suggestAsOf(location).trim() : '';
  if (advice !== '') found.notes.push(advice);
  const backups: SelectedBackup[] = [];
  const unavailable = [...found.unavailable].map(([name, error]) => createUnavailableResult(name, error));
  for (const [directory, points] of Map.groupBy([...found.points], ([, point]) => point.directory)) {
    const streams = points.map(([name]) => name);
    const part = await selectFromSource(openBackup(directory, reader.manifests), { streams }, signal, streams);
    backups.push(...part.backups);
    unavailable.push(...part.unavailable);
  }
  const known = [...found.catalog.histories.keys(), ...found.catalog.listFailedStreams()];
  // A drill tests the backups that it selects. `status` reports those that it passes over.
  return { backups, unavailable, known, gaps: found.gaps, notes: [...found.notes, ...found.omissions] };
}

async function selectFromSource(
  opened: OpenedBackup,
  selection: StreamSelection,
  signal: AbortSignal,
  names?: readonly string[],
): Promise<BackupSelection> {
  const source = opened.path;
  const inspected = await opened.inspect(names, signal);
  const { kind, manifest, packedFile, problem, configurationOnly = [] } = inspected;
  const isListed = names && new Set(names);
  const isSelected = (name: string) => isListed?.has(name) ?? isStreamSelected(name, selection);
  const streams = inspected.streams.filter(({ name }) => isSelected(name));
  if (streams.length === 0 && problem !== undefined) throw problem;
  const saved = new Set(streams.map(({ name }) => name));
  const entries = new Map((kind === 'set' ? manifest?.streams : [])?.map((entry) => [entry.name, entry]));
  const existing = [...entries.values()].filter(({ error }) => error?.code !== 'streamNotFound');
  const named = selection.streams?.filter((name) => !name.includes('*')) ?? [];
  const unavailable = [...new Set([...existing.map(({ name }) => name), ...configurationOnly, ...named])]
    .filter((name) => isSelected(name) && !saved.has(name))
    .map((name) => {
      const text = `${source} has no messages of stream ${name}. ${entries.get(name)?.error?.message ?? ''}`;
      return createUnavailableResult(name, new BackupError('streamNotFound', text.trim()));
    });
  const folder = manifest === undefined ? undefined : backupSetFolderOf(inspected);
  const setFolder = packedFile === undefined ? folder : undefined;
  const manifestSha256 = folder && (await hashManifest(folder));
  return {
    backups: streams.length === 0 ? [] : [{ source, opened, setFolder, manifest, manifestSha256, streams }],
    unavailable,
    known: [...inspected.streams.map(({ name }) => name), ...entries.keys(), ...configurationOnly],
    gaps: problem === undefined ? [] : [`The set could not be checked against its manifest. ${problem.message}`],
    notes: [],
  };
}

function createUnavailableResult(name: string, error: BackupError): StreamDrillResult {
  const outcome = error.code === 'archiveDamaged' ? 'failed' : 'skipped';
  return { ...createStreamResult(name), outcome, error: toPlainError(error) };
}
