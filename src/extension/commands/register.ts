import type { Disposable } from 'vscode';
import { commands } from 'vscode';
import { toBackupError } from '../../engine';
import type { JetStreamVerbs } from '../api';
import {
  commandId,
  messagesCommandNames,
  recoveryRowCommandNames,
  screenCommandNames,
  storageCommandNames,
  titleCommandId,
  titleCommandNames,
  type OperationCommandName,
  type RowCommandName,
  type ApiCommandName,
} from '../ids';
import { Disposables } from '../services/disposables';
import type { Log } from '../ui/log';
import type { Notifier } from '../ui/notify';
import { withBackNavigation } from '../ui/questions/backNavigation';
import type { CommandTable, RowCommand } from './options/command';
import { emptySelection, parseSelection, type Selection } from './options/selection';

/** A command with its types erased. The command table has already checked them. */
interface AnyCommand {
  run(options: object): Promise<unknown>;
  prompt(selection: Selection): Promise<unknown>;
}

/**
 * Registers each command as `jetstream.<name>`. When called with an options object, a command returns its result or
 * throws its error. When called in any other way (Command Palette, row, key binding without arguments), it shows the
 * error. Each button in a view's title bar has a separate command that ignores the selection.
 */
export function registerCommands(
  table: CommandTable,
  rows: Readonly<Record<RowCommandName | OperationCommandName, RowCommand>>,
  ui: { log: Log; notifier: Notifier },
): Disposable {
  const registrations = new Disposables();
  for (const [commandName, command] of Object.entries(table) as [ApiCommandName, AnyCommand][]) {
    const handler = (...args: unknown[]) => {
      const [first] = args;
      if (isOptionsObject(first)) return runWithOptions(commandName, command, first, ui.log);
      return runInteractively(commandName, ui.notifier, () => command.prompt(parseSelection(args)));
    };
    registrations.add(commands.registerCommand(commandId(commandName), handler));
  }
  for (const commandName of titleCommandNames) {
    const run = () =>
      commandName === 'addBackupLocation' || commandName === 'showBackupHistory'
        ? rows[commandName](emptySelection)
        : table[commandName].prompt(emptySelection);
    const handler = () => runInteractively(commandName, ui.notifier, run);
    registrations.add(commands.registerCommand(titleCommandId(commandName), handler));
  }
  const commandsWithoutRow: readonly (RowCommandName | OperationCommandName)[] = [
    ...recoveryRowCommandNames,
    ...messagesCommandNames,
    ...screenCommandNames,
    ...storageCommandNames,
    'backupAccountConfiguration',
    'hideBackupFiles',
    'resolveOperation',
    'showBackupFiles',
  ];
  for (const [commandName, run] of Object.entries(rows) as [RowCommandName, RowCommand][]) {
    const handler = (...args: unknown[]) =>
      runInteractively(commandName, ui.notifier, async () => {
        const selection = parseSelection(args);
        if (selection !== emptySelection || commandsWithoutRow.includes(commandName)) await run(selection);
      });
    registrations.add(commands.registerCommand(commandId(commandName), handler));
  }
  return registrations;
}

/** Exposes the commands as functions for the extension's API. */
export function createApi(table: CommandTable, log: Log): JetStreamVerbs {
  const apiEntries = (Object.entries(table) as [ApiCommandName, AnyCommand][]).map(
    ([commandName, command]) =>
      [commandName, (options: object = {}) => runWithOptions(commandName, command, options, log)] as const,
  );
  return Object.fromEntries(apiEntries) as unknown as JetStreamVerbs;
}

async function runWithOptions(
  commandName: ApiCommandName,
  command: AnyCommand,
  options: object,
  log: Log,
): Promise<unknown> {
  try {
    return await command.run(options);
  } catch (thrown) {
    const error = toBackupError(thrown);
    log.error(commandName, error);
    throw error;
  }
}

async function runInteractively(
  commandName: ApiCommandName | RowCommandName,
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
