import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { AckPolicy, type NatsConnection } from 'nats';
import { countMessagesAtRisk } from '../../../src/engine/jobs/configuration/plan/messagesAtRisk';
import { removeFromStreams } from '../../../src/engine/jobs/delete/removeFromStreams';
import { readLiveMessages } from '../../../src/engine/jobs/messages/liveMessages';
import { inspectMirror } from '../../../src/engine/jobs/recovery/promote/inspectMirror';
import { findRollup } from '../../../src/engine/jobs/restore/upload/messageCauses';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { useTempDir } from '../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { buildDeleteStreamRequest } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { acrossLeafNode } from '../../support/servers/acrossLeafNode';
import { startCluster } from '../../support/servers/cluster';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;
const largeBody = randomBytes(900_000);
const range = (length: number) => Array.from({ length }, (_, index) => index);

async function publishAll(nc: NatsConnection, subjects: string[], body: Uint8Array = new Uint8Array(0)) {
  const js = nc.jetstream();
  await inParallel(subjects, 500, (subject) => js.publish(subject, body));
}

async function readLatestBodySize(url: string): Promise<number | undefined> {
  const connection = await connectForRun(plainSettings(url), neverAborted);
  try {
    return (await readLiveMessages(await JetStreamApi.open(connection), 'S', { limit: 1 })).messages[0]?.bodySize;
  } finally {
    await connection.close();
  }
}

