import { createHash } from 'node:crypto';
import { NatsError, type ConsumerInfo, type JetStreamManager, type NatsConnection } from 'nats';
import { inParallel } from '../../src/engine/util/async/inParallel';
import { withClient } from '../support/streams/sampleStreams';

/** The contents of a stream, as read by an independent client. */
export interface StreamContents {
  /** Creation time, as the server reports it. */
  created: string;
  /** A hash of each message with its subject, headers and time, by sequence. */
  messages: ReadonlyMap<number, string>;
  /** The sequence of the newest message of each subject. */
  latestSeqBySubject: ReadonlyMap<string, number>;
  /** The ack floor of each consumer, as a stream sequence. */
  consumers: ReadonlyMap<string, number>;
}

const notFoundCodes = [10037, 10057, 10059];

/**
 * Reads all streams of an account, keyed by name. The value is undefined for a stream that is listed but cannot be
 * found.
 */
export async function readAccount(url: string): Promise<Map<string, StreamContents | undefined>> {
  return await withClient(url, async (nc, jsm) => {
    const names = await jsm.streams.names().next();
    const contents = await inParallel(names, 1, (name) => ignoreNotFound(() => readStream(nc, jsm, name)));
    return new Map(names.map((name, index) => [name, contents[index]]));
  });
}

async function readStream(nc: NatsConnection, jsm: JetStreamManager, name: string): Promise<StreamContents> {
  const { created, state } = await jsm.streams.info(name);
  const sequences = Array.from({ length: state.last_seq - state.first_seq + 1 }, (_, index) => state.first_seq + index);
  const messages = new Map<number, string>();
  const latest = new Map<string, number>();
  await inParallel(state.messages === 0 ? [] : sequences, 32, async (seq) => {
    const found = await ignoreNotFound(() => jsm.streams.getMessage(name, { seq }));
    if (found === undefined) return;
    latest.set(found.subject, Math.max(seq, latest.get(found.subject) ?? 0));
    const headers = found.header.keys().map((key) => [key, found.header.values(key)]);
    const hash = createHash('sha256').update(JSON.stringify([found.subject, found.timestamp, headers]));
    messages.set(seq, hash.update(found.data).digest('hex').slice(0, 16));
  });
  // Use a raw request, because the client library omits consumers that have no leader yet, which makes them look
  // deleted.
  const reply = await nc.request(`$JS.API.CONSUMER.LIST.${name}`, '', { timeout: 10_000 });
  const { consumers, missing = [] } = reply.json<{ consumers?: ConsumerInfo[]; missing?: string[] }>();
  if (consumers === undefined || missing.length > 0)
    throw new Error(`Cannot list the consumers of ${name}: ${reply.string()}`);
  return {
    created,
    messages: new Map([...messages].sort(([a], [b]) => a - b)),
    latestSeqBySubject: latest,
    consumers: new Map(consumers.map((each) => [each.name, each.ack_floor.stream_seq])),
  };
}

async function ignoreNotFound<T>(operation: () => Promise<T>): Promise<T | undefined> {
  try {
    return await operation();
  } catch (error) {
    if (error instanceof NatsError && notFoundCodes.includes(error.api_error?.err_code ?? 0)) return undefined;
    throw error;
  }
}
