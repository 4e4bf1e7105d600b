import type { OptionsOf, ResultOf, ApiCommandName } from '../../ids';
import type { Selection } from './selection';

/** A command of the extension, with a programmatic and an interactive entry point. */
export interface Command<V extends ApiCommandName> {
  /**
   * Runs the command with the given options, without any prompts or dialogs.
   *
   * @param options An object whose members are not validated yet. See `readOptions.ts`.
   * @throws BackupError `invalidOption`, `confirmationRequired` or `notSupported`, and other codes depending on the
   * command.
   */
  run(options: OptionsOf<V>): Promise<ResultOf<V>>;
  /**
   * Runs the command interactively: prompts for whatever the selection does not specify and reports the result. The
   * resolved value is ignored. The method is called again from the start when the user returns to an earlier prompt.
   * See `withBackNavigation`.
   */
  prompt(selection: Selection): Promise<unknown>;
}

/** All commands by name. An API method without a command is a compile error. */
export type CommandTable = { readonly [V in ApiCommandName]: Command<V> };

/** A command that acts on a tree item and has no programmatic form with options. */
export type RowCommand = (selection: Selection) => Promise<void>;
