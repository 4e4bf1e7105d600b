import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { headers, type NatsConnection } from 'nats';
import { assessDrill } from '../../../src/engine/jobs/drill/assessDrill';
import type { DrillResult } from '../../../src/engine/results/drillResults';
import { minorVersionOf } from '../../../src/engine/util/serverVersion';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { backUpAll, runDrill, streamOf } from '../../support/engine/drillRun';
import { eachServer } from '../../support/servers/eachServer';
import { hasArchiveV2 } from '../../support/servers/tools';
import { sendRawApiRequest } from '../../support/streams/richStreams';
import { withClient } from '../../support/streams/sampleStreams';
import { createStreamsOfEveryKind } from '../../support/streams/streamsOfEveryKind';

function headersOf(fields: Record<string, string>) {
  const block = headers();
  for (const [name, value] of Object.entries(fields)) block.set(name, value);
  return { headers: block };
}

async function createStreams(nc: NatsConnection, minor: number): Promise<void> {
  const js = nc.jetstream();
  const send = async (subject: string, body: object) =>
    assert.equal((await sendRawApiRequest(nc, subject, body)).error, undefined, subject);
  const add = (name: string, config: object) =>
    send(`STREAM.CREATE.${name}`, { name, subjects: [`${name}.*`], ...config });
  const addConsumer = (stream: string, name: string, config: object = {}) =>
    send(`CONSUMER.DURABLE.CREATE.${stream}.${name}`, {
      stream_name: stream,
      config: { durable_name: name, ack_policy: 'explicit', ...config },
    });
  const fill = async (name: string, count: number) => {
    for (let index = 0; index < count; index++) await js.publish(`${name}.${index % 3}`, `message ${index}`);
  };
  await add('FULL', { max_msgs: 5, discard: 'new' });
  await fill('FULL', 5);
  await add('EMPTY', {});
  await add('QUIET', { no_ack: true });
  nc.publish('QUIET.1', 'unacknowledged');
  await add('LARGE', {});
  for (let index = 0; index < 3; index++) await js.publish('LARGE.1', randomBytes(3_000_000));
  await add('GAPS', { max_consumers: 1 });
  await addConsumer('GAPS', 'only');
  await fill('GAPS', 600);
  for (const seq of [1, 2, 300, 600]) await send('STREAM.MSG.DELETE.GAPS', { seq });
  for (const [name, retention] of Object.entries({ JOBS: 'workqueue', INTEREST: 'interest' })) {
    await add(name, { retention });
    await addConsumer(name, 'worker');
    await fill(name, 30);
    const fetched = await (await js.consumers.get(name, 'worker')).fetch({ max_messages: 10 });
    for await (const message of fetched) if (message.seq % 2 === 0) await message.ackAck();
  }
  await add('ADVISORIES', { subjects: ['$JS.EVENT.ADVISORY.STREAM.>'], max_msgs: 1 });
  if (minor >= 12) {
    await add('COUNTER', { allow_msg_counter: true });
    await js.publish('COUNTER.1', '', headersOf({ 'Nats-Incr': '+5' }));
  }
}

eachServer(
  'a drill of every kind of stream',
  (server, version) => {
    const folder = useSuiteTempDir();
    let result: DrillResult;

    before(async () => {
      const { url } = server();
      await createStreamsOfEveryKind(url, { user: '', pass: '' });
      await withClient(url, (nc) => createStreams(nc, minorVersionOf(version)));
      const set = await backUpAll(url, folder());
      result = await runDrill(set, version, hasArchiveV2(version) ? {} : { exclude: ['CACHE'] });
    });

    it('passes for every stream', () => {
      assert.deepEqual(
        result.streams.filter(({ outcome }) => outcome !== 'passed'),
        [],
      );
      assert.equal(assessDrill(result).status, 'ok');
    });

    it('compares every message', () => {
      const counts = { ORDERS: 1200, ORDERS_COPY: 1200, TOGETHER: 1201, YEAR_2025: 1, FULL: 5, EMPTY: 0, LARGE: 3 };
      const others = { GAPS: 596, JOBS: 25, INTEREST: 25, QUIET: 1 };
      const memory = hasArchiveV2(version) ? { CACHE: 1 } : {};
      for (const [name, count] of Object.entries({ ...counts, ...others, ...memory }))
        assert.equal(streamOf(result, name).comparedMessages, count, name);
    });

    it('reads keys and objects', () => {
      assert.deepEqual(
        result.streams.flatMap(({ name, readEntries }) => (readEntries === undefined ? [] : [[name, readEntries]])),
        [
          ['KV_settings', 1],
          ['OBJ_photos', 1],
        ],
      );
    });

    it('writes to every stream that can accept a message', () => {
      const others = result.streams.filter(({ write }) => write !== 'accepted');
      assert.deepEqual(Object.fromEntries(others.map(({ name, write }) => [name, write])), {
        ADVISORIES: 'noSubjects',
        FULL: 'full',
        ORDERS_COPY: 'mirror',
        TOGETHER: 'noSubjects',
        YEAR_2025: 'sealed',
      });
    });
  },
  { config: 'max_payload: 4MB' },
);
