import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, StorageType, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import type { RestoreRequest } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { waitTimeoutMs } from '../../../support/waitTimeout';
import { eachServer } from '../../../support/servers/eachServer';
import { hasArchiveV2 } from '../../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../../support/streams/sampleStreams';

eachServer('a restored sourcing stream', (server, version) => {
  const folder = useTempDir();
  const settings = () => plainSettings(server().url);
  const withServerClient = <T>(body: Parameters<typeof withClient<T>>[1]) => withClient(server().url, body);
  /**
   * Whether the server is older than 2.10, in which case a stream can have only one source per name and no subject
   * transforms.
   */
  const isBefore210 = version.startsWith('2.9.');

  const addStream = (config: Partial<StreamConfig> & { name: string }) =>
    withServerClient((_, jsm) => jsm.streams.add({ storage: StorageType.File, ...config }));
  const publish = (subject: string, first: number, last: number) =>
    withServerClient(async (nc) => {
      for (let id = first; id <= last; id += 1) await nc.jetstream().publish(`${subject}.${id % 2}`, `${id}`);
    });
  /** Returns every message formatted as `subject body`. */
  const readFormattedMessages = async (name: string) => {
    const { messages } = await readStream(server().url, name);
    return messages.map(({ subject, body }) => `${subject} ${Buffer.from(body, 'base64').toString()}`);
  };
  /**
   * Waits for the last expected message, then asserts that the stream has exactly the expected messages. Messages
   * arrive in the origin's order, so none can arrive later.
   */
  const assertMessages = async (name: string, expected: string[]) => {
    const last = expected.at(-1) ?? '';
    const messages = await eventually(async () => {
      const found = await readFormattedMessages(name);
      assert.ok(found.includes(last), `${name} has ${found.join(', ')}, and not ${last}`);
      return found;
    });
    assert.deepEqual(messages, expected, name);
  };
  const buildExpectedOrders = (first: number, last: number, subject = (id: number) => `orders.${id % 2}`) =>
    Array.from({ length: last - first + 1 }, (_, index) => `${subject(first + index)} ${first + index}`);
  const buildExpectedOddOrders = (first: number, last: number) =>
    buildExpectedOrders(first, last).filter((text) => text.startsWith('orders.1'));
  const backUp = async (...streams: string[]) =>
    (await runBackup(backupRequest(settings(), folder('backups'), streams.length === 0 ? {} : { streams }))).result
      .directory ?? '';
  const restore = async (source: string, more: Partial<RestoreRequest> = {}) => {
    const { plan, result } = await runRestore(restoreRequest(settings(), source, more));
    for (const stream of result.streams) assert.equal(stream.outcome, 'restored', JSON.stringify(stream));
    return { plan, result };
  };
  const deleteAllStreams = () =>
    withServerClient(async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    });

  beforeEach(async () => {
    await addStream({ name: 'ORDERS', subjects: ['orders.*'] });
    await publish('orders', 1, 5);
  });
  afterEach(deleteAllStreams);

  it('has every message once if the entire account is restored @versions', async () => {
    await addStream({ name: 'OTHERS', subjects: ['others.*'] });
    await publish('others', 1, 2);
    const splitSources = isBefore210
      ? [{ name: 'ORDERS', filter_subject: 'orders.1' }]
      : [
          { name: 'ORDERS', filter_subject: 'orders.1' },
          { name: 'ORDERS', subject_transforms: [{ src: 'orders.0', dest: 'even' }] },
        ];
    await addStream({ name: 'ALL', subjects: ['own.*'], sources: [{ name: 'ORDERS' }] });
    await addStream({ name: 'CHAIN', sources: [{ name: 'ALL' }] });
    await addStream({ name: 'HALVES', sources: splitSources });
    await addStream({ name: 'BOTH', sources: [{ name: 'ORDERS' }, { name: 'OTHERS' }] });
    await addStream({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
    await addStream({ name: 'DONE', retention: RetentionPolicy.Workqueue, sources: [{ name: 'ORDERS' }] });
    await assertMessages('DONE', buildExpectedOrders(1, 5));
    await withServerClient(async (nc, jsm) => {
      await jsm.consumers.add('DONE', { durable_name: 'WORKER', ack_policy: AckPolicy.Explicit });
      const worker = await nc.jetstream().consumers.get('DONE', 'WORKER');
      for await (const job of await worker.fetch({ max_messages: 5, expires: waitTimeoutMs })) await job.ackAck();
    });
    await assertMessages('CHAIN', buildExpectedOrders(1, 5));
    const before = new Map<string, string[]>();
    for (const name of ['HALVES', 'BOTH']) {
      const expectedCount = name === 'BOTH' ? 7 : isBefore210 ? 3 : 5;
      before.set(
        name,
        await eventually(async () => {
          const found = await readFormattedMessages(name);
          assert.equal(found.length, expectedCount);
          return found;
        }),
      );
    }
    await assertMessages('MIRROR', buildExpectedOrders(1, 5));

    const set = await backUp();
    await deleteAllStreams();
    const { result } = await restore(set);
    await publish('orders', 6, 9);
    await publish('others', 3, 4);

    await assertMessages('ORDERS', buildExpectedOrders(1, 9));
    await assertMessages('ALL', buildExpectedOrders(1, 9));
    await assertMessages('CHAIN', buildExpectedOrders(1, 9));
    await assertMessages('MIRROR', buildExpectedOrders(1, 9));
    await assertMessages('DONE', buildExpectedOrders(6, 9));
    const more = {
      HALVES: [...buildExpectedOddOrders(6, 9), ...(isBefore210 ? [] : ['even 6', 'even 8'])],
      BOTH: [...buildExpectedOrders(6, 9), 'others.1 3', 'others.0 4'],
    };
    for (const [name, newMessages] of Object.entries(more)) {
      const expected = [...(before.get(name) ?? []), ...newMessages].sort();
      await eventually(async () => {
        const found = await readFormattedMessages(name);
        for (const message of newMessages) assert.ok(found.includes(message), `${name} has ${found.join()}`);
        assert.deepEqual(found.sort(), expected, name);
      });
    }
    const explanations = result.streams.flatMap(({ name, explained }) =>
      explained.map(({ what, actual }) => [name, what, actual]),
    );
    if (!hasArchiveV2(version)) return assert.deepEqual(explanations, []);
    assert.deepEqual(
      explanations.filter(([name]) => name === 'ALL' || name === 'DONE'),
      [
        ['ALL', 'source ORDERS: opt_start_seq', '6'],
        ['DONE', 'source ORDERS: opt_start_seq', '6'],
      ],
    );
  });

  it('receives every message of an origin that was restored earlier', async () => {
    await addStream({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    await assertMessages('ALL', buildExpectedOrders(1, 5));
    const set = await backUp('ALL');
    await publish('orders', 6, 7);
    const origin = await backUp('ORDERS');
    await deleteAllStreams();
    await restore(origin);
    await publish('orders', 8, 9);
    await restore(set);
    await assertMessages('ALL', buildExpectedOrders(1, 9));
  });

  it('resumes from an origin that was never deleted', async () => {
    await addStream({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    await assertMessages('ALL', buildExpectedOrders(1, 5));
    const set = await backUp('ALL');
    await deleteStream(server().url, 'ALL');
    await publish('orders', 6, 9);
    const { result } = await restore(set);
    assert.deepEqual(
      result.streams[0]?.explained.filter(({ what }) => what.startsWith('source')),
      [],
    );
    await assertMessages('ALL', buildExpectedOrders(1, 9));
  });

  it('is backed up before its origin, so that concurrent publishing never puts it ahead', async () => {
    await addStream({ name: 'ODD', sources: [{ name: 'ORDERS', filter_subject: 'orders.1' }] });
    await addStream({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
    let published = 0;
    let isPublishing = true;
    const publishing = withServerClient(async (nc) => {
      for (; isPublishing; published += 1) await nc.jetstream().publish('orders.1', 'busy');
    });
    await eventually(() => assert.ok(published > 100));
    const set = await backUp().finally(() => (isPublishing = false));
    await publishing;
    await deleteAllStreams();
    const { streams } = (await finishRun((ctx) => planRestore(restoreRequest(settings(), set), ctx))).result;
    const summaries = new Map(streams.map(({ name, upload }) => [name, upload?.summary]));
    const originLastSeq = summaries.get('ORDERS')?.lastSeq ?? 0n;
    const dependentPositions = [summaries.get('MIRROR')?.lastSeq, summaries.get('ODD')?.sources?.[0]?.seq];
    for (const position of dependentPositions)
      assert.ok(position !== undefined && position <= originLastSeq, `${position} is after ${originLastSeq}`);
  });

  it('warns about the restore order if its origin does not exist yet', async () => {
    await addStream({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
    await assertMessages('ALL', buildExpectedOrders(1, 5));
    const set = await backUp('ALL');
    await deleteAllStreams();
    const { streams } = (await finishRun((ctx) => planRestore(restoreRequest(settings(), set), ctx))).result;
    const warnings = streams[0]?.warnings.map(textOfWarning).join() ?? '';
    if (!hasArchiveV2(version)) return assert.equal(warnings, '');
    assert.match(warnings, /^ALL reads ORDERS, which does not exist yet\. Restore ORDERS before or together with ALL/);
  });
});
