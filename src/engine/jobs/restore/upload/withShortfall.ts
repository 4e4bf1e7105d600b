import type { StreamRestoreResult } from '../../../results/runResults';

export type Shortfall = Required<Pick<StreamRestoreResult, 'differences' | 'nextSteps'>>;

export const noShortfall: Shortfall = { differences: [], nextSteps: [] };

/** Adds the problems of a restored stream's followers or replicas to its result. */
export function withShortfall(result: StreamRestoreResult, { differences, nextSteps }: Shortfall): StreamRestoreResult {
  if (result.outcome !== 'restored' || differences.length === 0) return result;
  return {
    ...result,
    compared: 'differs',
    differences: [...result.differences, ...differences],
    nextSteps: [...(result.nextSteps ?? []), ...nextSteps],
  };
}
