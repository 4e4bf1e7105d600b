import type { RowCommand } from '../options/command';
import type { ContextConnection } from './contextConnection';

/** Creates the command that connects the selected contexts, for contexts that do not connect automatically. */
export function connectContext(connection: ContextConnection, refresh: RowCommand): RowCommand {
  return async (selection) => {
    for (const { context } of selection.contexts) if (!(await connection.open(context))) return;
    await refresh(selection);
  };
}
