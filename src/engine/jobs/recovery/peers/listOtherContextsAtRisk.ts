import type { ServerRemovalPlan } from '../../../results/peerResults';

/**
 * Returns the other contexts whose streams may lose messages through a server removal. The removal counts as a write to
 * them too.
 */
export function listOtherContextsAtRisk(context: string, { atStake }: ServerRemovalPlan): string[] {
  return [...new Set(atStake.map((stream) => stream.context))].filter((name) => name !== context);
}
