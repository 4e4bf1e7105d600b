import { basename } from 'node:path';
import { commands, Uri } from 'vscode';
import { BackupError, exportMessages } from '../../../engine';
import type { Services } from '../../createServices';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { showSaveDialog } from '../../ui/questions/saveDialog';
import { fileNameOf } from '../buckets/fileNameOf';
import type { RowCommand } from '../options/command';

/** Creates the command that saves the messages of a backed-up stream as JSON Lines. */
export function createExportMessagesCommand({ runner, notifier }: Pick<Services, 'runner' | 'notifier'>): RowCommand {
  return async ({ sources }) => {
    const [selected, other] = sources.flatMap(({ source, streams = [] }) =>
      streams.map(({ name }) => ({ source, stream: name })),
    );
    if (selected === undefined) return;
    if (other !== undefined) throw new BackupError('invalidOption', t('Select one stream to export its messages.'));
    const { stream } = selected;
    const output = await showSaveDialog(t('Export Messages of {0}', stream), fileNameOf(`${stream}.jsonl`));
    if (output === undefined) return;
    const { messages, warnings } = await runner.run(t('Exporting the messages of {0}', stream), (ctx) =>
      exportMessages({ ...selected, output, needsConsent: true }, ctx),
    );
    const summary = t('Exported {0} of {1} to {2}.', countOf(messages, 'message'), stream, basename(output));
    const open = { title: t('Open'), run: () => commands.executeCommand('vscode.open', Uri.file(output)) };
    if (warnings.length === 0) notifier.info(summary, open);
    else notifier.warn([summary, ...warnings].join(' '), open);
  };
}
