import type { Transfers } from '../../services/runs/transfers';
import { t } from '../../ui/l10n';
import type { BackupPrompts } from './backupPrompts';
import { consumerReadOptions, readBackupOptions, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { invalidOptionError } from '../options/readOptions';

const knownOptions = [
  'context',
  'streams',
  'directory',
  'consumers',
  'checkMessages',
  'chunkSize',
  'windowSize',
  'keepPartial',
  'expectResets',
  ...consumerReadOptions,
];

/** Creates the command that backs up one or more streams with their messages. */
export function createBackupStreamCommand(transfers: Transfers, prompts: BackupPrompts): Command<'backupStream'> {
  return {
    run: async (options) => {
      const request = readBackupOptions(options, knownOptions, (directory) => transfers.backupFolder(directory));
      if (request.streams === undefined) throw invalidOptionError('streams', t('is missing'));
      return await transfers.backup(
        { ...request, data: true },
        prompts.formatProgressTitle(request),
        readToken(options),
      );
    },
    prompt: async (selection) => {
      transfers.prestartWorker('backup');
      const selected = await prompts.resolveSelectedContexts(selection);
      if (selected === undefined) return;
      const requests: Parameters<BackupPrompts['backUpEach']>[0][number][] = [];
      for (const { context, streams = await prompts.streams(context) } of selected) {
        if (streams === undefined) return;
        requests.push({ context, streams, data: true });
      }
      await prompts.backUpEach(requests);
    },
  };
}
