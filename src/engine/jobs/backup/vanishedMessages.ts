import type { PlainError } from '../../errors';
import type { ArchiveSummary, StreamConfig, StreamInfo, StreamState } from '../../model';
import { isLongRun } from '../../nats/messages/isLongRun';
import { countOf } from '../../util/text/format';

/** Messages that an archive lacks because they left the middle or the end of the stream during the snapshot. */
export interface VanishedMessages {
  count: number;
  /** Whether they include a long run of consecutive messages. */
  hasLongRun: boolean;
  /** Whether the stream's configuration makes it remove messages other than its oldest, and can explain the loss. */
  isRoutine: boolean;
}

/**
 * Finds messages that the server may have destroyed. A server that loads a block with a damaged record length cuts the
 * block off at that record, and reports this only in its log. A consumer loads the blocks that it reads, and so
 * does a snapshot from 2.15 on.
 *
 * @param before The stream's state before the first attempt to read it.
 */
export function findVanishedMessages(
  config: StreamConfig,
  summary: Pick<ArchiveSummary, 'messages' | 'lastSeq' | 'longestGap'>,
  before: StreamState,
  after: StreamState,
): VanishedMessages | undefined {
  const missingCount = before.messages + Math.max(0, Number(summary.lastSeq - before.lastSeq)) - summary.messages;
  const lostAtEnd = Math.max(0, Number(before.lastSeq - after.lastSeq));
  // A mirror skips the sequences that its filter excludes or its origin lacks, so new gaps are no evidence of a loss.
  const skippable = config.mirror === undefined ? 0 : Math.max(0, Number(after.lastSeq - before.lastSeq));
  const lostInMiddle = Math.max(0, countUnusedSequences(after) - countUnusedSequences(before) - skippable);
  const count = Math.min(missingCount, lostInMiddle + lostAtEnd, before.messages);
  if (count <= 0) return undefined;
  const run = Math.min(count, Math.max(summary.longestGap ?? 0, lostAtEnd));
  const hasLongRun = isLongRun(run, before);
  // No limit lowers the last sequence. Only the archive proves that, because a lagging replica can report the state.
  const isRewound = lostAtEnd > 0 && isLongRun(Math.min(lostAtEnd, Number(before.lastSeq - summary.lastSeq)), before);
  const isRoutine = removesFromMiddle(config) && !isRewound;
  return isRoutine && !hasLongRun ? undefined : { count, hasLongRun, isRoutine };
}

/** Returns the error that makes a backup incomplete if normal operation does not explain the vanished messages. */
export function vanishedMessagesError(stream: string, vanished: VanishedMessages | undefined): PlainError | undefined {
  if (vanished === undefined || vanished.isRoutine || !vanished.hasLongRun) return undefined;
  const message =
    `The backup of stream ${stream} is missing ${countOf(vanished.count, 'message')} that vanished from the server ` +
    'while it was backed up. Unless you removed them, keep the earlier backups.';
  return { code: 'changedMeanwhile', message };
}

/** Returns whether the change in a stream's state could make a backup incomplete. Only a snapshot shows the gaps. */
export function mayHaveLostMessages({ config, state: before }: StreamInfo, after: StreamState): boolean {
  const vanished = findVanishedMessages(config, { ...after, longestGap: Infinity }, before, after);
  return vanishedMessagesError(config.name, vanished) !== undefined;
}

/** Returns whether a stream has lost its last sequences, or has started again and reused them. */
export function hasRewound(before: StreamState, after: StreamState): boolean {
  if (after.lastSeq < before.lastSeq) return true;
  if (before.messages === 0 || after.messages === 0) return false;
  return (
    after.firstSeq <= before.firstSeq &&
    Date.parse(after.firstTime) > Math.max(Date.parse(before.firstTime), Date.parse(before.lastTime))
  );
}

function countUnusedSequences({ firstSeq, lastSeq, messages }: StreamState): number {
  return messages === 0 ? 0 : Number(lastSeq - firstSeq) + 1 - messages;
}

function removesFromMiddle(config: StreamConfig): boolean {
  return (
    (config.retention ?? 'limits') !== 'limits' ||
    config['allow_rollup_hdrs'] === true ||
    config['allow_msg_ttl'] === true ||
    Number(config['max_msgs_per_subject'] ?? 0) > 0
  );
}