for (const [version, streamsOn] of [
  [newestVersion, 'hub'],
  [newestV1Version, 'leaf'],
] as const) {
  describe(`streams on a ${version} ${streamsOn} across a leaf node connection`, () => {
    const folder = useTempDir();
    const route = { version, streamsOn };

    it('shows a 900 kB message only over a direct connection', () =>
      acrossLeafNode(route, async ({ api, farUrl, nc, jsm }) => {
        await jsm.streams.add({ name: 'S' });
        await publishAll(nc, ['S'], largeBody);
        const message = /stream S.*leaf node connection.*Connect directly.*backup/;
        await assert.rejects(readLiveMessages(api, 'S', { limit: 20 }), { code: 'notSupported', message });
        assert.equal(await readLatestBodySize(farUrl), largeBody.length);
      }));

    it('shows a 900 kB message if the connected server has a larger max_payload', () =>
      acrossLeafNode({ ...route, nearMaxPayload: '2MB' }, async ({ api, nc, jsm }) => {
        await jsm.streams.add({ name: 'S' });
        await publishAll(nc, ['S'], largeBody);
        assert.equal((await readLiveMessages(api, 'S', { limit: 20 })).messages[0]?.bodySize, largeBody.length);
      }));

    it('shows the messages of a large stream whose max_msg_size keeps replies below max_payload', () =>
      acrossLeafNode(route, async ({ api, nc, jsm }) => {
        await jsm.streams.add({ name: 'S', max_msg_size: 761_856 });
        await publishAll(nc, ['S', 'S', 'S'], largeBody.subarray(0, 761_856));
        assert.equal((await readLiveMessages(api, 'S', { limit: 20 })).messages.length, 3);
      }));

    it('shows the messages of a large stream if forced', () =>
      acrossLeafNode(route, async ({ api, nc, jsm }) => {
        await jsm.streams.add({ name: 'S' });
        await publishAll(nc, ['S', 'S', 'S'], largeBody.subarray(0, 400_000));
        await assert.rejects(readLiveMessages(api, 'S', { limit: 20 }), { option: 'force' });
        assert.equal((await readLiveMessages(api, 'S', { limit: 20, force: true })).messages.length, 3);
      }));

    it('does not read a 900 kB message to find a rollup', () =>
      acrossLeafNode(route, async ({ api, nc, jsm }) => {
        await jsm.streams.add({ name: 'S', allow_rollup_hdrs: true });
        await publishAll(nc, ['S'], largeBody);
        assert.equal(await findRollup(api, await api.streamInfo('S'), 0n), undefined);
      }));

    it('does not trust a max_msg_size that is below the average message size', () =>
      acrossLeafNode(route, async ({ api, nc, jsm }) => {
        await jsm.streams.add({ name: 'S' });
        await publishAll(nc, ['S'], largeBody);
        await jsm.streams.update('S', { max_msg_size: 1000 });
        await assert.rejects(readLiveMessages(api, 'S', { limit: 20 }), { code: 'notSupported' });
      }));

    it('deletes a 900 kB message by its sequence', () =>
      acrossLeafNode(route, async ({ settings, farUrl, nc, jsm }) => {
        await jsm.streams.add({ name: 'S' });
        await publishAll(nc, ['S', 'S'], largeBody);
        const removal = { kind: 'message', seq: 1n } as const;
        const request = { ...buildDeleteStreamRequest(farUrl, 'S', folder()), settings, removal };
        const [result] = (await finishRun((ctx) => removeFromStreams(request, ctx))).result.streams;
        assert.equal(result?.outcome, 'removed', result?.error?.message);
        assert.equal((await jsm.streams.info('S')).state.first_seq, 2);
      }));

    it('reports an upper bound for max_age instead of reading 900 kB messages', () =>
      acrossLeafNode(route, async ({ api, nc, jsm }) => {
        await jsm.streams.add({ name: 'S' });
        await publishAll(nc, ['S', 'S'], largeBody);
        const info = await api.streamInfo('S');
        const state = { ...info.state, firstTime: '2020-01-01T00:00:00Z' };
        const count = await countMessagesAtRisk(api, { ...info, state }, { ...info.config, max_age: 3600e9 });
        assert.deepEqual([count?.messages, count?.exact], [2, false]);
        assert.match(count?.reason ?? '', /leaf node connection/);
      }));

    it('estimates a count instead of listing too many deleted sequences', () =>
      acrossLeafNode({ ...route, nearMaxPayload: '64KB' }, async ({ api, nc, jsm }) => {
        await jsm.streams.add({ name: 'S', subjects: ['s.*'], max_msgs_per_subject: 1 });
        await publishAll(nc, ['s.first', ...range(15_000).map(() => 's.hot')]);
        const info = await api.streamInfo('S');
        const state = { ...info.state, firstTime: '2020-01-01T00:00:00Z', lastTime: '2020-01-01T00:00:00Z' };
        const count = await countMessagesAtRisk(api, { ...info, state }, { ...info.config, max_age: 3600e9 });
        assert.deepEqual([count?.messages, count?.exact], [2, false]);
        assert.match(count?.reason ?? '', /^max_age/);
      }));

    for (const [subjectCount, subjectLength, expected] of [
      [1000, 10, [1000, true]],
      [400, 3000, [800, false]],
    ] as const) {
      it(`${expected[1] ? 'counts' : 'does not count'} the messages on ${subjectCount} subjects of ${subjectLength} characters`, () =>
        acrossLeafNode(route, async ({ api, nc, jsm }) => {
          await jsm.streams.add({ name: 'S', subjects: ['s.*'] });
          const subjects = range(subjectCount).map((id) => `s.${id}`.padEnd(subjectLength, 'x'));
          await publishAll(nc, [...subjects, ...subjects], randomBytes(1000));
          const info = await api.streamInfo('S');
          const count = await countMessagesAtRisk(api, info, { ...info.config, max_msgs_per_subject: 1 });
          assert.deepEqual([count?.messages, count?.exact], expected, count?.reason);
        }));
    }

    it('inspects a mirror whose subjects do not fit into a reply', () =>
      acrossLeafNode(route, async ({ settings, nc, jsm }) => {
        await jsm.streams.add({ name: 'S', subjects: ['s.*'] });
        await publishAll(
          nc,
          range(400).map((id) => `s.${id}`.padEnd(3000, 'x')),
        );
        await jsm.streams.add({ name: 'COPY', mirror: { name: 'S' } });
        await eventually(async () => assert.equal((await jsm.streams.info('COPY')).state.messages, 400));
        await jsm.streams.delete('S');
        const { result } = await finishRun((ctx) => inspectMirror({ settings, stream: 'COPY' }, ctx));
        assert.deepEqual([result.lastSeq, result.subjects], ['400', []]);
      }));

    it('lists streams and consumers whose pages exceed max_payload', () =>
      acrossLeafNode(route, async ({ api, farUrl, jsm }) => {
        const metadata = { text: 'x'.repeat(100_000) };
        for (const id of range(12)) {
          await jsm.streams.add({ name: `S${id}`, ...(id > 0 && { metadata }) });
          await jsm.consumers.add('S0', { durable_name: `C${id}`, ack_policy: AckPolicy.Explicit, metadata });
        }
        const connection = await connectForRun(plainSettings(farUrl), neverAborted);
        try {
          const direct = await JetStreamApi.open(connection);
          assert.deepEqual(await api.listStreams(), await direct.listStreams());
          assert.deepEqual(await api.readConsumerListing('S0'), await direct.readConsumerListing('S0'));
        } finally {
          await connection.close();
        }
      }));

    it('lists 300 ordinary streams if the connected server has a max_payload of 64 KiB', () =>
      acrossLeafNode({ ...route, nearMaxPayload: '64KB' }, async ({ api, jsm }) => {
        await inParallel(range(300), 8, (id) => jsm.streams.add({ name: `S${id}` }));
        const { streams, missing } = await api.listStreams();
        assert.deepEqual([streams.length, missing], [300, []]);
      }));

    for (const limit of ['nearMaxPayload', 'farMaxPayload']) {
      it(`backs up and restores a stream with a ${limit} of 64 KiB`, () =>
        acrossLeafNode({ ...route, [limit]: '64KB' }, async ({ settings, nc, jsm }) => {
          await jsm.streams.add({ name: 'S' });
          for (let id = 0; id < 50; id += 1) await publishAll(nc, ['S'], randomBytes(40_000));
          const { result } = await runBackup(backupRequest(settings, folder('backups')));
          assert.deepEqual([result.streams[0]?.outcome, result.streams[0]?.error], ['backedUp', undefined]);
          await jsm.streams.delete('S');
          const [restored] = (await runRestore(restoreRequest(settings, result.directory ?? ''))).result.streams;
          assert.equal(restored?.outcome, 'restored', restored?.error?.message);
          assert.equal((await jsm.streams.info('S')).state.messages, 50);
        }));
    }

    it('restores an origin and its sourcing stream with 900 kB messages', () =>
      acrossLeafNode(route, async ({ settings, nc, jsm }) => {
        await jsm.streams.add({ name: 'S' });
        await jsm.streams.add({ name: 'ALL', sources: [{ name: 'S' }] });
        await publishAll(nc, ['S', 'S'], largeBody);
        const awaitMessages = (count: number) =>
          eventually(async () => assert.equal((await jsm.streams.info('ALL')).state.messages, count));
        await awaitMessages(2);
        const source = (await runBackup(backupRequest(settings, folder('backups')))).result.directory ?? '';
        for (const names of [['S'], ['ALL', 'S']]) {
          for (const name of names) await jsm.streams.delete(name);
          const { result } = await runRestore(restoreRequest(settings, source, { streams: names }));
          for (const { outcome, error } of result.streams) assert.equal(outcome, 'restored', error?.message);
        }
        await publishAll(nc, ['S']);
        await awaitMessages(3);
      }));

    it('resumes a restored source at the first new message of an origin that was restored from an older backup', async function () {
      if (version !== newestVersion) this.skip();
      await acrossLeafNode(route, async ({ settings, nc, jsm }) => {
        const awaitMessages = (count: number) =>
          eventually(async () => assert.equal((await jsm.streams.info('ALL')).state.messages, count));
        await jsm.streams.add({ name: 'S' });
        await jsm.streams.add({ name: 'ALL', sources: [{ name: 'S' }] });
        const sets: string[] = [];
        for (const count of [2, 4]) {
          await publishAll(nc, ['S', 'S'], largeBody);
          await awaitMessages(count);
          sets.push((await runBackup(backupRequest(settings, folder(`set-${count}`)))).result.directory ?? '');
        }
        for (const name of ['ALL', 'S']) await jsm.streams.delete(name);
        await runRestore(restoreRequest(settings, sets[0] ?? '', { streams: ['S'] }));
        await publishAll(nc, ['S'], largeBody);
        await runRestore(restoreRequest(settings, sets[1] ?? '', { streams: ['ALL'] }));
        assert.equal((await jsm.streams.info('ALL')).config.sources?.[0]?.opt_start_seq, 3);
        await awaitMessages(5);
        await eventually(async () => assert.equal((await jsm.streams.info('S')).state.consumer_count, 0));
      });
    });
  });
}

describe('a cluster without leaf nodes', () => {
  it('shows a 900 kB message on every server', async () => {
    const cluster = await startCluster({ version: newestVersion });
    try {
      await withClient(cluster.url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'S' });
        await eventually(() => publishAll(nc, ['S'], largeBody));
      });
      for (const { url } of cluster.servers) assert.equal(await readLatestBodySize(url), largeBody.length);
    } finally {
      await cluster.stop();
    }
  });
});
