import type { RowCommand } from '../options/command';
import type { ContextConnectionPrompts } from './contextConnection';

/** Creates the command that connects the selected contexts, for contexts that do not connect automatically. */
export function createConnectContextCommand(connection: ContextConnectionPrompts, refresh: RowCommand): RowCommand {
  return async (selection) => {
    for (const { context } of selection.contexts) if (!(await connection.open(context))) return;
    await refresh(selection);
  };
}
