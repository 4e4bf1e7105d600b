import { BackupError, toBackupError, type PlainError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { toStreamState } from '../../../nats/api/replies';
import { isBlockGone } from '../../../nats/api/serverTexts';
import { poll } from '../../../util/async/retry';
import { describeSkippedBlocks } from '../../source/describeOmittedBlock';
import { mayHaveCutBatch, type Snapshot } from './completeSnapshot';

const maxAttempts = 4;

/** Duration above which a snapshot is not repeated for a cut batch. The stream would fill its last block again, and that cuts one too. */
const maxRetakenSeconds = 10;

const removalPollIntervalMs = 25;

const advice =
  'Servers before 2.15 skip a block of messages if the stream removes another block during the snapshot. ' +
  'Back up the stream when it is less busy, or upgrade the server.';

interface RetakeContext {
  api: JetStreamApi;
  /** Removes the files of the last snapshot. */
  discard: () => Promise<void>;
  log: (level: 'info' | 'warning', text: string) => void;
  signal: AbortSignal;
}

/**
 * Takes snapshots until the server skips no block, and cuts no atomic batch that cannot be completed. See `findBlockGap` for the
 * first fault. The last attempt is returned even if it lacks a block, which {@link findSkippedBlockError} then reports.
 *
 * @throws BackupError `changedMeanwhile` if the last attempt is not a valid archive, because it was aborted or has a block twice.
 */
export async function retakeUntilNoBlockIsSkipped(
  name: string,
  takeSnapshot: () => Promise<Snapshot>,
  context: RetakeContext,
): Promise<Snapshot> {
  for (let attempts = 1; ; attempts += 1) {
    const snapshot = await takeSnapshot().catch((error: unknown) => {
      if (!isBlockGone(toBackupError(error))) throw error;
      return undefined;
    });
    if (snapshot && !mayHaveSkippedBlock(snapshot)) {
      if (attempts === maxAttempts || !(await shouldRetakeForBatch(snapshot, context.api))) return snapshot;
      context.log('info', `Retrying the backup of stream ${name}, because its snapshot ended inside an atomic batch.`);
      await context.discard();
      continue;
    }
    if (attempts === maxAttempts) {
      if (snapshot && snapshot.summary.blockGap?.hasRepeatedBlock !== true) return snapshot;
      const text = `Stream ${name} was not backed up, because the server may have skipped messages in each of ${attempts} snapshots.`;
      throw new BackupError('changedMeanwhile', `${text} ${advice}`);
    }
    context.log('warning', `Retrying the backup of stream ${name}, because the server may have skipped messages.`);
    await context.discard();
    if (snapshot) await waitForBlockRemoval(snapshot, context);
  }
}

/** Returns the error that makes a backup incomplete if its snapshot may lack a block. */
export function findSkippedBlockError(snapshot: Snapshot): PlainError | undefined {
  if (!mayHaveSkippedBlock(snapshot)) return undefined;
  const { name } = snapshot.config;
  const [text = `The backup of stream ${name} may be missing messages.`] = describeSkippedBlocks(snapshot.summary);
  return { code: 'changedMeanwhile', message: `${text} ${advice}` };
}

/** Only a V2 archive can be extended by the rest of a batch. */
async function shouldRetakeForBatch(snapshot: Snapshot, api: JetStreamApi): Promise<boolean> {
  const { summary, seconds } = snapshot;
  if (summary.format !== 'v1' || summary.openBatch === undefined || seconds > maxRetakenSeconds) return false;
  const live = await api.findStream(snapshot.config.name).catch(() => undefined);
  return mayHaveCutBatch(snapshot, live?.state);
}

function mayHaveSkippedBlock({ summary, state }: Snapshot): boolean {
  const { omitted, hasRepeatedBlock = false, lastBlockFirstSeq = 0n } = summary.blockGap ?? {};
  if (omitted !== undefined || hasRepeatedBlock) return true;
  // Server 2.9 has no index, but removes messages during a snapshot only in a purge. The signs are therefore missing
  // messages, and a block that was created after the snapshot began.
  const announced = toStreamState(state);
  const lacksMessages = summary.messages < announced.messages + Number(summary.lastSeq - announced.lastSeq);
  return lacksMessages && lastBlockFirstSeq > announced.lastSeq;
}

/**
 * Waits until a stream that continually removes its oldest messages has removed a block, but no longer than the snapshot
 * took. The server's list of blocks then has no spare capacity, so it copies the list when it adds the next block. That
 * protects a snapshot that starts in between from all later removals.
 */
async function waitForBlockRemoval(
  { config, summary, seconds }: Snapshot,
  { api, signal }: RetakeContext,
): Promise<void> {
  if (!removesOldestMessages(config)) return;
  const deadline = performance.now() + seconds * 1000;
  // The next snapshot reports an unreachable server or a deleted stream.
  const readFirstSeq = async () => (await api.findStream(config.name).catch(() => undefined))?.state.firstSeq;
  const startSeq = await readFirstSeq();
  const blockEnd = summary.blockGap?.blockEnds.find((end) => startSeq !== undefined && end >= startSeq);
  if (blockEnd === undefined) return;
  await poll(readFirstSeq, {
    isDone: (firstSeq) => firstSeq === undefined || firstSeq > blockEnd || performance.now() > deadline,
    delayMs: removalPollIntervalMs,
    abort: { signal, what: `The backup of stream ${config.name}` },
  });
}

function removesOldestMessages(config: StreamConfig): boolean {
  const limits = [config['max_age'], config['max_bytes'], config['max_msgs']];
  return (config.retention ?? 'limits') !== 'limits' || limits.some((limit) => Number(limit) > 0);
}
