import type { Transfers } from '../../services/runs/transfers';
import { t } from '../../ui/l10n';
import { assertSavesMessages, consumerReadOptions, readBackupOptions, readToken } from '../options/backupOptions';
import type { BackupPrompts } from './backupPrompts';
import type { Command, RowCommand } from '../options/command';
import { invalidOptionError, readOptionalStrings, asRawOptions } from '../options/readOptions';

const knownOptions = [
  'context',
  'directory',
  'data',
  'consumers',
  'streams',
  'keepPartial',
  'expectResets',
  ...consumerReadOptions,
];

/**
 * Creates the command that backs up the configuration of every stream and consumer in an account and, with `data`, the
 * messages. If it is run interactively, it always includes the messages.
 */
export function createBackupAccountCommand(transfers: Transfers, prompts: BackupPrompts): Command<'backupAccount'> {
  return {
    run: async (options) => {
      const contexts = readOptionalStrings(asRawOptions(options), 'context') ?? [];
      const readRequest = (each: object) => {
        const request = readBackupOptions(each, knownOptions, (directory) => transfers.backupFolder(directory));
        assertSavesMessages(request);
        return request;
      };
      if (contexts.length <= 1) {
        const request = readRequest({ ...options, context: contexts[0] });
        return await transfers.backup(request, prompts.formatProgressTitle(request), readToken(options));
      }
      if (options.streams !== undefined)
        throw invalidOptionError('streams', t('cannot be used with more than one context'));
      const requests = contexts.map((context) => readRequest({ ...options, context }));
      return await transfers.backupAccounts(requests, prompts.formatMultiAccountTitle(requests), readToken(options));
    },
    prompt: async (selection) => {
      transfers.prestartWorker('backup');
      await prompts.backUpAccounts(selection, { data: true });
    },
  };
}

/** Creates the command that writes a backup set with the configuration of an account, but without its messages. */
export function createBackupAccountConfigurationCommand(prompts: BackupPrompts): RowCommand {
  return (selection) => prompts.backUpAccounts(selection, { data: false });
}
