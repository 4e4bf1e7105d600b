import assert from 'node:assert/strict';
import { AckPolicy, StorageType, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import type { RestoreRequest } from '../../../src/engine/jobs/restore/plan/restorePlan';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { runDrill, streamOf } from '../../support/engine/drillRun';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachCluster } from '../../support/servers/cluster';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withNatsServer } from '../../support/servers/natsServer';
import { hasArchiveV2 } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const maxPayload = 1024 * 1024;

eachServerTiered('a stream that exceeds a limit', (server, version) => {
  const { folder, create, update, backUp, readStream, assertRestored } = defineTests(() => server().url, version, 1);

  it('passes a drill if max_msg_size was lowered', async () => {
    await create('DRILLED', 5000);
    await update('DRILLED', { max_msg_size: 100 });
    assert.equal(streamOf(await runDrill(await backUp('DRILLED'), version), 'DRILLED').outcome, 'passed');
  });

  it('is replaced by its backup if max_msg_size was lowered', async () => {
    await create('REPLACED', 5000);
    await update('REPLACED', { max_msg_size: 100 });
    const before = await readStream('REPLACED');
    const set = await backUp('REPLACED');
    await withClient(server().url, (nc) => nc.jetstream().publish('REPLACED', 'unwanted'));
    const request = {
      ...restoreRequest(plainSettings(server().url), set, { existing: 'replace', confirmedDeletions: ['REPLACED'] }),
      safetyFolder: folder('safety'),
      toolVersion: '0.0.0',
    };
    const { signal } = new AbortController();
    await finishRun(
      async (ctx) => restore(request, (await finishRun((ctx) => planRestore(request, ctx), signal)).result, ctx),
      signal,
    );
    assert.deepEqual(await readStream('REPLACED'), { ...before, lastSeq: 4 });
  });

  it('is restored with the max_msg_size of its origin if that was raised above its own', async () => {
    const readers = { MIRROR: { mirror: { name: 'RAISED' } }, SOURCING: { sources: [{ name: 'MIRROR' }] } };
    await create('RAISED', 10, { max_msg_size: 1000 });
    await withClient(server().url, async (_, jsm) => {
      for (const [name, config] of Object.entries(readers)) {
        await jsm.streams.add({ name, max_msg_size: 1000, ...config });
        await eventually(async () => assert.equal((await jsm.streams.info(name)).state.messages, 3));
      }
    });
    await update('RAISED', { max_msg_size: 2000 });
    const set = await backUp('RAISED', 'MIRROR', 'SOURCING');
    for (const streams of [
      ['SOURCING', 'MIRROR', 'RAISED'],
      ['SOURCING', 'MIRROR'],
    ]) {
      for (const name of streams) await deleteStream(server().url, name);
      assert.match(await assertRestored(set, { streams }), /max_msg_size 2000 instead of 1000.* RAISED/);
      for (const name of streams) assert.equal((await readStream(name)).config.max_msg_size, 2000);
    }
  });

  it('is reported as different if the limit cannot be set back', async function () {
    if (!hasArchiveV2(version)) this.skip();
    await create('DENIED', 5000);
    await update('DENIED', { max_msg_size: 100 });
    const set = await backUp('DENIED');
    const permissions = '{ publish: { deny: ["$JS.API.STREAM.UPDATE.DENIED"] } }';
    const config = `authorization { users: [{ user: limited, password: limited, permissions: ${permissions} }] }`;
    await withNatsServer({ version, config }, async ({ url }) => {
      const settings = { ...plainSettings(url), credentials: { user: 'limited', password: 'limited' } };
      const [stream] = (await runRestore(restoreRequest(settings, set))).result.streams;
      assert.equal(stream?.compared, 'differs');
      assert.deepEqual(stream.differences, [
        { kind: 'configuration', what: 'max_msg_size', expected: '100', actual: '5000' },
      ]);
      assert.match(stream.nextSteps?.join() ?? '', /Set max_msg_size to 100/);
    });
  });

  it('is reported by its backup if a message in memory exceeds max_payload, with advice that works', async function () {
    if (!hasArchiveV2(version)) this.skip();
    await create('FULL', maxPayload);
    await withClient(server().url, async (_, jsm) => {
      await jsm.streams.add({ name: 'CACHE', storage: StorageType.Memory, sources: [{ name: 'FULL' }] });
      await eventually(async () => assert.equal((await jsm.streams.info('CACHE')).state.messages, 3));
    });
    const { result } = await runBackup(backupRequest(plainSettings(server().url), folder(), { streams: ['CACHE'] }));
    assert.match(result.streams[0]?.notRestorable ?? '', /message 2 .*max_payload.*storage "file"/);
    assert.notEqual(assessBackup(result).status, 'ok');
    await deleteStream(server().url, 'CACHE');
    const { plan } = await runRestore(restoreRequest(plainSettings(server().url), result.directory ?? ''));
    assert.match(plan.streams[0]?.error?.message ?? '', /message 2 .*max_payload.*storage "file"/);
    await assertRestored(result.directory ?? '', { overrides: { config: { storage: 'file' } } });
  });
});

