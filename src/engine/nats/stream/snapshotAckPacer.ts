import type { Subject } from '../connection/subject';
import { clampChunkSize, clampWindowSize, type ServerRules } from '../api/serverRules';

/** Buffer state of the component that processes snapshot chunks. It determines how fast chunks are acknowledged. */
export interface ChunkReceiverState {
  /** Bytes received but not yet processed. */
  readonly waiting: number;
  /** Bytes that can be received without blocking. */
  readonly room: number;
}

/**
 * Bytes that may be acknowledged before they are processed. This backlog keeps the receiver busy while the
 * acknowledgment travels to the server.
 */
const maxAckedBacklogBytes = 4 * 1024 * 1024;
/** Maximum interval between acknowledgments. Servers abort after 5 s without one, and 2.10.12 to 2.12.4 after 2 s. */
const maxAckIntervalMs = 1000;
/** Interval for polling the receiver's progress. */
const pollIntervalMs = 5;
/** Number of chunks that can be accepted, at one per second, while the receiver is stalled. */
const maxKeepAliveChunks = 45;
/** Window size in bytes of servers that do not support `window_size`. */
const defaultWindowBytes = 8 * 1024 * 1024;

/** How much data a server sends ahead of the acknowledgments. */
export interface SendingWindow {
  /** Chunk size in bytes. */
  chunk: number;
  /** Maximum unacknowledged bytes. */
  bytes: number;
  /**
   * Whether the server counts bytes and waits until the total is below the window. Later servers (2.12.5+) send one
   * chunk per acknowledgment.
   */
  countsBytes: boolean;
}

export function computeSendingWindow(
  { hasWindowSize }: ServerRules,
  request: { chunkSize: number; windowSize?: number },
): SendingWindow {
  const chunk = clampChunkSize(request.chunkSize);
  const bytes = hasWindowSize ? clampWindowSize(request.windowSize ?? defaultWindowBytes) : defaultWindowBytes;
  return { chunk, bytes: Math.max(bytes, chunk), countsBytes: !hasWindowSize };
}

/**
 * Returns how many bytes can arrive while the receiver is stalled, before the server must be allowed to time out.
 * Servers before 2.12.5 limit unacknowledged bytes and can send one additional window.
 */
export function computeMaxBacklogBytes({ chunk, bytes, countsBytes }: SendingWindow): number {
  return maxAckedBacklogBytes + bytes * (countsBytes ? 2 : 1) + maxKeepAliveChunks * chunk;
}

/**
 * Acknowledges chunks immediately while the receiver keeps up. Otherwise acknowledges them as they are processed, but
 * at least about once per second. This prevents the server from timing out while keeping it close to the processing
 * rate.
 */
export class SnapshotAckPacer {
  private readonly unacked: { subject: Subject; bytes: number }[] = [];
  private unackedBytes = 0;
  private lastAckTime = performance.now();
  private lastProgressTime = performance.now();
  private timer: NodeJS.Timeout | undefined;
  private immediate: NodeJS.Immediate | undefined;

  constructor(
    private readonly window: SendingWindow,
    private readonly receiver: ChunkReceiverState,
    private readonly send: (subject: Subject) => void,
  ) {}

  /** Seconds since the receiver last made progress, or 0 if it is keeping up. */
  get secondsBehind(): number {
    return this.unacked.length === 0 ? 0 : (performance.now() - this.lastProgressTime) / 1000;
  }

  /** Records a received chunk, to be acknowledged now or later. */
  recordChunk(subject: Subject, bytes: number): void {
    this.unacked.push({ subject, bytes });
    this.unackedBytes += bytes;
    // Acknowledge chunks that arrive together in one batch. A separate write for each would cost as much as receiving
    // the chunk.
    if (this.unackedBytes >= this.window.bytes / 4) this.acknowledge();
    else this.immediate ??= setImmediate(() => this.acknowledge());
  }

  stop(): void {
    clearTimeout(this.timer);
    clearImmediate(this.immediate);
    this.unacked.length = 0;
  }

  private acknowledge(): void {
    clearImmediate(this.immediate);
    this.immediate = undefined;
    // Unacknowledged chunks arrived last, so they are processed last.
    while (this.unacked.length > 0 && this.receiver.waiting - this.unackedBytes <= maxAckedBacklogBytes) {
      this.acknowledgeOne();
      this.lastProgressTime = this.lastAckTime;
    }
    if (this.isKeepAliveDue()) {
      do this.acknowledgeOne();
      while (this.window.countsBytes && this.unackedBytes >= this.window.bytes);
    }
    clearTimeout(this.timer);
    if (this.unacked.length > 0) this.timer = setTimeout(() => this.acknowledge(), pollIntervalMs);
  }

  /**
   * Returns whether a keep-alive acknowledgment is due. If there is no space for another chunk in addition to those in
   * flight, the server is left to time out.
   */
  private isKeepAliveDue(): boolean {
    if (this.unacked.length === 0 || performance.now() - this.lastAckTime < maxAckIntervalMs) return false;
    const inFlightBytes = Math.max(0, this.window.bytes - this.unackedBytes);
    return this.receiver.room >= inFlightBytes + 2 * this.window.chunk;
  }

  private acknowledgeOne(): void {
    const next = this.unacked.shift();
    if (next === undefined) return;
    this.unackedBytes -= next.bytes;
    this.lastAckTime = performance.now();
    this.send(next.subject);
  }
}
