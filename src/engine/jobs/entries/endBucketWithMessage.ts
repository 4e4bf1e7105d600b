import { lifetimeOf } from '../../archive/bytes/messageTtl';
import { BackupError, toBackupError } from '../../errors';
import type { Bucket } from '../../model';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { hasNoResponders } from '../../nats/messages/publishToStream';
import type { RawMessage } from '../../nats/messages/storedMessages';
import type { Emit } from '../../progress';
import { canEvict, findExceededLimit, measureWrite } from '../../transfer/entries/restore/bucketCapacity';
import { buildEntryHeaders, ttlHeader, WritableBucket } from '../../transfer/entries/restore/writableBucket';
import { headerOf, originalTimeHeader, toRevision, writeTimeOf } from '../../transfer/entries/revisions';
import { ServerBucket } from '../../transfer/entries/serverBucket';
import { neverAborted } from '../../util/async/abort';
import { retry } from '../../util/async/retry';
import { bucketOf } from '../../util/bucketNames';
import { withApi, type ServerTarget } from '../server/withApi';

/** Time in milliseconds that the other servers of a cluster get to learn the subjects of a stream that was just opened. */
const routingTimeoutMs = 5000;

/**
 * Writes the newest entry of a KV bucket once more if its last sequence has no message. Some clients, such as kine, read
 * up to that sequence before they start. Call this once the restored bucket has been compared and accepts writes.
 *
 * @returns A warning if such a client would still wait. Never throws, because the bucket has been restored.
 */
export async function endBucketWithMessage(
  server: JetStreamApi | ServerTarget,
  stream: string,
  emit: Emit,
): Promise<string[]> {
  const bucket = bucketOf(stream);
  if (bucket?.kind !== 'kv') return [];
  const write = (api: JetStreamApi) => repeatNewestEntry(api, bucket, emit);
  try {
    await (server instanceof JetStreamApi ? write(server) : withApi(server, neverAborted, write));
    return [];
  } catch (error) {
    const text =
      `Write any key to bucket ${bucket.name} if a client waits for its last sequence, which may have no message. ` +
      toBackupError(error).message;
    emit({ kind: 'message', level: 'warning', text, affectsResult: true });
    return [text];
  }
}

async function repeatNewestEntry(api: JetStreamApi, bucket: Bucket, emit: Emit): Promise<void> {
  const server = await ServerBucket.open(api, bucket, false);
  const { config, state } = server.info;
  if (state.numDeleted === 0 || config.mirror !== undefined || config.sealed === true) return;
  // A copy under another name can have the subjects of its original, and then has no entry of its own.
  const newest = await server.readNewest();
  if (newest === undefined || newest.seq >= state.lastSeq) return;
  const revision = await publishAgain(await WritableBucket.open(server, false), newest);
  if (revision === undefined) return;
  const text = `Wrote revision ${newest.seq} of bucket ${bucket.name} again as ${revision}, so that its last sequence has a message.`;
  emit({ kind: 'message', level: 'info', text });
}

/** Returns the new revision, or undefined if a client has written the key first. */
async function publishAgain(target: WritableBucket, message: RawMessage): Promise<bigint | undefined> {
  const { config, state } = target.server.info;
  const newest = toRevision(target.server, message);
  const headers = [
    ...buildEntryHeaders(newest, config, message.seq),
    [originalTimeHeader, writeTimeOf(newest)] as const,
  ];
  const added = measureWrite(target, newest, newest, headers);
  const peak = { messages: state.messages + added.messages, bytes: state.bytes + added.bytes };
  const isServerMarker = headerOf(newest, 'Nats-Marker-Reason') !== undefined;
  if (isServerMarker || lifetimeOf(config, headerOf(newest, ttlHeader)) !== Infinity)
    throw skippedError('extend its TTL');
  if (canEvict(config) && findExceededLimit(config, peak)) throw skippedError('evict another key');
  // After a restart, a server resumes each source from the header of its last message.
  if (config.sources?.length && headerOf(newest, 'Nats-Stream-Source'))
    throw skippedError('lose the position of its source');
  const deadline = performance.now() + (target.server.api.clustered ? routingTimeoutMs : 0);
  try {
    return await retry(() => target.publishEntry(newest.id, headers, message.body), {
      delayMs: 50,
      shouldRetry: (error) => hasNoResponders(toBackupError(error)) && performance.now() < deadline,
    });
  } catch (error) {
    if (toBackupError(error).code === 'changedMeanwhile') return undefined;
    throw error;
  }
}

function skippedError(effect: string): BackupError {
  return new BackupError('notSupported', `Its newest entry was not written again, because that could ${effect}.`);
}