eachCluster('a replicated stream that exceeds a limit', (cluster, version) => {
  defineTests(() => cluster().url, version, 3);
});

function defineTests(url: () => string, version: string, replicas: number) {
  const folder = useTempDir();
  // A server can fail to create a stream right after the account's last stream was deleted.
  before(() => withClient(url(), (_, jsm) => jsm.streams.add({ name: 'KEPT' })));

  /** Creates a stream with two consumers and three messages, of which the second has the given size. */
  const create = (name: string, size: number, config: Partial<StreamConfig> = {}) =>
    withClient(url(), async (nc, jsm) => {
      await jsm.streams.add({ name, num_replicas: replicas, ...config });
      for (const consumer of ['A', 'B'])
        await jsm.consumers.add(name, { durable_name: consumer, ack_policy: AckPolicy.Explicit });
      for (const body of ['first', 'x'.repeat(size), 'last']) await nc.jetstream().publish(name, body);
    });
  const update = (name: string, config: Partial<StreamConfig>) =>
    withClient(url(), (_, jsm) => jsm.streams.update(name, config));

  async function backUp(...streams: string[]): Promise<string> {
    const { result } = await runBackup(backupRequest(plainSettings(url()), folder('sets'), { streams }));
    assert.equal(assessBackup(result).status, 'ok');
    return result.directory ?? '';
  }

  const readStream = (name: string) =>
    withClient(url(), async (_, jsm) => {
      const { config, state } = await jsm.streams.info(name);
      const { data, header, timestamp } = await jsm.streams.getMessage(name, { seq: 2 });
      const { messages, last_seq: lastSeq, consumer_count: consumers } = state;
      const message = { size: data.length, header: [...header], timestamp };
      // A restore omits the server's own metadata, and may set where a source starts.
      const compared = { ...config, metadata: undefined, sources: config.sources?.length };
      return { config: compared, messages, lastSeq, consumers, message };
    });

  /** Returns the warnings of the plan. */
  async function assertRestored(set: string, options: Partial<RestoreRequest> = {}): Promise<string> {
    const { plan, result } = await runRestore({ ...restoreRequest(plainSettings(url()), set), ...options });
    for (const stream of result.streams)
      assert.deepEqual([stream.outcome, stream.compared], ['restored', 'equal'], JSON.stringify(stream));
    return plan.streams.flatMap(({ warnings }) => warnings.map(textOfWarning)).join('\n');
  }

  async function assertRoundTrip(name: string, options: Partial<RestoreRequest> = {}): Promise<string> {
    const before = await readStream(name);
    const set = await backUp(name);
    await deleteStream(url(), name);
    const warnings = await assertRestored(set, options);
    assert.deepEqual(await readStream(name), before);
    return warnings;
  }

  const kinds = { FILE: {}, MEMORY: { storage: StorageType.Memory }, SEALED: {} };
  for (const [name, config] of Object.entries(kinds)) {
    it(`is restored unchanged if max_msg_size was lowered below a stored message (${name})`, async function () {
      if (name === 'MEMORY' && !hasArchiveV2(version)) this.skip();
      await create(name, 5000, config);
      await update(name, { max_msg_size: 100, sealed: name === 'SEALED' });
      const warnings = await assertRoundTrip(name);
      assert.equal(/uploaded with max_msg_size 5000/.test(warnings), hasArchiveV2(version), warnings);
    });
  }

  it('is restored unchanged if max_consumers was lowered below its number of consumers', async function () {
    if (!isServerVersionAtLeast(version, 12, 5)) this.skip();
    await create('CROWDED', 10);
    await update('CROWDED', { max_consumers: 1 });
    await assertRoundTrip('CROWDED');
  });

  for (const [name, options] of Object.entries({ WHOLE: {}, FILTERED: { filter: { subjects: ['>'] } } })) {
    it(`is restored unchanged if the header of a source made a message exceed max_payload (${name})`, async () => {
      const origin = `${name}_ORIGIN`;
      await create(origin, maxPayload);
      await withClient(url(), async (_, jsm) => {
        await jsm.streams.add({ name, num_replicas: replicas, sources: [{ name: origin }] });
        await eventually(async () => assert.equal((await jsm.streams.info(name)).state.messages, 3));
      });
      await assertRoundTrip(name, options);
      await withClient(url(), async (nc, jsm) => {
        await nc.jetstream().publish(origin, 'new');
        await eventually(async () => assert.equal((await jsm.streams.getMessage(name, { seq: 4 })).string(), 'new'));
      });
    });
  }

  return { folder, create, update, backUp, readStream, assertRestored };
}
