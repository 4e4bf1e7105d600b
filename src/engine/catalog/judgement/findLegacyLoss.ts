import { countSharedSequences, hasLimitsRetention, type StreamSample } from '../streamSample';
import {
  describeSurvivors,
  findRewind,
  haveOldestExpired,
  isNearSizeLimit,
  wereMessagesOverwritten,
  type Loss,
  type TimedState,
} from './compareStates';

/** Maximum fraction of surviving messages at which a stream counts as having lost nearly all of them. */
const maxSurvivingShare = 0.1;

/**
 * Compares two states by the rules of release 0.2.0. They apply to the sets that have no verdict, so that an upgrade
 * reports no reset in a location that was healthy before it.
 */
export function findLegacyLoss(stream: string, older: StreamSample, state: TimedState): Loss | undefined {
  const reason =
    older.messages === 0 ? undefined : (findRewind(older, state.sample) ?? findPurge(stream, older, state));
  return reason === undefined ? undefined : { kind: 'reset', reason };
}

function findPurge(stream: string, older: StreamSample, state: TimedState): string | undefined {
  const newer = state.sample;
  if (!hasLimitsRetention(newer)) return undefined;
  if (newer.messages > 0 && BigInt(newer.firstSeq) < BigInt(older.firstSeq))
    return `its first sequence moved back from ${older.firstSeq} to ${newer.firstSeq}`;
  const survivors = Math.min(newer.messages, countSharedSequences(older, newer));
  const isExplained =
    survivors > older.messages * maxSurvivingShare ||
    haveOldestExpired(older, state, survivors) ||
    (newer.config['allow_msg_ttl'] === true && survivors >= older.withoutTtl * maxSurvivingShare) ||
    isNearSizeLimit(newer) ||
    wereMessagesOverwritten(stream, older, newer);
  return isExplained ? undefined : describeSurvivors(older, survivors);
}
