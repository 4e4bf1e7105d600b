import type { Configurations } from '../../services/configuration/configurations';
import type { Transfers } from '../../services/runs/transfers';
import { t } from '../../ui/l10n';
import { assertSavesMessages, consumerReadOptions, readBackupOptions, readToken } from '../options/backupOptions';
import type { Command, RowCommand } from '../options/command';
import { readConfigurationBackup } from '../options/configurationOptions';
import { asRawOptions, invalidOptionError, readOptionalStrings } from '../options/readOptions';
import type { BackupPrompts } from './backupPrompts';
import type { ConfigurationBackupPrompts } from './configurationBackupPrompts';

const knownStreamOptions = [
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
      const request = readBackupOptions(options, knownStreamOptions, (directory) => transfers.backupFolder(directory));
      if (request.streams === undefined) throw invalidOptionError('streams', t('is missing'));
      return await transfers.backup(request, prompts.formatProgressTitle(request), readToken(options));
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

const knownAccountOptions = [
  'context',
  'directory',
  'data',
  'consumers',
  'streams',
  'keepPartial',
  'expectResets',
  ...consumerReadOptions,
];

/** Creates the command that backs up every stream and consumer of an account. */
export function createBackupAccountCommand(transfers: Transfers, prompts: BackupPrompts): Command<'backupAccount'> {
  return {
    run: async (options) => {
      const contexts = readOptionalStrings(asRawOptions(options), 'context') ?? [];
      const readRequest = (each: object) => {
        const request = readBackupOptions(each, knownAccountOptions, (directory) => transfers.backupFolder(directory));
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

/** Creates the command that writes stream and consumer configuration files, and updates changed files in place. */
export function createBackupConfigurationCommand(
  configurations: Configurations,
  prompts: ConfigurationBackupPrompts,
): Command<'backupConfiguration'> {
  return {
    run: async (options) =>
      await configurations.backUp(readConfigurationBackup(options, configurations), readToken(options)),
    prompt: (selection) => prompts.backUp(selection),
  };
}
