import { isDeepStrictEqual } from 'node:util';
import type { StreamBackupResult } from '../../src/engine/results/runResults';
import type { Ledger } from './ledger';
import type { ObservedStream } from './observedStream';

/**
 * A stream's backup result, with the stream's state before and after the backup. The backup reflects a moment between
 * the two.
 */
export interface StreamBackupStates {
  before: ObservedStream;
  after: ObservedStream;
  /** Whether clients used the stream during the backup. */
  inUse: boolean;
  /** Whether the model requested an incremental backup, which may read the stream through a consumer. */
  isIncremental: boolean;
  result: StreamBackupResult;
  /** The model's record at the end of the backup. Its `configs` are only those that were set during the backup. */
  ledger: Ledger;
  /** Sequences that a 2.9 server did not return, although its files presented them as existing. */
  unrecordedRemovals: readonly number[];
  /**
   * The complete states. Present if these states lack the messages that a restore filter drops. Their consumers still
   * count those messages.
   */
  unfiltered?: StreamBackupStates;
}

/** Returns whether the stream was unchanged during the backup, in which case the backup must match it exactly. */
export function wasIdleDuringBackup({ before, after, inUse }: StreamBackupStates): boolean {
  return !inUse && isDeepStrictEqual({ ...before, at: after.at }, after);
}

/** Returns every configuration that the stream had during the backup. */
export function listConfigs({ before, ledger }: StreamBackupStates): ObservedStream['config'][] {
  return [before.config, ...ledger.configs];
}
