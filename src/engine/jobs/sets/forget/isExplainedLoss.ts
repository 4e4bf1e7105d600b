import { findLoss, findPossibleRemoval } from '../../../catalog/judgement/compareStates';
import { findContentLoss } from '../../../catalog/judgement/findContentLoss';
import type { PartialLoss } from '../../../catalog/judgement/partialLosses';
import { listRegularPoints, type Reset, type StreamHistory } from '../../../catalog/judgement/streamHistory';
import { isDataRestorePoint } from '../../../catalog/restorePoint';
import type { StreamSample } from '../../../catalog/streamSample';
import type { PointReader } from './pointReader';

/** Returns whether the backups on both sides of a loss show none, once the messages to forget are omitted from both. */
export async function isExplainedLoss(
  history: StreamHistory,
  { before, seenAt }: Reset | PartialLoss,
  reader: PointReader,
): Promise<boolean> {
  const next = listRegularPoints(history).find(({ time }) => time >= seenAt);
  if (before === undefined || next === undefined || !isDataRestorePoint(next)) return false;
  const { stream } = before;
  const { sample, erased } = await reader.read(before);
  if (erased.last.messages === 0) return false;
  const remaining = await reader.read(next);
  // Only the stored sample has the outline and the entries that the judgement of contents needs.
  const after = remaining.erased.last.values === 0 ? next : { ...next, sample: remaining.sample };
  const baseline = { sample, time: before.time, consumers: before.consumers ?? 0, confirmedRemovals: 0 };
  if (
    findLoss(stream, sample, after) ??
    findContentLoss(stream, baseline, after) ??
    findPossibleRemoval(stream, sample, after, 0)
  )
    return false;
  const { lastTime } = before.sample;
  return (
    removesMessages(next.sample) ||
    lastTime === undefined ||
    (await reader.countUntil(next, lastTime)) >= sample.messages
  );
}

/** Returns whether a stream removes messages in its normal operation, so that a missing message does not prove a loss. */
function removesMessages({ config }: StreamSample): boolean {
  const limits = ['max_age', 'max_msgs', 'max_bytes', 'max_msgs_per_subject', 'allow_rollup_hdrs', 'allow_msg_ttl'];
  return (config['retention'] ?? 'limits') !== 'limits' || limits.some((field) => Number(config[field]) > 0);
}
