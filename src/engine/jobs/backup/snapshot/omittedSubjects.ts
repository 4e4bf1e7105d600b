import type { StreamConfig, StreamState } from '../../../model';
import { numberOf, toStreamState } from '../../../nats/api/replies';
import type { ServerRules } from '../../../nats/api/serverRules';
import type { BackupTaskResult } from '../../../transfer/threads/transferTasks';
import { parseTimeToNanoseconds } from '../../../util/serverTime';

type TakenSnapshot = Pick<BackupTaskResult, 'config' | 'state' | 'summary'>;

/**
 * Returns how many subjects a snapshot may lack although the stream had them throughout. A server omits a message that is
 * overwritten before it is read, and the replacement can lie beyond the snapshot's last sequence.
 *
 * @param after the stream's state after the snapshot, if it is known
 */
export function countSubjectsAtRisk(
  { config, state, summary }: TakenSnapshot,
  after: StreamState | undefined,
  { snapshotSuspendsLimits }: ServerRules,
): number {
  if (after !== undefined && after.lastSeq <= summary.lastSeq) return 0;
  const announced = toStreamState(state);
  const missingCount = announced.messages - summary.messages - (summary.uncounted ?? 0);
  const hasRollups = config['allow_rollup_hdrs'] === true;
  const capAtSubjectCount = (omitted: number): number =>
    Math.max(0, Math.min(omitted, numberOf(state['num_subjects']) || omitted));
  if (summary.format === 'v2')
    return hasRollups || hasOverwritingSubjectLimit(config) ? capAtSubjectCount(missingCount) : 0;
  // A V1 archive keeps messages that a per-subject limit overwrites, so only rollups matter. It also includes some
  // newer messages, which can mask omitted messages in the count.
  if (!hasRollups) return 0;
  if (snapshotSuspendsLimits) return capAtSubjectCount(missingCount + Number(summary.lastSeq - announced.lastSeq));
  return config['max_age'] || config['allow_msg_ttl'] === true ? 0 : capAtSubjectCount(missingCount);
}

function hasOverwritingSubjectLimit(config: StreamConfig): boolean {
  return Number(config['max_msgs_per_subject'] ?? 0) > 0 && config['discard_new_per_subject'] !== true;
}

/**
 * Returns whether normal operation explains the omitted messages: they were consumed from a work queue or interest
 * stream, or only the oldest are missing and the first of them has reached `max_age`.
 */
export function wereExpiredOrConsumed(
  { config, state, summary }: TakenSnapshot,
  after: StreamState | undefined,
): boolean {
  const announced = toStreamState(state);
  if ((config.retention ?? 'limits') !== 'limits') return announced.consumerCount > 0;
  const maxAge = BigInt(Number(config['max_age'] ?? 0));
  const hasGaps = summary.lastSeq - summary.firstSeq + 1n > summary.messages;
  if (maxAge <= 0n || hasGaps || after === undefined) return false;
  // The time of the last message stands in for the server's clock.
  return parseTimeToNanoseconds(announced.firstTime) + maxAge <= parseTimeToNanoseconds(after.lastTime);
}
