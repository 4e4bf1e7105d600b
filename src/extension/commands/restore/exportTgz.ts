import { homedir } from 'node:os';
import { Uri, type CancellationToken } from 'vscode';
import { exportTgz, type ExportTgzRequest } from '../../../engine';
import { t } from '../../ui/l10n';
import { showOpenDialog } from '../../ui/questions/dialogs';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { checkOptionNames, readRequiredString, resolveBackupPath, resolveWorkspacePath } from '../options/readOptions';
import { chooseRestoreSources } from './chooseSources';
import type { RestoreSource } from './restoreSource';
import { extractSequentially, type ExtractionServices } from './extractSequentially';

/** Creates the command that exports streams from a backup as archives for a stopped server's data directory. */
export function createExportTgzCommand({
  runner,
  settings,
  backupSets,
  notifier,
}: ExtractionServices): Command<'exportTgz'> {
  const runExport = (request: Omit<ExportTgzRequest, 'parallel'>, token: CancellationToken | undefined) =>
    runner.run(
      t('Exporting streams as .tgz'),
      (ctx) => exportTgz({ ...request, parallel: settings.maxParallelTransfers() }, ctx),
      token,
    );
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['source', 'target', 'streams']);
      const streams = readStreamsOption(raw);
      const request = {
        source: resolveBackupPath(readRequiredString(raw, 'source')),
        target: resolveWorkspacePath(readRequiredString(raw, 'target'), 'target'),
        ...(streams === undefined ? {} : { streams }),
      };
      return await runExport(request, readToken(options));
    },
    prompt: async (selection) => {
      const sources = await chooseRestoreSources(selection, backupSets, 'export');
      if (sources === undefined) return;
      const target = await showOpenDialog({
        title: t('Select the destination folder'),
        openLabel: t('Export Here'),
        canSelectFiles: false,
        canSelectFolders: true,
        // In the workspace, Git would see the exported messages.
        defaultUri: Uri.file(homedir()),
      });
      if (target === undefined) return;
      const extract = ({ source, streams }: RestoreSource, token: CancellationToken) =>
        runExport({ source, streams, target }, token);
      const successMessages = {
        one: (stream: string) => t('{0} was exported to {1}.', stream, target),
        several: (streams: string) => t('{0} were exported to {1}.', streams, target),
      };
      await extractSequentially('exportTgz', sources, extract, successMessages, notifier);
    },
  };
}
