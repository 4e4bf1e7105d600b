import type { StreamConfig } from '../../model';
import type { EarlierEntries } from './entryTally';
import type { MessageObserver } from './messageObserver';

export interface VerifierOptions {
  /**
   * Expected stream name, also used in error messages. A V1 archive contains the name, which must match; a V2 archive
   * does not.
   */
  stream?: string;
  /**
   * Known fields of the stream configuration that a restore will send. For V1, missing fields come from the archive. If
   * set, the summary includes the distribution of the messages in `spread`.
   */
  sent?: Partial<StreamConfig>;
  /** Present if the archive is an increment of a bucket. */
  earlierEntries?: EarlierEntries | undefined;
  observer?: MessageObserver | undefined;
  /** Whether the summary includes `sequences`. Replaces `observer`. Default: false. */
  recordsSequences?: boolean | undefined;
  /**
   * Whether the archive is arriving from a server. A V1 block that appears twice is then reported in `blockGap` instead
   * of as damage. Default: false.
   */
  isNewSnapshot?: boolean;
}
