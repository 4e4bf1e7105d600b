import type { RowCommand } from '../options/command';
import type { ContextConnectionPrompts } from './contextConnection';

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
