import { BackupError, isBackupError } from '../../errors';
import { formatBytes } from '../../util/text/format';
import { optionName } from '../../util/userTerms';
import type { SendingWindow } from './snapshotAckPacer';

/** The server's default `write_deadline` in seconds. It disconnects a client that takes longer to receive a window. */
const writeDeadlineSeconds = 10;
/** Minimum duration of a measurement in seconds. A transfer that fails sooner did not fail for being slow. */
const minSeconds = 1.5;

/** Measures the recent throughput of a snapshot, to determine whether it failed because the network is too slow. */
export class SlowNetworkDetector {
  /** Arrival time in milliseconds and total bytes received, at most ten times per second, for the last 10 seconds. */
  private readonly samples: { time: number; bytes: number }[] = [];
  private bytes = 0;

  constructor(private readonly window: SendingWindow) {}

  recordChunk(bytes: number): void {
    this.bytes += bytes;
    const time = performance.now();
    if (time - (this.samples.at(-1)?.time ?? -Infinity) < 100) return;
    this.samples.push({ time, bytes: this.bytes });
    while (time - (this.samples[1]?.time ?? time) > writeDeadlineSeconds * 1000) this.samples.shift();
  }

  /**
   * Returns an error that {@link isSlowNetworkError} recognizes if receiving one window would have taken about as long
   * as the server allows. Otherwise returns the original error.
   */
  diagnose(stream: string, error: BackupError): BackupError {
    const first = this.samples[0];
    const last = this.samples.at(-1);
    if (first === undefined || last === undefined) return error;
    const seconds = (last.time - first.time) / 1000;
    const bytesPerSecond = (last.bytes - first.bytes) / seconds;
    if (seconds < minSeconds || this.window.bytes / bytesPerSecond < writeDeadlineSeconds / 2) return error;
    const failure = error.code === 'connectionLost' ? 'the connection was lost' : 'the server stopped sending';
    const advice = this.window.countsBytes
      ? `Raise write_deadline in the server's configuration to "${Math.ceil((2 * this.window.bytes) / bytesPerSecond)}s", ` +
        'or upgrade to nats-server 2.12.5 or later, which supports smaller windows.'
      : `Lower the option ${optionName('windowSize')}, or raise write_deadline in the server's configuration.`;
    const text =
      `Stream ${stream}: ${failure} in the middle of the snapshot, probably because the network ` +
      `(${formatBytes(Math.round(bytesPerSecond))}/s) is too slow for a window of ${formatBytes(this.window.bytes)}.`;
    return new BackupError(error.code, `${text} ${advice}`, { option: 'windowSize', cause: error });
  }
}

/** Returns whether a snapshot failed because its window is too large for the network. */
export function isSlowNetworkError(error: unknown): boolean {
  return isBackupError(error) && error.option === 'windowSize';
}
