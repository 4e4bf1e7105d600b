import type { Connections } from '../../services/contexts/connections';
import { t } from '../../ui/l10n';
import type { Command } from '../options/command';
import { asRawOptions, checkOptionNames, readRequiredString } from '../options/readOptions';
import type { ContextConnectionPrompts } from './contextConnection';
import type { ContextPrompts } from './contextPrompts';

/** Creates the command that checks whether the server of a context is reachable and reports its name and version. */
export function createTestContextCommand(
  connections: Connections,
  connection: ContextConnectionPrompts,
  prompts: ContextPrompts,
): Command<'testContext'> {
  return {
    run: async (options) => {
      checkOptionNames(options, ['name']);
      return await connections.use(readRequiredString(asRawOptions(options), 'name'), ({ connection: { info } }) =>
        Promise.resolve({ serverName: info.serverName, serverVersion: info.version }),
      );
    },
    prompt: async ({ contexts }) => {
      const names = contexts.map(({ context }) => context);
      const name = names[0] ?? (await prompts.context(undefined, t('Test Connection')));
      if (name === undefined) return;
      await Promise.all([name, ...names.slice(1)].map((each) => connection.test(each)));
    },
  };
}
