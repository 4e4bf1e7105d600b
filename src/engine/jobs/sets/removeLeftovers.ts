import { locationOf } from '../../backupSet/location/locationOf';
import { messageOf } from '../../errors';
import type { OperationContext } from '../run/operationContext';

/** Removes the unfinished sets that killed runs left in a context's folder. Never throws. */
export async function removeLeftovers(
  contextFolder: string,
  { emit, signal }: Pick<OperationContext, 'emit' | 'signal'>,
): Promise<void> {
  for await (const { path, error } of locationOf(contextFolder).removeLeftovers(contextFolder, signal)) {
    const leftover = `${path}, which an interrupted run left behind`;
    if (error === undefined) emit({ kind: 'message', level: 'info', text: `Removed ${leftover}.` });
    else emit({ kind: 'message', level: 'warning', text: `Could not remove ${leftover}: ${messageOf(error)}` });
  }
}
