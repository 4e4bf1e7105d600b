/** Current phase of the work on a stream. */
export type Phase =
  /** Waiting for another run to finish. */
  | 'wait'
  /** Receiving data from the server and verifying it while writing it to disk. */
  | 'backup'
  /** Flushing files to disk after all streams have been received. */
  | 'flush'
  /** Uploading files to object storage. */
  | 'store'
  /** Downloading archives from object storage. */
  | 'download'
  /** Reading and verifying an archive on disk. */
  | 'verify'
  /** Writing one archive from a backup and the messages of a live stream. */
  | 'merge'
  /** Uploading data to the server. */
  | 'upload'
  /** Waiting for the server to recover the stream from the upload. The server reports no progress. */
  | 'recover'
  /** Extracting the files of an archive to disk. */
  | 'extract'
  /** Copying the files of a backup and reading them back. */
  | 'copy'
  /** Reading back the restored stream. */
  | 'compare'
  /** Reading configurations from the server. */
  | 'read'
  /** Sending configurations to the server. */
  | 'apply'
  /** Waiting for the servers to replicate a stream. */
  | 'replicate';

/** Progress of one stream. A transfer emits these events at a limited rate. */
export interface TransferProgress {
  stream: string;
  phase: Phase;
  /** Bytes processed, counted like `total`: uncompressed bytes for a backup, archive bytes otherwise. */
  bytes: number;
  /** Total bytes, or 0 if unknown. */
  total: number;
  /** Archive bytes transferred so far. */
  archiveBytes: number;
  /** Number of chunks transferred so far. */
  chunks: number;
}

/**
 * Calls `emit` with the latest value at most once every `intervalMs`. A value that arrives too early is delayed but
 * still emitted if no other follows, because the last value before a pause may announce a slow phase. `flush` emits it
 * immediately.
 */
export class RateLimiter<T> {
  private lastEmitTime = -Infinity;
  private pending: { value: T } | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly emit: (value: T) => void,
    private readonly intervalMs: number,
    private readonly now: () => number = () => performance.now(),
  ) {}

  push(value: T): void {
    this.pending = { value };
    // Timers do not fire on a thread that is never idle, so each new value also checks the clock.
    const delayMs = this.lastEmitTime + this.intervalMs - this.now();
    if (delayMs <= 0) this.flush();
    else this.timer ??= setTimeout(() => this.flush(), delayMs);
  }

  flush(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    if (this.pending === undefined) return;
    const { value } = this.pending;
    this.pending = undefined;
    this.lastEmitTime = this.now();
    this.emit(value);
  }
}

/** Progress of a run over one or more streams. */
export interface RunProgress {
  phase: Phase;
  /** Completed part of the run, from 0 to 1. It is 1 only when all streams are done. Absent if it is unknown. */
  fraction?: number;
  /** The items that `streamsDone` and `streamsTotal` count. Default: `stream`. */
  unit?: 'set';
  streamsDone: number;
  streamsTotal: number;
  /** Bytes processed for active and completed streams. */
  bytes: number;
  /** Total bytes, or 0 if unknown. */
  total: number;
  /** Throughput over the last few seconds. */
  bytesPerSecond: number;
  /** Estimated time remaining. Absent until an estimate is available. */
  secondsLeft?: number;
  /** Names of the streams in progress. */
  active: string[];
  /** Present while the run only waits. `active` then has the streams that wait for this reason. */
  wait?: Wait;
}

/** A wait for a server, which reports no progress during it. */
export interface Wait {
  /** The part of a restored stream that is not ready yet. */
  reason: 'consumers' | 'replicas' | 'followers';
  /** Time since the wait started. */
  seconds: number;
  /** Time within which such a wait usually ends. */
  usualSeconds: number;
}

export interface LogMessage {
  level: 'info' | 'warning' | 'error';
  text: string;
  /** Text to show instead next to a progress bar. Empty if the message belongs only in a full log. */
  brief?: string;
  /** True if the message qualifies what was saved or restored, so that it must be shown even if the log is not. */
  affectsResult?: true;
  /** True if the message reports an outage, which the other streams of a run would report too. Default: false. */
  isOutage?: boolean;
}

/** A log message or the progress of an operation. */
export type RunEvent = ({ kind: 'message' } & LogMessage) | { kind: 'progress'; progress: RunProgress };

export type Emit = (event: RunEvent) => void;
