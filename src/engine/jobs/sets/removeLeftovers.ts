import { locationOf } from '../../backupSet/location/locationOf';
import { SetCache } from '../../catalog/setCache';
import { messageOf } from '../../errors';
import type { OperationContext } from '../run/operationContext';

/** Removes the unfinished sets that killed runs left in a context's folder. Never throws. */
export async function removeLeftovers(
  contextFolder: string,
  { emit, signal }: Pick<OperationContext, 'emit' | 'signal'>,
  sets = new SetCache(),
): Promise<void> {
  const known = await sets.listKnownSets(contextFolder, signal).catch(() => undefined);
  const options = { signal, isKnown: (name: string) => known?.has(name) === true };
  for await (const { path, error, remainingParts } of locationOf(contextFolder).removeLeftovers(
    contextFolder,
    options,
  )) {
    const leftover = `${path}, which an interrupted run left behind`;
    if (error === undefined)
      emit({
        kind: 'message',
        level: 'info',
        text:
          remainingParts === undefined
            ? `Removed ${leftover}.`
            : `Removed the objects of ${leftover}. ${remainingParts}`,
      });
    else emit({ kind: 'message', level: 'warning', text: `Could not remove ${leftover}: ${messageOf(error)}` });
  }
}
