import { BackupError, toBackupError, type ErrorCode } from '../../errors';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { nextMessage } from '../../nats/api/storedMessages';
import type { RunEvent } from '../../progress';
import { throwIfAborted } from '../../util/abort';
import { stringifyJson } from '../../util/json/losslessJson';
import { DeletionUnknown } from './deletionErrors';
import { save, type SaveRequest } from './saveFirst';
import { assertWayBack } from './wayBack';
import { withApi } from './withApi';

/** What is to go of a stream that stays. */
export type RemovalWithin =
  /** @param subject only of this one, with `*` and `>` for any */
  | { kind: 'messages'; subject?: string }
  /** @param time of the message that somebody saw: a stream that was made anew has another one at that sequence */
  | { kind: 'message'; seq: bigint; time?: string }
  | { kind: 'consumer'; consumer: string };

/** What is known before a backup. */
interface Found {
  lastSeq: bigint;
  /** Differs once the removal would take something that the backup may lack. */
  stamp: string;
}

/** A request that ends so was sent, and may have been carried out. */
const unanswered: readonly ErrorCode[] = ['timeout', 'connectionLost', 'cancelled'];

/**
 * Deletes something in a stream; after a backup only what was there before it.
 *
 * @param saved told the folder of the backup
 * @throws BackupError where nothing was deleted, {@link DeletionUnknown} where nobody can tell
 */
export async function removeWithin(
  request: SaveRequest & { removal: RemovalWithin; backUpFirst: boolean },
  stream: string,
  saved: (directory: string) => void,
  emit: (event: RunEvent<never>) => void,
  signal: AbortSignal,
): Promise<{ messages?: number }> {
  const { removal, backUpFirst } = request;
  const before = backUpFirst ? await withApi(request, signal, (api) => find(api, stream, removal)) : undefined;
  if (backUpFirst) {
    const directory = await save(request, stream, emit, signal);
    saved(directory);
    await assertWayBack(request, directory, stream, emit, signal);
  }
  return await withApi(request, signal, async (api) => {
    const { stamp } = await find(api, stream, removal);
    if (before !== undefined && stamp !== before.stamp) {
      const text =
        `Stream ${stream} changed while it was saved, so the backup may lack what would be deleted. ` +
        `Stop whoever publishes to it or changes it, then try again.`;
      throw new BackupError('changedMeanwhile', text);
    }
    throwIfAborted(signal, `Deleting in stream ${stream}`);
    return await remove(api, stream, removal, before?.lastSeq).catch((thrown: unknown) => {
      const error = toBackupError(thrown);
      throw unanswered.includes(error.code) ? new DeletionUnknown(error.code, error.message, { cause: error }) : error;
    });
  });
}

/** @throws BackupError where what is to go is not there */
async function find(api: JetStreamApi, stream: string, removal: RemovalWithin): Promise<Found> {
  const { created, config, state } = await api.streamInfo(stream);
  const found = (...parts: unknown[]) => ({ lastSeq: state.lastSeq, stamp: stringifyJson([created, ...parts]) });
  if (removal.kind === 'messages') return found();
  if (removal.kind === 'consumer') {
    const consumer = await api.findConsumer(stream, removal.consumer);
    if (consumer === undefined) {
      const text = `Stream ${stream} has no consumer ${removal.consumer}.`;
      throw new BackupError('invalidOption', text, { option: 'consumer' });
    }
    // With a consumer of an interest stream go the messages that only it was waiting for.
    return found(consumer.created, consumer.config, config.retention === 'interest' ? state.lastSeq : 0);
  }
  const { seq, time } = removal;
  const message = seq > state.lastSeq ? undefined : await nextMessage(api, stream, seq);
  if (message?.seq !== seq) {
    throw new BackupError('invalidOption', `Stream ${stream} has no message ${seq}.`, { option: 'seq' });
  }
  if (time === undefined || time === message.time) return found(message.time);
  const text = `Message ${seq} of stream ${stream} is not the one that was shown. Read the messages again.`;
  throw new BackupError('changedMeanwhile', text);
}

/** @param lastSeq no later message is purged */
async function remove(
  api: JetStreamApi,
  stream: string,
  removal: RemovalWithin,
  lastSeq: bigint | undefined,
): Promise<{ messages?: number }> {
  switch (removal.kind) {
    case 'messages': {
      // Asked to purge what is before sequence 1, nats-server 2.9 purges everything.
      if (lastSeq === 0n) return { messages: 0 };
      const before = lastSeq === undefined ? {} : { before: lastSeq + 1n };
      return { messages: await api.purgeStream(stream, { ...removal, ...before }) };
    }
    case 'consumer':
      await api.deleteConsumer(stream, removal.consumer);
      return {};
    case 'message':
      await api.deleteMessage(stream, removal.seq);
      return { messages: 1 };
  }
}
