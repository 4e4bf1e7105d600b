import type { CancellationToken } from 'vscode';
import { assessExtraction, BackupError, type ExtractedStream } from '../../../engine';
import type { Services } from '../../createServices';
import type { ApiCommandName } from '../../ids';
import { runSequentially } from '../../services/runs/cancellation';
import { summarizeJudgement } from '../../ui/describeFindings';
import { countOf } from '../../ui/format';
import { createStepActions, type Notifier } from '../../ui/notify';
import type { RestoreSource } from './restoreSource';

export type ExtractionServices = Pick<Services, 'runner' | 'settings' | 'backupSets' | 'notifier'>;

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
  const names = streams.filter(({ outcome }) => outcome === 'extracted').map(({ name }) => name);
  const [first] = names;
  const success =
    names.length > 1 ? successMessages.several(countOf(names.length, 'stream')) : first && successMessages.one(first);
  const summary = summarizeJudgement(assessExtraction(streams), success);
  const cause = streams.find(({ outcome }) => outcome === 'failed')?.error;
  if (success) notifier.report(summary, ...createStepActions(streams));
  else if (cause !== undefined) notifier.error(commandName, new BackupError(cause.code, summary.text));
}
