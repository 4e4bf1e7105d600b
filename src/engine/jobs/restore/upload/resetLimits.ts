import { toBackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { Difference } from '../../../results/runResults';
import type { RelaxedLimit } from '../checks/findRelaxedLimits';
import { diffValues } from './diffValues';
import { retryRequest } from './retryRequest';

/** Sets back the limits that were relaxed for an upload. Returns those that still differ, with advice. Never throws. */
export async function resetLimits(
  api: JetStreamApi,
  config: StreamConfig,
  limits: readonly RelaxedLimit[],
  signal: AbortSignal,
): Promise<{ differences: Difference[]; nextSteps?: string[] }> {
  if (limits.length === 0) return { differences: [] };
  try {
    await retryRequest(api.connection, `Updating stream ${config.name}`, signal, () => api.updateStream(config));
    return { differences: [] };
  } catch (error) {
    const values = limits.map(({ field, planned }) => `${field} to ${planned}`).join(' and ');
    const advice = `Set ${values} in stream ${config.name}, because the restore could not undo its temporary change.`;
    return {
      differences: limits.flatMap(({ field, planned, relaxed }) => diffValues(field, String(planned), String(relaxed))),
      nextSteps: [`${advice} ${toBackupError(error).message}`],
    };
  }
}
