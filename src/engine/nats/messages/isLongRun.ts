import type { StreamState } from '../../model';

/** Consecutive messages form a long run if they reach this number, or if several of them reach this size. */
const minLongRun = { messages: 100, bytes: 1024 * 1024 };

/**
 * Returns whether `count` consecutive messages of a stream's average size form a long run. If such a run vanishes, the
 * server may have cut off a damaged block.
 */
export function isLongRun(count: number, { messages, bytes }: StreamState): boolean {
  return count >= minLongRun.messages || (count > 1 && (count * bytes) / messages >= minLongRun.bytes);
}
