import { commands, type Disposable } from 'vscode';
import { BackupError, toBackupError } from '../../engine';
import type { JetStreamVerbs } from '../api';
import { commandNames, commandSpecs, type CommandName, type CommandNameIn } from '../commandSpecs';
import type { Services } from '../createServices';
import { commandId, streamClickCommandId, type ApiCommandName, type RowCommandName } from '../ids';
import { Disposables } from '../services/disposables';
import { plaintextConsent } from '../services/storage/plaintextConsent';
import { t } from '../ui/l10n';
import type { Log } from '../ui/log';
import type { Notifier } from '../ui/notify';
import { withBackNavigation } from '../ui/questions/backNavigation';
import { trackLostRow } from '../ui/questions/lostRow';
import type { CommandTable, RowCommand } from './options/command';
import { asRawOptions, readBooleanOption } from './options/readOptions';
import { emptySelection, lostSelection, parseSelection, type Selection } from './options/selection';

/** A command with its types erased. The command table has already checked them. */
interface AnyCommand {
  run(options: object): Promise<unknown>;
}

/** Returns all commands. Their code is loaded by the first call, so that it does not slow down activation. */
export type LoadCommands = () => Promise<{
  table: CommandTable;
  rows: Readonly<Record<RowCommandName, RowCommand>>;
}>;

/**
 * Registers each command as `jetstream.<name>`. When called with an options object, a command returns its result or
 * throws its error. When called in any other way (Command Palette, row, key binding without arguments), it shows the
 * error. Each button in a view's title bar has a separate command that ignores the selection.
 */
export function registerCommands(
  load: LoadCommands,
  ui: Pick<Services, 'log' | 'notifier'>,
  handleStreamClick: () => Promise<void>,
): Disposable {
  const registrations = new Disposables();
  for (const name of commandNames) {
    const spec = commandSpecs[name];
    const prompt = async (selection: Selection) => {
      if (spec.selection === 'required' && selection === emptySelection) return undefined;
      if (spec.selection === 'required' && selection === lostSelection) throw createLostSelectionError();
      const { table, rows } = await load();
      return await (isApiCommand(name) ? table[name].prompt(selection) : rows[name](selection));
    };
    const handler = (...args: unknown[]) => {
      if (isApiCommand(name) && isOptionsObject(args[0])) return runWithOptions(name, load, args[0], ui.log);
      const selection = spec.selection === 'ignored' ? emptySelection : parseSelection(args);
      const run = () => trackLostRow(selection === lostSelection, () => prompt(selection));
      return runInteractively(name, ui.notifier, run);
    };
    registrations.add(commands.registerCommand(commandId(name), handler));
    if (spec.hasTitleCommand)
      registrations.add(commands.registerCommand(`${commandId(name)}.inTitle`, () => handler()));
  }
  registrations.add(
    commands.registerCommand(streamClickCommandId, () =>
      runInteractively('showConfiguration', ui.notifier, handleStreamClick),
    ),
  );
  return registrations;
}

/** Returns the error of a command that has lost its row, and has no picker to replace it. */
function createLostSelectionError(): BackupError {
  const text = t(
    'VS Code lost the selection because the view was refreshing, so nothing was changed. Select the items and try again.',
  );
  return new BackupError('changedMeanwhile', text);
}

function isApiCommand(name: CommandName): name is CommandNameIn<'api'> {
  return commandSpecs[name].group === 'api';
}

/** Exposes the commands as functions for the extension's API. */
export function createApi(load: LoadCommands, log: Log): JetStreamVerbs {
  const apiEntries = commandNames
    .filter(isApiCommand)
    .map((name) => [name, (options: object = {}) => runWithOptions(name, load, options, log)] as const);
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
    if (!commandSpecs[commandName].savesMessages) return await command.run(options);
    const isAllowed = readBooleanOption(asRawOptions(options), 'allowUnencrypted', false);
    const consent = isAllowed ? 'given' : plaintextConsent.getStore() === 'prompt' ? 'prompt' : 'withheld';
    return await plaintextConsent.run(consent, () => command.run({ ...options, allowUnencrypted: undefined }));
  } catch (thrown) {
    const error = toBackupError(thrown);
    log.error(commandName, error);
    throw error;
  }
}

async function runInteractively(
  commandName: CommandName,
  notifier: Notifier,
  run: () => Promise<unknown>,
): Promise<unknown> {
  try {
    return await plaintextConsent.run(undefined, () => withBackNavigation(run));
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
