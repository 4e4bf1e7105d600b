import type { RestoreResult } from '../../../engine';
import type { DraftPlanner } from '../plan/planChange';
import type { RestoreSource } from './restoreSource';
import type { RestorePreset } from './review/reviewRow';

/** Returns a callback that opens the review for a configuration draft that an earlier version stored. */
export function createEditedRestorePlanner(
  restore: (context: string, sources: RestoreSource[], preset: RestorePreset) => Promise<RestoreResult | undefined>,
): DraftPlanner {
  return async (request, config) => {
    const { context, choices } = request as unknown as { context: string; choices: RestoreSource[] };
    const result = await restore(context, choices, { config });
    return result?.streams.every(({ outcome }) => outcome === 'restored') ?? false;
  };
}
