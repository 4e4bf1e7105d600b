import { isBackupError } from '../../../errors';
import type { StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { leafNodeChunkBytes } from '../../../nats/api/leafNodeLimits';
import { mayCrossLeafNode } from '../../../nats/api/leafNodeRoute';
import { isSlowNetworkError } from '../../../nats/stream/slowNetwork';
import type { SnapshotRequest } from '../../../nats/stream/snapshot';
import type { TransferProgress } from '../../../progress';
import { formatBytes } from '../../../util/text/format';
import type { BackupRequest } from '../backupRequest';

/** The parameters of one attempt to transfer a snapshot. */
export interface SnapshotAttempt {
  sizes: Pick<SnapshotRequest, 'chunkSize' | 'windowSize'>;
  onProgress: (progress: TransferProgress) => void;
  /** A signal that aborts the attempt so that it can restart with a larger window. */
  restartSignal: AbortSignal;
}

/**
 * Receives a snapshot with the current window, and shrinks the window if it was too large. Call this while the stream has its
 * turn, so that the waiting streams get the new window.
 */
export type WithWindow = <T>(receive: (attempt: SnapshotAttempt) => Promise<T>) => Promise<T>;

/** Chunk size in bytes. It is small, because a server aborts if a slow network needs more than 5 s for one chunk. */
const defaultChunkSize = 128 * 1024;
/** Largest window in bytes. One of 32 MiB is no faster at a round trip of 40 ms, and uses 30 MB more memory. */
const serverDefaultWindowSize = 8 * 1024 * 1024;
/**
 * Window sizes in bytes to fall back to, in order. The first is safe down to about 0.5 Mbit/s per stream, and allows
 * 7 Mbit/s, below which the default window fails, at a round trip of up to 600 ms.
 */
const fallbackWindowSizes = [512 * 1024, 64 * 1024] as const;
/** Minimum number of chunks in a window that was chosen here. The server aborts if one chunk takes more than 5 s. */
const chunksPerWindow = 16;
/** Initial total of the windows that share a leaf node connection, in bytes. It takes about 2 s at 1 Mbit/s. */
const initialLeafNodeBytes = 256 * 1024;
/** Seconds of measured throughput that a window across a leaf node connection may hold. */
const leafNodeWindowSeconds = 3;
/** Minimum duration of a throughput measurement. */
const minMeasuredSeconds = 0.5;
/** Minimum remaining duration that justifies a restart. */
const minRemainingSeconds = 3;

/**
 * Chooses the chunk and window sizes of a run's snapshots. A server disconnects a peer that does not receive a window
 * within `write_deadline`, and a window cannot change during a snapshot, so a snapshot may have to be repeated.
 *
 * - A direct connection starts with the server's default window, which is the fastest, and shrinks it after a failure.
 * - A leaf node connection is shared with other clients and must not fail. It starts with a small window, which grows
 *   with the measured throughput.
 *
 * The remaining streams use the window that was found. A window that the user chose is never changed.
 */
export class SnapshotWindow {
  /** Window size in bytes since a snapshot failed on a slow network, or repeatedly lost its connection. */
  private fallbackSize: number | undefined;
  private leafNodeWindowSize: number;
  /** The streams whose snapshot has lost its connection. */
  private readonly interrupted = new Set<string>();

  constructor(
    private readonly api: JetStreamApi,
    private readonly request: Pick<BackupRequest, 'chunkSize' | 'windowSize' | 'parallel'>,
  ) {
    this.leafNodeWindowSize = Math.floor(initialLeafNodeBytes / request.parallel);
  }

  /**
   * Runs a transfer, and repeats it if it needs another window.
   *
   * @param prepareRetry Called before each repetition, with a message for the user.
   */
  async run<T>(
    info: StreamInfo,
    transfer: (withWindow: WithWindow) => Promise<T>,
    prepareRetry: (message: string) => Promise<void>,
  ): Promise<T> {
    const isAutomatic = this.api.rules.hasWindowSize && this.request.windowSize === undefined;
    const isBehindLeafNode = await mayCrossLeafNode(this.api, info);
    for (;;) {
      const restart = new AbortController();
      let isTooLarge = false as boolean;
      const withWindow: WithWindow = async (receive) => {
        const chosenSize = isAutomatic ? this.chooseWindowSize(isBehindLeafNode) : undefined;
        const onProgress =
          isBehindLeafNode && chosenSize !== undefined ? this.watchThroughput(chosenSize, restart) : () => undefined;
        const sizes = this.sizesOf(chosenSize, isBehindLeafNode);
        try {
          return await receive({ sizes, onProgress, restartSignal: restart.signal });
        } catch (error) {
          if (isBackupError(error) && error.code === 'connectionLost' && !isSlowNetworkError(error))
            this.recordLostConnection(info.config.name);
          const smallerSize = fallbackWindowSizes.find((size) => size < (chosenSize ?? Infinity));
          if (!isAutomatic || !isSlowNetworkError(error) || smallerSize === undefined) throw error;
          isTooLarge = true;
          this.fallbackSize = Math.min(smallerSize, this.fallbackSize ?? Infinity);
          throw error;
        }
      };
      try {
        return await transfer(withWindow);
      } catch (error) {
        if (!isTooLarge && !restart.signal.aborted) throw error;
        const [change, cause] = isTooLarge
          ? ['smaller', 'an outage or a slow network interrupted it']
          : ['larger', 'the network is fast enough'];
        const size = formatBytes(this.chooseWindowSize(isBehindLeafNode) ?? serverDefaultWindowSize);
        await prepareRetry(
          `Restarting the backup of stream ${info.config.name} with a ${change} window (${size}), because ${cause}.`,
        );
      }
    }
  }

  /** Shrinks the window once a stream has lost its connection twice, because the window may exceed the server's `max_pending`. */
  private recordLostConnection(stream: string): void {
    if (this.interrupted.has(stream)) this.fallbackSize ??= fallbackWindowSizes[0];
    this.interrupted.add(stream);
  }

  /** Returns the window size in bytes, or undefined for the server's default. */
  private chooseWindowSize(isBehindLeafNode: boolean): number | undefined {
    return isBehindLeafNode ? Math.min(this.leafNodeWindowSize, this.fallbackSize ?? Infinity) : this.fallbackSize;
  }

  private sizesOf(chosenSize: number | undefined, isBehindLeafNode: boolean): SnapshotAttempt['sizes'] {
    const windowSize = chosenSize ?? this.request.windowSize;
    const chunkSize = Math.min(
      this.request.chunkSize ?? defaultChunkSize,
      Math.floor((chosenSize ?? Infinity) / chunksPerWindow),
      isBehindLeafNode ? Math.min(leafNodeChunkBytes, this.api.server.maxPayload) : Infinity,
    );
    return { chunkSize, ...(windowSize === undefined ? {} : { windowSize }) };
  }

  /**
   * Returns a progress handler that grows the leaf node window to match the throughput. It restarts the transfer if that
   * would make it much faster and most of the stream remains.
   */
  private watchThroughput(windowSize: number, restart: AbortController): SnapshotAttempt['onProgress'] {
    let first: (TransferProgress & { time: number }) | undefined;
    return (progress) => {
      first ??= { ...progress, time: performance.now() };
      const seconds = (performance.now() - first.time) / 1000;
      const received = progress.archiveBytes - first.archiveBytes;
      if (this.fallbackSize !== undefined || seconds < minMeasuredSeconds || received < 2 * windowSize) return;
      const safeSize = Math.min(serverDefaultWindowSize, Math.floor((received / seconds) * leafNodeWindowSeconds));
      this.leafNodeWindowSize = Math.max(this.leafNodeWindowSize, safeSize);
      if (safeSize < (safeSize === serverDefaultWindowSize ? 1.5 : 3) * windowSize) return;
      const remainingSeconds = (seconds * (progress.total - progress.bytes)) / (progress.bytes - first.bytes);
      if (progress.bytes > first.bytes && remainingSeconds > Math.max(minRemainingSeconds, 2 * seconds))
        restart.abort();
    };
  }
}
