import type { Disposable } from 'vscode';
import { commands } from 'vscode';
import { toBackupError } from '../../engine';
import type { JetStreamVerbs } from '../api';
import {
  apiCommandNames,
  commandId,
  messagesCommandNames,
  recoveryRowCommandNames,
  rowCommandNames,
  screenCommandNames,
  selectionFreeCommandNames,
  storageCommandNames,
  titleCommandId,
  titleCommandNames,
  type ApiCommandName,
  type OperationCommandName,
  type RowCommandName,
} from '../ids';
import { Disposables } from '../services/disposables';
import type { Log } from '../ui/log';
import type { Notifier } from '../ui/notify';
import { withBackNavigation } from '../ui/questions/backNavigation';
import type { CommandTable, RowCommand } from './options/command';
import { emptySelection, parseSelection } from './options/selection';

/** A command with its types erased. The command table has already checked them. */
interface AnyCommand {
  run(options: object): Promise<unknown>;
}

/** Returns all commands. Their code is loaded by the first call, so that it does not slow down activation. */
export type LoadCommands = () => Promise<{
  table: CommandTable;
  rows: Readonly<Record<RowCommandName | OperationCommandName, RowCommand>>;
}>;

/**
 * Registers each command as `jetstream.<name>`. When called with an options object, a command returns its result or
 * throws its error. When called in any other way (Command Palette, row, key binding without arguments), it shows the
 * error. Each button in a view's title bar has a separate command that ignores the selection.
 */
export function registerCommands(load: LoadCommands, ui: { log: Log; notifier: Notifier }): Disposable {
  const registrations = new Disposables();
  for (const commandName of apiCommandNames) {
    const handler = (...args: unknown[]) => {
      const [first] = args;
      if (isOptionsObject(first)) return runWithOptions(commandName, load, first, ui.log);
      return runInteractively(commandName, ui.notifier, async () =>
        (await load()).table[commandName].prompt(parseSelection(args)),
      );
    };
    registrations.add(commands.registerCommand(commandId(commandName), handler));
  }
  for (const commandName of titleCommandNames) {
    const run = async () => {
      const { table, rows } = await load();
      return await (isApiCommand(commandName)
        ? table[commandName].prompt(emptySelection)
        : rows[commandName](emptySelection));
    };
    const handler = () => runInteractively(commandName, ui.notifier, run);
    registrations.add(commands.registerCommand(titleCommandId(commandName), handler));
  }
  const commandsWithoutRow: readonly (RowCommandName | OperationCommandName)[] = [
    ...recoveryRowCommandNames,
    ...messagesCommandNames,
    ...screenCommandNames,
    ...storageCommandNames,
    'applyComparison',
    'backupAccountConfiguration',
    'chooseConfigurationFolder',
    'resolveOperation',
  ];
  for (const commandName of rowCommandNames) {
    const handler = (...args: unknown[]) =>
      runInteractively(commandName, ui.notifier, async () => {
        // Parsing fails while the view is refreshing.
        const isSelectionFree = selectionFreeCommandNames.includes(commandName);
        const selection = isSelectionFree ? emptySelection : parseSelection(args);
        if (isSelectionFree || selection !== emptySelection || commandsWithoutRow.includes(commandName))
          await (await load()).rows[commandName](selection);
      });
    registrations.add(commands.registerCommand(commandId(commandName), handler));
  }
  return registrations;
}

function isApiCommand(commandName: string): commandName is ApiCommandName {
  return apiCommandNames.some((name) => name === commandName);
}

/** Exposes the commands as functions for the extension's API. */
export function createApi(load: LoadCommands, log: Log): JetStreamVerbs {
  const apiEntries = apiCommandNames.map(
    (commandName) => [commandName, (options: object = {}) => runWithOptions(commandName, load, options, log)] as const,
  );
  return Object.fromEntries(apiEntries) as unknown as JetStreamVerbs;
}

async function runWithOptions(
  commandName: ApiCommandName,
  load: LoadCommands,
  options: object,
  log: Log,
): Promise<unknown> {
  try {
    const command = (await load()).table[commandName] as AnyCommand;
    return await command.run(options);
  } catch (thrown) {
    const error = toBackupError(thrown);
    log.error(commandName, error);
    throw error;
  }
}

async function runInteractively(
  commandName: ApiCommandName | RowCommandName | OperationCommandName,
  notifier: Notifier,
  run: () => Promise<unknown>,
): Promise<unknown> {
  try {
    return await withBackNavigation(run);
  } catch (error) {
    notifier.error(commandName, error);
    return undefined;
  }
}

/**
 * Returns whether a value is an options object. Options are plain objects, while the rows and files that VS Code passes
 * are class instances.
 */
function isOptionsObject(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}
