import assert from 'node:assert/strict';
import { AckPolicy, headers, type JetStreamManager, type NatsConnection } from 'nats';
import type { ReplaceRequest } from '../../../src/engine/jobs/restore/replace/replaceStream';
import { useTempDir } from '../disk/tempDir';
import { connectTestClient } from '../servers/testClient';
import { deleteStream } from '../streams/sampleStreams';
import { backUpStream, planReplace, readPayloads, runReplace } from './replaceRun';

/** Returns `prefix1`, `prefix2` and so on. */
export function numbered(prefix: string, last: number, first = 1): string[] {
  return Array.from({ length: last - first + 1 }, (_, index) => `${prefix}${first + index}`);
}

/** The steps of a merge test with the stream ORDERS. Each test starts without streams. Call this inside a `describe`. */
export function useMergeSite(url: () => string) {
  const temp = useTempDir();
  let nc: NatsConnection;
  let jsm: JetStreamManager;
  beforeEach(async () => {
    nc = await connectTestClient({ servers: url() });
    jsm = await nc.jetstreamManager({ timeout: 30_000 });
    for (const name of await jsm.streams.names().next()) await deleteStream(url(), name);
  });
  afterEach(() => nc.close());
  const js = () => nc.jetstream({ timeout: 30_000 });
  const create = (config: object = {}) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.*'], ...config });
  const plan = async (source: string, options: Partial<ReplaceRequest> = {}) => {
    const replace = await planReplace(
      url(),
      'ORDERS',
      { source, safetyFolder: temp('sets') },
      { existing: 'merge', ...options },
    );
    const [planned] = replace.plan.streams;
    assert.ok(planned);
    return { ...planned, run: () => runReplace(replace) };
  };
  return {
    temp,
    js,
    nc: () => nc,
    jsm: () => jsm,
    create,
    plan,
    async recreate(config: object = {}) {
      await deleteStream(url(), 'ORDERS');
      await create(config);
    },
    /** Returns the last sequence. */
    async publish(payloads: readonly string[], subject = 'orders.eu', fields: Record<string, string> = {}) {
      const publishOne = (payload: string) => {
        const all = headers();
        for (const [name, value] of Object.entries({ Trace: payload.slice(0, 10), ...fields })) all.set(name, value);
        return js().publish(subject, payload, { headers: all });
      };
      return (await Promise.all(payloads.map(publishOne))).at(-1)?.seq;
    },
    backUp: (stream = 'ORDERS') => backUpStream(url(), stream, temp('sets')),
    purge: (seq?: number) => jsm.streams.purge('ORDERS', seq === undefined ? undefined : { seq }),
    payloads: () => readPayloads(url(), 'ORDERS'),
    addConsumer: (name: string, config: object = {}) =>
      jsm.consumers.add('ORDERS', { durable_name: name, ack_policy: AckPolicy.Explicit, ...config }),
    /** Receives and acknowledges `count` messages, or else all that the consumer has left. */
    async consume(name: string, count = Infinity) {
      const consumer = await js().consumers.get('ORDERS', name);
      const received: string[] = [];
      while (received.length < count) {
        const { num_pending: pending, num_ack_pending: unacknowledged, config } = await consumer.info();
        if (pending + unacknowledged === 0) break;
        const message = await consumer.next({ expires: 10_000 });
        assert.ok(message, `${name} stalled after ${received.join()}`);
        if (config.ack_policy !== AckPolicy.None) await message.ackAck();
        received.push(message.string());
      }
      return received;
    },
    /** Merges a backup, and asserts that the result was read back and matches. */
    async merge(source: string, options: Partial<ReplaceRequest> = {}) {
      const { outcome, compared, error, differences, merged, ...result } = await (await plan(source, options)).run();
      assert.deepEqual([outcome, compared, error, differences], ['restored', 'equal', undefined, []]);
      assert.ok(merged);
      return { ...merged, savedIn: result.replaced?.savedIn ?? '', warnings: result.warnings?.join('\n') ?? '' };
    },
    async assertNothingToMerge(source: string) {
      const { action, error, run } = await plan(source);
      assert.equal(action, 'skip', error?.message);
      const { outcome, replaced } = await run();
      assert.deepEqual([outcome, replaced], ['skipped', undefined]);
    },
  };
}
