import type { StreamBackupResult } from '../../results/runResults';

/** Returns a note if consumers were saved at their ack floor. */
export function describeRolledBackConsumers({
  name,
  rolledBackConsumers,
}: Pick<StreamBackupResult, 'name' | 'rolledBackConsumers'>): string | undefined {
  if (rolledBackConsumers === undefined) return undefined;
  return (
    `Stream ${name}: these consumers had unacknowledged messages and were saved at their ack floor, so a restore ` +
    `redelivers the messages after it: ${rolledBackConsumers.join(', ')}.`
  );
}
