import type { Configurations } from '../../services/configuration/configurations';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { readConfigurationBackup } from '../options/configurationOptions';
import type { ConfigurationBackupPrompts } from './configurationBackupPrompts';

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
