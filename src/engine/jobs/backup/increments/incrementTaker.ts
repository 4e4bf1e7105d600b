import { maxSmallTransfersPerWorker } from '../../../transfer/threads/workerPool';
import { InFlightLimiter, maxSmallStreamBytes } from '../../run/inFlightLimiter';
import type { DataBackupRun } from '../backupRequest';
import type { ListedStream, StreamBackup } from '../buildBackupManifest';
import { mayRejectSnapshot } from '../mayRejectSnapshot';
import type { OutageRetries } from '../outageRetries';
import { maxMediumBytesInFlight, type SizeClass } from '../sizeClass';
import { backUpThroughConsumer, estimateNewBytes, type CompletedRead, type StreamRead } from './backUpThroughConsumer';
import type { FindPredecessor, Predecessor } from './findPredecessors';
import { findMemoryReadObstacle, findReaderObstacle, fullFormatOf, planIncrement } from './planIncrement';

/** Maximum total bytes in flight for small increments. */
const maxInFlightBytes = 4 * 1024 * 1024;
/** Divisor for the part of a medium increment that counts as in flight. Its consumer fits each request to the throughput. */
const requestsPerMediumRead = 4;

export interface PlannedIncrement extends StreamRead {
  predecessor: Predecessor;
}

/**
 * Takes the backups of a run that use a temporary consumer instead of a snapshot. Their files are not flushed. If a
 * method cannot back up a stream in this way, it returns a sentence that explains why.
 *
 * On nats-server 2.9, the increment of a stream whose restore has skipped sequences waits 30 seconds and then becomes a
 * full backup, until the stream has a new message.
 */
export class IncrementTaker {
  private readonly smallReads = new InFlightLimiter({ streams: maxSmallTransfersPerWorker, bytes: maxInFlightBytes });
  private readonly mediumReads = new InFlightLimiter({
    streams: maxSmallTransfersPerWorker,
    bytes: maxMediumBytesInFlight / requestsPerMediumRead,
  });

  constructor(
    private readonly run: DataBackupRun,
    private readonly retries: OutageRetries,
  ) {}

  async plan(backup: ListedStream, findPredecessor: FindPredecessor): Promise<PlannedIncrement | string> {
    const findObstacle = mayRejectSnapshot(this.run.api, backup.info) ? findMemoryReadObstacle : findReaderObstacle;
    const predecessor = (await findObstacle(backup, this.run)) ?? findPredecessor(backup.info.config.name);
    if (typeof predecessor === 'string') return predecessor;
    const format = fullFormatOf(this.run.api, backup);
    const parent = planIncrement(predecessor, format, this.run.request);
    return typeof parent === 'string'
      ? parent
      : { backup, format, parent, predecessor, previousSample: predecessor.entry.sample };
  }

  /** @throws BackupError if a full backup should not be attempted either */
  async take(plan: PlannedIncrement, sizeClass: SizeClass, isRetry: boolean): Promise<StreamBackup | string> {
    const outcome = await (sizeClass === 'medium' ? this.readMedium(plan, isRetry) : this.read(plan, isRetry));
    return typeof outcome === 'string' ? outcome : linkTo(plan.predecessor, outcome.saved, outcome.after);
  }

  /** Reads all messages of a memory stream. Throws like {@link take}. */
  async readMemoryStream(backup: ListedStream, isRetry: boolean): Promise<StreamBackup | string> {
    const read: StreamRead = { backup, format: 'v2', parent: undefined };
    const outcome = (await findMemoryReadObstacle(backup, this.run)) ?? (await this.read(read, isRetry));
    return typeof outcome === 'string' ? outcome : outcome.saved;
  }

  private async read(read: StreamRead, isRetry: boolean): Promise<CompletedRead | string> {
    const bytes = estimateNewBytes(read);
    if (bytes > maxSmallStreamBytes) return await backUpThroughConsumer(read, this.run, 'large', isRetry);
    const transfer = () => this.readAfterWait(read, 'small', isRetry);
    return await this.smallReads.run(bytes, transfer, (outcome) => (typeof outcome === 'string' ? 0 : bytes));
  }

  private async readMedium(read: StreamRead, isRetry: boolean): Promise<CompletedRead | string> {
    const bytes = estimateNewBytes(read);
    const share = Math.max(maxSmallStreamBytes, Math.ceil(bytes / requestsPerMediumRead));
    const transfer = () => this.readAfterWait(read, 'medium', isRetry);
    // The estimate includes messages that were overwritten, and would make a slow network seem fast.
    return await this.mediumReads.run(share, transfer, (outcome) =>
      typeof outcome === 'string' ? 0 : outcome.saved.result.uncompressedBytes,
    );
  }

  /** The stream's server may have failed during the wait for a limiter, and each unanswered request would take its full timeout. */
  private async readAfterWait(
    read: StreamRead,
    sizeClass: SizeClass,
    isRetry: boolean,
  ): Promise<CompletedRead | string> {
    await this.retries.assertMayHaveLeader(read.backup.info.config.name);
    return await backUpThroughConsumer(read, this.run, sizeClass, isRetry);
  }
}

function linkTo({ entry, reference, depth }: Predecessor, saved: StreamBackup, after: number): StreamBackup {
  const messages = saved.result.increment?.messages ?? 0;
  // An increment without messages adds nothing that its successor needs, so it is left out of the chain.
  const parent = entry.increment?.messages === 0 ? entry.increment.parent : reference;
  return { ...saved, link: { increment: { messages, after, parent }, depth: depth + 1 } };
}
