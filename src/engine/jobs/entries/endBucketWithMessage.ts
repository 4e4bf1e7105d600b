import { lifetimeOf } from '../../archive/bytes/messageTtl';
import { BackupError, toBackupError } from '../../errors';
import type { Bucket, StreamConfig, StreamInfo } from '../../model';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { countMessagesBySubject } from '../../nats/api/streamDetails';
import { hasNoResponders } from '../../nats/messages/publishToStream';
import type { RawMessage } from '../../nats/messages/storedMessages';
import type { Advice } from '../../nextStep';
import type { Emit } from '../../progress';
import { canEvict, findExceededLimit, measureEntry, measureWrite } from '../../transfer/entries/restore/bucketCapacity';
import { buildEntryHeaders, ttlHeader, WritableBucket } from '../../transfer/entries/restore/writableBucket';
import { headerOf, originalTimeHeader, toRevision, writeTimeOf } from '../../transfer/entries/revisions';
import { ServerBucket } from '../../transfer/entries/serverBucket';
import { neverAborted } from '../../util/async/abort';
import { retry } from '../../util/async/retry';
import { bucketOf } from '../../util/bucketNames';
import { listFollowerLinks, readFollowerPosition } from '../server/followerLinks';
import { withApi, type ServerTarget } from '../server/withApi';

/** Time in milliseconds that the other servers of a cluster get to learn the subjects of a stream that was just opened. */
const routingTimeoutMs = 5000;

interface BucketEnd {
  /** A warning if a client would still wait for the last sequence. */
  advice?: Advice;
  /** Whether the repeated entry has removed an older revision from a full history. */
  hasEvictedRevision?: boolean;
}

/**
 * Writes the newest entry of a KV bucket once more if its last sequence has no message. Some clients, such as kine, read
 * up to that sequence before they start. Call this once the restored bucket has been compared and accepts writes.
 * Never throws, because the bucket has been restored.
 *
 * @param followerAhead A follower with newer entries that is restored later.
 */
export async function endBucketWithMessage(
  server: JetStreamApi | ServerTarget,
  stream: string,
  emit: Emit,
  followerAhead?: StreamConfig,
): Promise<BucketEnd> {
  const bucket = bucketOf(stream);
  if (bucket?.kind !== 'kv') return {};
  const write = (api: JetStreamApi) => repeatNewestEntry(api, bucket, emit, followerAhead);
  const written = server instanceof JetStreamApi ? write(server) : withApi(server, neverAborted, write);
  const end = await written.catch((error: unknown): BucketEnd => ({
    advice: { text: `${describeWaitingClient(bucket)} ${toBackupError(error).message}` },
  }));
  if (end.advice) emit({ kind: 'message', level: 'warning', text: end.advice.text, affectsResult: true });
  return end;
}

function describeWaitingClient({ name }: Bucket): string {
  return `Write any key to bucket ${name} if a client waits for its last sequence, which may have no message.`;
}

/** Returns advice if the entry was not written, because a follower would copy it over a newer value, which may be the only copy. */
async function repeatNewestEntry(
  api: JetStreamApi,
  bucket: Bucket,
  emit: Emit,
  followerAhead: StreamConfig | undefined,
): Promise<BucketEnd> {
  const server = await ServerBucket.open(api, bucket, false);
  const { config, state } = server.info;
  if (state.numDeleted === 0 || config.mirror !== undefined || config.sealed === true) return {};
  // A copy under another name can have the subjects of its original, and then has no entry of its own.
  const newest = await server.readNewest();
  if (newest === undefined || newest.seq >= state.lastSeq) return {};
  const follower = followerAhead ?? (await findFollowerAhead(api, config, newest.seq));
  if (follower !== undefined) return { advice: adviseOnFollower(bucket, config.name, follower) };
  const hasEvictedRevision = await hasFullHistory(api, server.info, newest.subject);
  const revision = await publishAgain(await WritableBucket.open(server, false), newest);
  if (revision === undefined) return {};
  const eviction = hasEvictedRevision ? ' That removed the oldest revision of its key.' : '';
  const text = `Wrote revision ${newest.seq} of bucket ${bucket.name} again as ${revision}, so that its last sequence has a message.${eviction}`;
  emit({ kind: 'message', level: 'info', text });
  return { hasEvictedRevision };
}

/** Returns false for a history of one revision, in which the repeated entry only takes the place of its original. */
async function hasFullHistory(api: JetStreamApi, info: StreamInfo, subject: string): Promise<boolean> {
  const history = Number(info.config['max_msgs_per_subject']);
  if (!(history > 1)) return false;
  return ((await countMessagesBySubject(api, info, () => undefined, subject)).get(subject) ?? 0) >= history;
}

/** Returns a follower that may have read past a sequence of its origin, preferably a mirror. */
async function findFollowerAhead(
  api: JetStreamApi,
  origin: StreamConfig,
  seq: bigint,
): Promise<StreamConfig | undefined> {
  const { streams } = await api.listStreams();
  const links = listFollowerLinks(streams).filter(({ link }) => link['name'] === origin.name);
  const ahead: StreamConfig[] = [];
  for (const each of links) {
    const position = await readFollowerPosition(api, each, origin);
    if (position === undefined || position > seq) ahead.push(each.follower.config);
  }
  return ahead.find(({ mirror }) => mirror !== undefined) ?? ahead[0];
}

function adviseOnFollower(bucket: Bucket, stream: string, { name, mirror }: StreamConfig): Advice {
  const finding = `${name} ${mirror ? 'has' : 'may have'} newer entries than bucket ${bucket.name}.`;
  if (mirror?.['name'] !== stream) return { text: `${finding} ${describeWaitingClient(bucket)}`, steps: [] };
  return {
    text: `${finding} To keep them, replace the bucket with that mirror before clients write to it. ${describeWaitingClient(bucket)}`,
    steps: [{ kind: 'promoteMirror', stream, mirror: name }],
  };
}

/** Returns the new revision, or undefined if a client has written the key first. */
async function publishAgain(target: WritableBucket, message: RawMessage): Promise<bigint | undefined> {
  const { config, state } = target.server.info;
  const newest = toRevision(target.server, message);
  const headers = [
    ...buildEntryHeaders(newest, config, message.seq),
    [originalTimeHeader, writeTimeOf(newest)] as const,
  ];
  const added = measureWrite(target, newest, newest, measureEntry(target, newest, newest, headers));
  const peak = { messages: state.messages + added.messages, bytes: state.bytes + added.bytes };
  const isServerMarker = headerOf(newest, 'Nats-Marker-Reason') !== undefined;
  if (isServerMarker || lifetimeOf(config, headerOf(newest, ttlHeader)) !== Infinity)
    throw skippedError('extend its TTL');
  if (canEvict(config) && findExceededLimit(config, peak)) throw skippedError('evict another key');
  if (config['republish']) throw skippedError('republish it as a change');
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
