import assert from 'node:assert/strict';
import { truncateSync } from 'node:fs';
import { TestApplication } from '../../support/application/testApplication';
import { useApplicationTool } from '../../support/application/useApplicationTool';
import { readPayloads } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { ToolSite } from '../../support/history/toolSite';
import { startCluster } from '../../support/servers/cluster';
import { firstBlockOf } from '../../support/servers/streamFolderOf';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { useServerVersion } from '../../support/servers/useServerVersion';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

for (const [version, replicas] of [
  ['2.10.29', 1],
  ['2.12.15', 1],
  [newestV1Version, 1],
  [newestVersion, 1],
  [newestVersion, 3],
] as const) {
  describe(`a merge under a running application on ${replicas > 1 ? 'a cluster of ' : ''}nats-server ${version}`, () => {
    useServerVersion(version);
    const tool = useApplicationTool();
    const config = { num_replicas: replicas };
    let site: ToolSite | undefined;
    let servers: { stop(): Promise<unknown> };
    let url: string;
    beforeEach(async () => {
      if (replicas > 1) ({ url } = servers = await startCluster({ version }));
      else ({ url } = (servers = site = await ToolSite.start(version)).server);
    });
    afterEach(() => servers.stop());

    const incidents: Record<string, (app: TestApplication) => Promise<unknown> | undefined> = {
      'a purge': () => withClient(url, (_, jsm) => jsm.streams.purge('ORDERS')),
      'a wipe': async (app) => {
        await (site?.wipe() ?? deleteStream(url, 'ORDERS'));
        await app.createStreams(config);
      },
      ...(replicas === 1 && {
        'a truncated block': () =>
          site?.restart(() => {
            const block = firstBlockOf(site!.server.storeDirectory, 'ORDERS');
            truncateSync(block, 500);
          }),
      }),
    };

    for (const [name, cause] of Object.entries(incidents)) {
      it(`has every message of the backup and the live stream exactly once after ${name}`, () =>
        TestApplication.run(url, config, async (app) => {
          const ledger = app.ledgers.ORDERS;
          const listAcknowledged = (from = 0) => ledger.acknowledged.slice(from).map(({ payload }) => payload);
          const backedUp = listAcknowledged();
          await tool.backUp(url, '--stream', 'ORDERS');
          await cause(app);
          // One acknowledgment from before the incident may still be in flight.
          const survivorsFrom = ledger.acknowledged.length + 1;
          await ledger.awaitWrites(30);
          const next = name === 'a purge' ? 'auto' : '100001';
          const { result } = await tool.restore(
            url,
            '--stream',
            'ORDERS',
            '--existing',
            'merge',
            '--next-sequence',
            next,
          );
          assert.ok(result.streams[0]?.merged?.returned);
          // The bucket's watcher continues only once a recreated bucket has passed its old revision.
          await app.ledgers.KV_STATE.awaitWrites(name === 'a wipe' ? survivorsFrom : 10);
          await tool.assertNoAlarm(url);
          await app.finish();
          const stored = await readPayloads(url, 'ORDERS');
          const required = [...backedUp, ...listAcknowledged(survivorsFrom)];
          assert.deepEqual(
            stored.filter((payload) => required.includes(payload)),
            required,
          );
          assert.equal(new Set(stored).size, stored.length);
          await eventually(() => assert.deepEqual(ledger.listMissed(required), []));
        }));
    }
  });
}
