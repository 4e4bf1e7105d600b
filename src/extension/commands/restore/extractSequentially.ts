import type { CancellationToken } from 'vscode';
import { BackupError, type ExtractedStream } from '../../../engine';
import type { ApiCommandName } from '../../ids';
import type { BackupSets } from '../../services/backups/backupSets';
import { runSequentially } from '../../services/runs/cancellation';
import type { Runner } from '../../services/runs/runner';
import type { Settings } from '../../services/settings';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import type { RestoreSource } from './restoreSource';

export interface ExtractionServices {
  runner: Runner;
  settings: Settings;
  backupSets: BackupSets;
  notifier: Notifier;
}

/** Success messages for one stream (`ORDERS`) and for several (`3 streams`). */
interface SuccessMessages {
  one(stream: string): string;
  several(streams: string): string;
}

/**
 * Extracts the sources sequentially. Reports the streams processed so far even if a later source fails or is canceled.
 */
export async function extractSequentially(
  commandName: ApiCommandName,
  sources: readonly RestoreSource[],
  extract: (source: RestoreSource, token: CancellationToken) => Promise<{ streams: readonly ExtractedStream[] }>,
  successMessages: SuccessMessages,
  notifier: Notifier,
): Promise<void> {
  const extracted: ExtractedStream[] = [];
  try {
    await runSequentially(sources, async (source, token) => {
      extracted.push(...(await extract(source, token)).streams);
    });
  } finally {
    if (extracted.length > 0) reportExtractedStreams(commandName, extracted, successMessages, notifier);
  }
}

/** Reports the outcome of an extraction or export. */
function reportExtractedStreams(
  commandName: ApiCommandName,
  streams: readonly ExtractedStream[],
  successMessages: SuccessMessages,
  notifier: Notifier,
): void {
  const failed = streams.flatMap(({ outcome, error }) => (outcome === 'failed' && error !== undefined ? [error] : []));
  const extracted = streams.filter(({ outcome }) => outcome === 'extracted');
  const [first] = extracted;
  const warnings = extracted.flatMap(({ name, warnings: notes }) => notes.map((note) => `${name}: ${note}`));
  if (first !== undefined) {
    const text =
      extracted.length === 1
        ? successMessages.one(first.name)
        : successMessages.several(countOf(extracted.length, 'stream'));
    const [note, ...more] = warnings;
    const moreWarningsNote =
      more.length === 0 ? '' : ` ${t('See the log for {0}.', countOf(more.length, 'more warning'))}`;
    if (note === undefined) notifier.info(text, notifier.showLogAction());
    else notifier.warn(`${text} ${note}${moreWarningsNote}`, notifier.showLogAction());
  }
  const [error] = failed;
  if (error === undefined) return;
  const more = failed.length > 1 ? ` ${t('{0} failed.', countOf(failed.length - 1, 'more stream'))}` : '';
  notifier.error(commandName, new BackupError(error.code, `${error.message}${more}`));
}
