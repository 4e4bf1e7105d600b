import type { Recoveries } from '../../../services/recovery/recoveries';
import type { ContextPrompts } from '../../contexts/contextPrompts';
import type { RowCommand } from '../../options/command';

export function createShowRecoveryMapCommand(
  _services: { recoveries: Recoveries },
  _contexts: ContextPrompts,
): RowCommand {
  return () => Promise.resolve();
}
