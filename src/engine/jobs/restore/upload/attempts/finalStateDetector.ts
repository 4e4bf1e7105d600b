import type { ArchiveSummary, StreamState } from '../../../../model';

/**
 * Number of identical replies after which the server must have aborted the restore. All versions abort a restore that
 * receives no data for 5 seconds, and the server is polled twice a second, so this includes a margin. Replies are
 * counted instead of elapsed time, because a server that was stalled has had no chance to abort.
 */
const pollsUntilServerAborts = 16;

export const finalStatePollIntervalMs = 500;

/** Number of bytes that a slow server unpacks and recovers between two polls. */
const bytesRecoveredPerPoll = 10 * 1024 * 1024;

/**
 * Detects when a stream's state is final after the connection was lost following the last chunk of a restore. The
 * server either has all the data and finishes the restore, or waits for the rest until it times out. A V2 archive is
 * restored message by message, so the state keeps changing while the server works. A V1 archive shows no state until it
 * is fully recovered.
 */
export class FinalStateDetector {
  private readonly requiredIdenticalReplies: number;
  private identicalReplies = 0;
  private lastFingerprint: string | undefined;

  constructor({ format, uncompressedBytes }: Pick<ArchiveSummary, 'format' | 'uncompressedBytes'>) {
    this.requiredIdenticalReplies =
      pollsUntilServerAborts + (format === 'v1' ? Math.floor(uncompressedBytes / bytesRecoveredPerPoll) : 0);
  }

  /**
   * Records a polled state and returns whether it has been unchanged long enough to be final.
   *
   * @param state Undefined if the stream does not exist.
   */
  recordAndCheckFinal(state: StreamState | undefined): boolean {
    const fingerprint = state === undefined ? '' : `${state.messages} ${state.bytes} ${state.lastSeq}`;
    this.identicalReplies = fingerprint === this.lastFingerprint ? this.identicalReplies + 1 : 1;
    this.lastFingerprint = fingerprint;
    return this.identicalReplies >= this.requiredIdenticalReplies;
  }
}
