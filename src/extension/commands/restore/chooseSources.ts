import { BackupError, formatBytes, inspectSource, onNoDisk, type SourceStream } from '../../../engine';
import type { BackupSets } from '../../services/backups/backupSets';
import { pickMany } from '../../ui/questions/ask';
import { countOf, joinNames, joinWithAnd, phrase } from '../../ui/format';
import { t } from '../../ui/l10n';
import { chooseBackup } from '../backup/chooseBackup';
import type { Selection } from '../options/selection';
import { nameOfSource } from '../options/sourceNames';
import { withWaiting } from '../../ui/progress';
import { chooseAroundResets, recommendSets } from './chooseRestorePoint';
import type { RestoreSource } from './restoreSource';

/** The questions, by what the streams are chosen for. */
const questions = {
  restore: {
    whichBackup: (streams: string) => t('Restore {0} from which backup?', streams),
    whichStreams: (backup: string) => t('Restore from {0}', backup),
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

type Purpose = keyof typeof questions;

/**
 * What is to be restored, and from where: as it is selected, else as a person answers. Undefined where they gave up.
 *
 * @throws BackupError `invalidOption` where a stream is selected in several backups; `fileAccess` where one is gone;
 *   `notABackup` where it has configuration only; `streamNotFound` where it has not the streams of a context that are selected
 */
export async function chooseRestoreSources(
  selection: Selection,
  sets: BackupSets,
  purpose: Purpose = 'restore',
): Promise<RestoreSource[] | undefined> {
  const chosen = await chooseSources(selection, sets, purpose);
  const [into] = selection.contexts;
  // Only Recovery and the runbook select a context together with a backup.
  const isProposed = selection.sources.length > 0 && into !== undefined;
  return chosen !== undefined && isProposed ? await chooseAroundResets(sets, into.context, chosen) : chosen;
}

async function chooseSources(
  { sources, contexts }: Selection,
  sets: BackupSets,
  purpose: Purpose,
): Promise<RestoreSource[] | undefined> {
  const [first, ...others] = sources;
  const [into] = contexts;
  const question = questions[purpose].whichBackup(into?.streams ? joinWithAnd(into.streams) : t('streams'));
  const pick = async () => {
    const recommendation = await withWaiting(
      t('Reading the backups'),
      recommendSets(sets, into?.context, into?.streams),
    );
    return await chooseBackup(sets, question, 'data', { context: into?.context, recommendation });
  };
  const source = first?.source ?? (await pick());
  if (source === undefined) return undefined;
  if (others.length > 0) return withoutDoubles(await Promise.all(sources.map(readSelected)));
  const name = await nameOfSource(source);
  const { streams, problem } = await inspectSource(source);
  if (streams.length === 0) {
    const text = t('There are no messages in {0}: restore its configuration, or choose another backup.', name);
    throw problem ?? new BackupError('notABackup', text);
  }
  const selected = first === undefined ? into?.streams : first.streams?.map((stream) => stream.name);
  if (first === undefined) assertHeld(selected ?? [], streams, name);
  const chosen = selected ?? (await chooseStreams(name, streams, purpose));
  return chosen && [{ source, name, streams: chosen }];
}

/**
 * The same for files that a stopped server reads. What a manifest tells is said before a folder is asked for.
 *
 * @throws BackupError also `notSupported`, where none of the streams can be had as such files
 */
export async function chooseExtractSources(
  selection: Selection,
  sets: BackupSets,
  purpose: Purpose,
): Promise<RestoreSource[] | undefined> {
  const chosen = await chooseRestoreSources(selection, sets, purpose);
  if (chosen === undefined) return undefined;
  const wanted = await Promise.all(
    chosen.map(async ({ source, streams }) =>
      (await inspectSource(source)).streams.filter(({ name }) => streams.includes(name)),
    ),
  );
  const [first, ...others] = wanted.flat();
  if (first === undefined || [first, ...others].some(({ manifestEntry }) => manifestEntry?.format !== 'v2'))
    return chosen;
  throw new BackupError('notSupported', t('Stream {0}: {1}', first.name, onNoDisk));
}

/** Whoever wants a stream back is not given another one. */
function assertHeld(wanted: readonly string[], streams: readonly SourceStream[], backup: string): void {
  const held = new Set(streams.map(({ name }) => name));
  const missing = wanted.filter((name) => !held.has(name));
  if (missing.length === 0) return;
  const text = t('There is no data of {0} in {1}. Choose another backup.', joinNames(missing), backup);
  throw new BackupError('streamNotFound', text);
}

/** Of several backups each gives what is selected of it, without a question for each. */
async function readSelected({ source, streams }: Selection['sources'][number]): Promise<RestoreSource> {
  const held = await inspectSource(source);
  const names = new Set((streams ?? held.streams).map(({ name }) => name));
  return { source, name: await nameOfSource(source), streams: [...names] };
}

/** Nobody can say which of two backups of a stream is meant. */
function withoutDoubles(chosen: RestoreSource[]): RestoreSource[] {
  const found = new Map<string, string>();
  for (const { name, streams } of chosen) {
    for (const stream of streams) {
      const other = found.get(stream);
      if (other !== undefined) {
        const text = t('{0} is selected in {1} and in {2}. Select it in the one that is meant.', stream, other, name);
        throw new BackupError('invalidOption', text);
      }
      found.set(stream, name);
    }
  }
  return chosen;
}

/** All streams of the source; where there are several a person leaves out some. */
async function chooseStreams(
  from: string,
  streams: readonly SourceStream[],
  purpose: Purpose,
): Promise<string[] | undefined> {
  const names = streams.map((stream) => stream.name);
  if (names.length <= 1) return names;
  const choices = streams.map((stream) => ({
    label: stream.name,
    description: stream.problem?.message ?? describeHeld(stream),
    value: stream.name,
  }));
  const whole = streams.filter(({ problem }) => problem === undefined).map(({ name }) => name);
  const picked = await pickMany(questions[purpose].whichStreams(from), t('Which streams?'), choices, whole);
  return picked && [...new Set(picked)];
}

/** As the stream was, where a manifest tells; the size of an archive says little about it. */
function describeHeld({ manifestEntry, archiveBytes }: SourceStream): string {
  if (manifestEntry === undefined) return t('archive of {0}', formatBytes(archiveBytes));
  return phrase(countOf(manifestEntry.messages, 'message'), formatBytes(manifestEntry.bytes));
}
