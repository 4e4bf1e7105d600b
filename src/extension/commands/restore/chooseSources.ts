import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import {
  BackupError,
  describeUnsavedStreams,
  openBackup,
  selectDefaultRestorePoints,
  type BackupSource,
  type RestoreStep,
  type RunStep,
  type SourceStream,
} from '../../../engine';
import { formatBytes, isStreamSelected } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import { countOf, joinNames, joinWithAnd, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { withWaitingIndicator } from '../../ui/progress';
import { pickMany } from '../../ui/questions/ask';
import { chooseBackup, recommendSets } from '../backup/chooseBackup';
import type { Selection } from '../options/selection';
import { readSourceDisplayName } from '../options/sourceNames';
import type { RestoreSource } from './restoreSource';

/** Prompt texts for choosing a backup and its streams, keyed by operation: restore, extract or export. */
const promptTextsByPurpose = {
  restore: {
    whichBackup: (streams: string) => t('Restore {0} from which backup?', streams),
  },
  extract: {
    whichBackup: (streams: string) => t('Extract {0} from which backup?', streams),
    whichStreams: (backup: string) => t('Extract from {0}', backup),
  },
  export: {
    whichBackup: (streams: string) => t('Export {0} from which backup?', streams),
    whichStreams: (backup: string) => t('Export from {0}', backup),
  },
};

type SourcePurpose = keyof typeof promptTextsByPurpose;

/**
 * Returns the streams to restore and their backups, from the selection or by prompting. Returns undefined if the user
 * cancels.
 *
 * @throws BackupError `invalidOption` if a stream is selected in several backups; `fileAccess` if a backup no longer
 * exists; `notABackup` if a backup contains only configuration; `streamNotFound` if it lacks streams that were selected
 * in a context.
 */
export async function chooseRestoreSources(
  { sources: selectedSources, contexts, step }: Selection,
  sets: BackupSets,
  purpose: SourcePurpose = 'restore',
): Promise<RestoreSource[] | undefined> {
  const sources = [...new Map(selectedSources.map(withStreamFolder).map((each) => [each.source, each])).values()];
  const [first, ...others] = sources;
  const [targetContext] = contexts;
  const advice = step?.kind === 'restore' ? step : undefined;
  if (first === undefined && targetContext !== undefined && (advice?.before ?? advice?.exclude) !== undefined)
    return await findAdvisedSources(sets, targetContext.context, { ...advice });
  const question = promptTextsByPurpose[purpose].whichBackup(
    targetContext?.streams ? joinWithAnd(targetContext.streams) : t('streams'),
  );
  const pickBackup = async () => {
    const recommendation = await withWaitingIndicator(
      t('Reading the backups'),
      recommendSets(sets, targetContext?.context, targetContext?.streams, purpose === 'restore'),
    );
    return await chooseBackup(sets, question, 'data', {
      context: targetContext?.context,
      streams: targetContext?.streams,
      recommendation,
    });
  };
  const source = first?.source ?? (await pickBackup());
  if (source === undefined) return undefined;
  if (others.length > 0) return await readSeveralSources(sources);
  const backup = openBackup(source);
  const name = await readSourceDisplayName(backup);
  const contents = await backup.inspect().finally(() => backup.release());
  const { streams, problem } = contents;
  if (streams.length === 0) {
    const text = t('There are no messages in {0}. Restore its configuration, or choose another backup.', name);
    throw problem ?? new BackupError('notABackup', text);
  }
  const selected = first === undefined ? targetContext?.streams : first.streams?.map((stream) => stream.name);
  if (first === undefined) assertContainsStreams(selected ?? [], streams, name);
  const chosen = selected ?? (await chooseStreams(name, streams, purpose));
  if (chosen === undefined) return undefined;
  const exclusion = { exclude: advice?.exclude };
  const isWholeBackup = selected === undefined && chosen.length >= streams.length;
  const gaps = isWholeBackup ? describeUnsavedStreams(contents, exclusion) : [];
  return [{ source, backup, name, streams: chosen.filter((each) => isStreamSelected(each, exclusion)), gaps }];
}

/** Returns the distinct gaps of several sources. */
export function listGaps(sources: readonly RestoreSource[]): string[] {
  return [...new Set(sources.flatMap(({ gaps = [] }) => gaps))];
}

/** Returns the backups and streams of the steps that continue an interrupted restore. */
export async function readStepSources(steps: readonly RunStep[]): Promise<RestoreSource[]> {
  const groups = Map.groupBy(steps, (step) => (step.kind === 'restore' && step.source) || '');
  return await Promise.all(
    [...groups].map(([source, group]) =>
      readSelectedSource({ source, streams: group.flatMap(({ streams }) => streams).map((name) => ({ name })) }),
    ),
  );
}

/** Replaces a file of a NATS CLI backup, which the user can select in the Explorer, with its folder. */
function withStreamFolder(selected: Selection['sources'][number]): Selection['sources'][number] {
  const folder = dirname(selected.source);
  const isStreamFile = /^(backup\.json|stream\.(tar|arc)\.s2)$/.test(basename(selected.source));
  return isStreamFile && existsSync(join(folder, 'backup.json')) ? { source: folder } : selected;
}

/** Returns the restore points that the tool's command for the same step would use. */
async function findAdvisedSources(
  sets: BackupSets,
  context: string,
  { streams, exclude, before }: Partial<RestoreStep>,
): Promise<RestoreSource[]> {
  const backups = await withWaitingIndicator(t('Reading the backups'), sets.readForRestore(context));
  const request = { streams, exclude, before: before === undefined ? undefined : Date.parse(before) };
  const { points, unavailable, gaps } = await selectDefaultRestorePoints(backups, request);
  const [error] = unavailable.values();
  if (error !== undefined || points.size === 0)
    throw error ?? new BackupError('notABackup', t('No backup of {0} has the selected streams.', context));
  const groups = [...Map.groupBy(points, ([, { directory }]) => directory)];
  const sources = await Promise.all(
    groups.map(([source, group]) => readSelectedSource({ source, streams: group.map(([name]) => ({ name })) })),
  );
  return sources.map((source) => ({ ...source, gaps: [...(backups.doubts ?? []), ...gaps] }));
}

/** Throws if the backup lacks a requested stream, so that a different stream is never restored in its place. */
function assertContainsStreams(requested: readonly string[], streams: readonly SourceStream[], backup: string): void {
  const backupContents = new Set(streams.map(({ name }) => name));
  const missing = requested.filter((name) => !backupContents.has(name));
  if (missing.length === 0) return;
  const text = t('There is no data for {0} in {1}. Choose another backup.', joinNames(missing), backup);
  throw new BackupError('streamNotFound', text);
}

/**
 * Returns the selected streams of one backup, or all of its streams. Does not prompt, because several backups are
 * selected.
 */
async function readSelectedSource({
  source,
  streams,
}: Selection['sources'][number]): Promise<RestoreSource & { contents: BackupSource }> {
  const backup = openBackup(source);
  const contents = await backup.inspect().finally(() => backup.release());
  const names = new Set((streams ?? contents.streams).map(({ name }) => name));
  return { source, backup, name: await readSourceDisplayName(backup), streams: [...names], contents };
}

/** Reads a selection of several backups. A stream that one of them lacks is no gap if another one has it. */
async function readSeveralSources(selected: Selection['sources']): Promise<RestoreSource[]> {
  const sources = await Promise.all(selected.map(readSelectedSource));
  assertNoDuplicates(sources);
  const exclude = sources.flatMap(({ streams }) => streams);
  return sources.map(({ contents, ...source }, index) => ({
    ...source,
    gaps: selected[index]?.streams === undefined ? describeUnsavedStreams(contents, { exclude }) : [],
  }));
}

/** Throws if a stream is selected in more than one backup, because the choice is ambiguous. */
function assertNoDuplicates(chosen: readonly RestoreSource[]): void {
  const backupByStream = new Map<string, string>();
  for (const { name, streams } of chosen) {
    for (const stream of streams) {
      const otherBackup = backupByStream.get(stream);
      if (otherBackup !== undefined) {
        const text = t('{0} is selected in both {1} and {2}. Select it in only one backup.', stream, otherBackup, name);
        throw new BackupError('invalidOption', text);
      }
      backupByStream.set(stream, name);
    }
  }
}

/** Returns the streams of the source. If there are several, the user can deselect some. */
async function chooseStreams(
  from: string,
  streams: readonly SourceStream[],
  purpose: SourcePurpose,
): Promise<string[] | undefined> {
  const names = streams.map((stream) => stream.name);
  // The review screen of a restore lets the user skip streams.
  if (names.length <= 1 || purpose === 'restore') return names;
  const choices = streams.map((stream) => ({
    label: stream.name,
    description: stream.problem?.message ?? describeContents(stream),
    value: stream.name,
  }));
  const intactStreams = streams.filter(({ problem }) => problem === undefined).map(({ name }) => name);
  const picked = await pickMany(
    promptTextsByPurpose[purpose].whichStreams(from),
    t('Which streams?'),
    choices,
    intactStreams,
  );
  return picked && [...new Set(picked)];
}

/**
 * Describes a stream's message count and size from the manifest. Without a manifest, falls back to the archive size,
 * which is a poor measure of the stream's size.
 */
function describeContents({ manifestEntry, archiveBytes }: SourceStream): string {
  if (manifestEntry === undefined) return t('{0} archive', formatBytes(archiveBytes));
  return joinWithDots(countOf(manifestEntry.messages, 'message'), formatBytes(manifestEntry.bytes));
}
