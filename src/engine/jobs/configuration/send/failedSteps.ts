import { isUnfinishedCreation, listTemporaryFields, withoutApplyMark } from '../../../config/fields/marks';
import { compareWithServer } from '../../../config/verdict/compareWithServer';
import { BackupError } from '../../../errors';
import type { JsonObject } from '../../../model';
import { joinNames, withFinalPeriod } from '../../../util/text/format';
import type { PlannedConfiguration } from '../plan/plan';

/** Returns the user's fields that the requests up to `sent` have changed in an existing stream. */
export function listRemainingFields({ live, server }: PlannedConfiguration, sent: JsonObject): string[] {
  if (live === undefined) return [];
  const { drift } = compareWithServer('stream', withoutApplyMark(live), withoutApplyMark(sent), server);
  return drift.map(({ field }) => field);
}

/** The state in which a failure has left the steps of a stream. */
interface FailedSteps {
  stream: string;
  /** The result of {@link listRemainingFields}. */
  remaining: string[];
  /** The stream's configuration, if it may still have temporary values. */
  unfinished: JsonObject | undefined;
}

/** Adds what the user must know about the stream to the error of a step. A pause comes first, because a notification shows one sentence. */
export function withStepState(error: BackupError, { stream, remaining, unfinished }: FailedSteps): BackupError {
  if (remaining.length === 0 && unfinished === undefined) return error;
  // Another client's update has replaced the temporary values.
  const temporary = error.code === 'changedMeanwhile' ? [] : listTemporaryFields(unfinished ?? {});
  const isPaused = temporary.includes('subjects');
  const text = [
    isPaused ? describePause(stream, unfinished ?? {}) : [],
    withFinalPeriod(error.message),
    remaining.length > 0 ? `The earlier steps have changed ${joinNames(remaining)} of ${stream}.` : [],
    unfinished && !isPaused ? `Apply the same configuration again to finish the steps of ${stream}.` : [],
    temporary.includes('retention') ? 'Do not set its retention back yourself.' : [],
    temporary.includes('retention') && error.code === 'timeout'
      ? 'If a client does so while one of its servers is down, heal that replica before it leads: see "Heal a short replica" in the manual.'
      : [],
  ];
  return new BackupError(error.code, text.flat().join(' '), { ...error, cause: error });
}

/** The undo comes first, because it needs none of the servers that the steps were to add. */
function describePause(stream: string, unfinished: JsonObject): string {
  return isUnfinishedCreation(unfinished)
    ? `Stream ${stream} rejects its publishers until you apply its configuration again.`
    : `Stream ${stream} rejects its publishers until you undo the update, or apply it again once its servers are ready.`;
}
