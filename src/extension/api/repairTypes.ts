import type { JsonObject } from '../../engine';
import type { Cancellable, SavingMessages, Writing } from './sharedOptions';

export type {
  Absence,
  NextStep,
  OpenLoss,
  RepairAction,
  RepairCaution,
  RepairMirror,
  RepairOffer,
  RepairReason,
  RepairResult,
  StreamRepair,
} from '../../engine';

/** Options of `jetstream.repair`, which compares a server with its backups and brings the lost messages back. */
export interface RepairOptions extends Cancellable, SavingMessages, Writing {
  context: string;
  /**
   * Names of the streams, in which `*` matches any text. A deleted stream and an old or partial loss are repaired only if
   * the stream's exact name is listed. Default: all streams.
   */
  streams?: string | string[];
  /** Names or patterns of the streams to omit. */
  exclude?: string | string[];
  /** The action for a lost stream that has been used since. `replace` moves its newer messages to a safety backup. Default: `merge`. */
  existing?: 'merge' | 'replace';
  /** Whether to return the plan and change nothing. Default: false. */
  dryRun?: boolean;
  /**
   * Names of the streams that may be merged or replaced, which pauses and recreates them after a safety backup. If one is missing, the
   * call rejects with `confirmationRequired` before it changes anything. `*` confirms every merge, but no replace.
   */
  confirm?: string | string[];
  /** Whether the backups may be those of another account than the context's. Otherwise, the call then rejects with `invalidOption`. Default: false. */
  allowOtherAccount?: boolean;
  /** The sequence of each stream's first new message, as in `restoreStream`. Default: `auto`. */
  nextSequence?: string;
  /** Stream configuration fields to change. Null removes a field. */
  config?: JsonObject;
}
