import { BackupError } from '../../../engine';
import type { Connections } from '../../services/contexts/connections';
import type { ContextEditor } from '../../services/contexts/contextEditor';
import { t } from '../../ui/l10n';
import { confirm } from '../../ui/questions/ask';
import type { Command, RowCommand } from '../options/command';
import { asRawOptions, checkOptionNames, readOptionalString, readRequiredString } from '../options/readOptions';
import { getSingleContext } from '../options/selection';
import type { ContextConnectionPrompts } from './contextConnection';
import type { ContextPrompts } from './contextPrompts';

export function createSelectContextCommand(editor: ContextEditor, prompts: ContextPrompts): Command<'selectContext'> {
  return {
    run: async (options) => {
      checkOptionNames(options, ['name']);
      await editor.select(readRequiredString(asRawOptions(options), 'name'));
    },
    prompt: async (selection) => {
      const name = await prompts.context(getSingleContext(selection), t('Select which context?'));
      if (name !== undefined) await editor.select(name);
    },
  };
}

export function createRemoveContextCommand(editor: ContextEditor, prompts: ContextPrompts): Command<'removeContext'> {
  return {
    run: async (options) => {
      checkOptionNames(options, ['name', 'confirm']);
      const name = readRequiredString(asRawOptions(options), 'name');
      if (readOptionalString(asRawOptions(options), 'confirm') !== name) {
        const message = t('Removing context "{0}" requires the option "confirm" with its name.', name);
        throw new BackupError('confirmationRequired', message, { option: 'confirm' });
      }
      await editor.remove(name);
    },
    prompt: async ({ contexts }) => {
      const [first, ...others] = contexts.map(({ context }) => context);
      const name = await prompts.context(first, t('Remove which context?'));
      if (name === undefined) return;
      const names = [name, ...others];
      const quotedNames = names.map((each) => `"${each}"`).join(', ');
      const question =
        others.length === 0 ? t('Remove context {0}?', quotedNames) : t('Remove contexts {0}?', quotedNames);
      const detail =
        others.length === 0
          ? t(
              'The context file will be deleted, which also removes the context from the NATS CLI. Nothing is changed on any server.',
            )
          : t(
              'The context files will be deleted, which also removes the contexts from the NATS CLI. Nothing is changed on any server.',
            );
      if (!(await confirm(question, detail, t('Remove')))) return;
      for (const each of names) await editor.remove(each);
    },
  };
}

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

/** Creates the command that connects the selected contexts, for contexts that do not connect automatically. */
export function createConnectContextCommand(connection: ContextConnectionPrompts, refresh: RowCommand): RowCommand {
  return async (selection) => {
    for (const { context } of selection.contexts) if (!(await connection.open(context))) return;
    await refresh(selection);
  };
}

/**
 * Creates the command that asks for consent to run the credential programs of the selected contexts, then retries the
 * connection.
 */
export function createAllowProgramCommand(connection: ContextConnectionPrompts, retry: RowCommand): RowCommand {
  return async (selection) => {
    for (const { context } of selection.contexts) if (!(await connection.allowPrograms(context))) return;
    await retry(selection);
  };
}
