import assert from 'node:assert/strict';
import { rollBackToPoint } from '../../../../src/engine/jobs/restore/rollBackToPoint';
import { assessRestore } from '../../../../src/engine/jobs/restore/assessRestore';
import { TestApplication } from '../../../support/application/testApplication';
import { readSafetyBackups, useApplicationTool } from '../../../support/application/useApplicationTool';
import { finishRun } from '../../../support/engine/engineRun';
import { buildDeleteStreamRequest, readPayloads } from '../../../support/engine/replaceRun';
import { startCluster } from '../../../support/servers/cluster';
import { startNatsServer } from '../../../support/servers/natsServer';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { useServerVersion } from '../../../support/servers/useServerVersion';
import { deleteStream } from '../../../support/streams/sampleStreams';
import { matrixUnless } from '../../../support/tiers';

async function startStandalone(version: string) {
  let server = await startNatsServer({ version });
  const wipe = async () => {
    await server.stop();
    server = await startNatsServer({ version, port: server.port });
  };
  return { url: server.url, wipe, stop: () => server.stop() };
}

async function startReplicated(version: string) {
  const cluster = await startCluster({ version });
  const wipe = async () => {
    for (const stream of ['ORDERS', 'KV_STATE']) await deleteStream(cluster.url, stream);
  };
  return { ...cluster, wipe };
}

for (const [version, replicas] of [
  ['2.10.29', 1],
  ['2.12.15', 1],
  [newestV1Version, 1],
  [newestVersion, 1],
  ['2.12.15', 3],
  [newestVersion, 3],
] as const) {
  describe(`a running application on ${replicas > 1 ? 'a cluster of ' : ''}nats-server ${version}`, () => {
    useServerVersion(version);
    const tool = useApplicationTool();
    let site: Awaited<ReturnType<typeof startStandalone>>;
    beforeEach(async () => (site = await (replicas > 1 ? startReplicated : startStandalone)(version)));
    afterEach(() => site.stop());

    /** Runs a test once the application has published 50 messages after a backup. */
    const afterBackup = (test: (app: TestApplication) => Promise<void>) => () =>
      TestApplication.run(site.url, { num_replicas: replicas }, async (app) => {
        await tool.backUp(site.url, '--incremental');
        await app.work(50);
        await test(app);
      });

    it(
      'misses nothing in a replace',
      afterBackup(async (app) => {
        const { result, details } = await tool.restore(site.url, '--existing', 'replace');
        const [restart, ...repeated] = details.filter((line) => line.includes('restart the clients'));
        assert.match(restart ?? '', /or watch .*in use: worker on ORDERS/);
        assert.deepEqual(repeated, []);
        assert.match(details.join('\n'), /Publishers were rejected for up to [\d.]+ s per stream/);
        await app.work(20);
        // The fence holds the only subject, so the rejection is a timeout, which can end after the replace.
        assert.ok(app.ledgers.ORDERS.rejectedCount > 0);
        await tool.assertNoAlarm(site.url);
        await app.assertComplete(await readSafetyBackups(result.streams));
      }),
    );

    it(
      'misses nothing in a rollback',
      afterBackup(async (app) => {
        const target = buildDeleteStreamRequest(site.url, 'ORDERS', tool.folder('sets'));
        const request = { ...target, stream: 'ORDERS', until: { seq: 30n }, confirmed: ['ORDERS'] };
        const { result } = await finishRun((ctx) => rollBackToPoint(request, ctx));
        const { status, details } = assessRestore('test', result);
        assert.equal(status, 'ok', details.join('\n'));
        assert.equal(result.streams[0]?.filtered?.kept, 30);
        await app.work(20);
        await tool.assertNoAlarm(site.url);
        await app.assertComplete(await readSafetyBackups(result.streams));
      }),
    );

    it(
      `misses no later message after a wipe and a restore with --next-sequence 100001${matrixUnless(replicas === 1)}`,
      afterBackup(async (app) => {
        await site.wipe();
        const { result, details } = await tool.restore(site.url, '--next-sequence', '100001');
        assert.match(details.join('\n'), /restart the clients/);
        await app.work(20);
        await tool.assertNoAlarm(site.url);
        const repetition = await app.findRepetition('KV_STATE');
        const destroyed = Object.entries(app.ledgers).flatMap(([stream, { acknowledged }]) => {
          const backedUp = result.streams.find(({ name }) => name === stream)?.expected.messages ?? 0;
          assert.ok(backedUp >= 10);
          const first = stream === 'KV_STATE' && repetition === 100_001 ? 100_002 : 100_001;
          assert.ok(acknowledged.some(({ seq }) => seq === first));
          return acknowledged.filter(({ seq }) => seq > backedUp && seq <= 100_000).map(({ payload }) => payload);
        });
        await app.assertComplete(destroyed);
      }),
    );

    if (version !== newestV1Version) return;
    it(
      `misses messages in a replace that keeps the sequences of its backup, as the result warns${matrixUnless(replicas === 1)}`,
      afterBackup(async (app) => {
        const { result, details } = await tool.restore(
          site.url,
          '--existing',
          'replace',
          '--stream',
          'ORDERS',
          '--next-sequence',
          'backup',
        );
        const { first, last } = result.streams[0]?.replaced?.reusedSequences ?? {};
        assert.ok(details.some((line) => line.includes(`uses sequences ${first} to ${last} again`)));
        const count = Number(last) - Number(first) + 1;
        await app.work(count + 1);
        await app.finish();
        assert.equal(app.ledgers.ORDERS.listReusedSequences().length, count);
        assert.match(app.ledgers.ORDERS.listMissed(await readPayloads(site.url, 'ORDERS')).join(), /ordered: order/);
      }),
    );
  });
}
