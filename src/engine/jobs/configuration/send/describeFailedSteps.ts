import { listTemporaryFields, withoutApplyMark } from '../../../config/fields/applyMark';
import { compareWithServer } from '../../../config/verdict/compareWithServer';
import type { JsonObject } from '../../../model';
import { joinNames } from '../../../util/text/format';
import type { PlannedConfiguration } from '../plan/plan';

/** Returns the user's fields that the requests up to `sent` have changed in an existing stream. */
export function listRemainingFields({ live, server }: PlannedConfiguration, sent: JsonObject): string[] {
  if (live === undefined) return [];
  const { drift } = compareWithServer('stream', withoutApplyMark(live), withoutApplyMark(sent), server);
  return drift.map(({ field }) => field);
}

/**
 * Returns what the user must know about a stream after one of its steps has failed.
 *
 * @param unfinished The stream's configuration, if it may still have temporary values.
 */
export function describeFailedSteps(stream: string, remaining: string[], unfinished: JsonObject | undefined): string[] {
  const temporary = listTemporaryFields(unfinished ?? {});
  return [
    remaining.length > 0 ? `The earlier steps have changed ${joinNames(remaining)} of ${stream}.` : [],
    temporary.includes('subjects') ? `Stream ${stream} rejects its publishers for now.` : [],
    unfinished ? `Apply the same configuration again to finish the steps of ${stream}.` : [],
    temporary.includes('retention')
      ? 'Until then, keep its limits retention. If a client sets interest retention while one of its servers is down, heal that replica before it leads: see "Heal a short replica" in the manual.'
      : [],
  ].flat();
}
