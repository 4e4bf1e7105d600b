import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { RetentionPolicy } from 'nats';
import { readPayloads } from '../../support/engine/replaceRun';
import { numbered } from '../../support/engine/useMergeSite';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startHubAndLeaf, type HubAndLeaf } from '../../support/servers/hubAndLeaf';
import type { NatsServer } from '../../support/servers/natsServer';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { consume, createConsumer } from '../../support/streams/consumerClients';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const source = { name: 'ORDERS', external: { api: '$JS.edge.API' } };

for (const version of [newestV1Version, newestVersion])
  describe(`a hub that sources a leaf node of nats-server ${version} @versions`, () => {
    const copiesAgain = version === newestVersion;
    const tool = useTool();
    let site: HubAndLeaf;
    const run = async ({ url }: NatsServer, ...args: string[]) =>
      (await tool.run(0, ...args, '--server', url, '--name', 'prod')).out;
    const publish = (payloads: string[]) =>
      withClient(site.leaf.url, (nc) => Promise.all(payloads.map((each) => nc.jetstream().publish('ORDERS', each))));
    const awaitJobs = (payloads: string[]) =>
      eventually(async () => assert.deepEqual(await readPayloads(site.hub.url, 'JOBS'), payloads));
    beforeEach(async () => {
      site = await startHubAndLeaf(version, version, { leafDomain: 'edge' });
      await withClient(site.leaf.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
      await withClient(site.hub.url, (_, jsm) =>
        jsm.streams.add({ name: 'JOBS', retention: RetentionPolicy.Workqueue, sources: [source] }),
      );
      await publish(numbered('', 5));
      await awaitJobs(numbered('', 5));
    });
    afterEach(() => site.stop());

    it("gets every message once if the repair of the leaf follows the plan's advice", async () => {
      const { hub, leaf } = site;
      await run(leaf, 'backup');
      await publish(numbered('', 8, 6));
      await awaitJobs(numbered('', 8));
      assert.doesNotMatch(await run(leaf, 'restore', '--existing', 'replace', '--dry-run'), /other domains/);
      await deleteStream(leaf.url, 'ORDERS');

      const plan = await run(leaf, 'repair', '--dry-run');
      assert.match(plan, /other domains can miss new messages unless --next-sequence/);
      assert.equal(plan.includes('opt_start_seq'), copiesAgain);
      if (copiesAgain)
        await withClient(hub.url, (_, jsm) =>
          jsm.streams.update('JOBS', { sources: [{ ...source, opt_start_seq: 9 }] }),
        );
      assert.doesNotMatch(await run(leaf, 'repair', '--yes', '--next-sequence', '100'), /other domains can miss/);
      await publish(numbered('', 13, 9));
      await awaitJobs(numbered('', 13));
    });

    it("repeats no finished job if the repair of its drained queue follows the plan's advice", async () => {
      const { hub } = site;
      await createConsumer(hub.url, 'JOBS', 'worker');
      await consume(hub.url, 'JOBS', 'worker', 5);
      await awaitJobs([]);
      await run(hub, 'backup');
      await deleteStream(hub.url, 'JOBS');
      await publish(['6']);

      const plan = await run(hub, 'repair', '--stream', 'JOBS', '--dry-run');
      const start = /already processed.* opt_start_time (\S+)/.exec(plan)?.[1];
      assert.equal(start !== undefined, copiesAgain, plan);
      writeFileSync(tool.folder('start.json'), JSON.stringify({ sources: [{ ...source, opt_start_time: start }] }));
      assert.doesNotMatch(
        await run(hub, 'repair', '--stream', 'JOBS', '--yes', '--config', 'start.json'),
        /already processed/,
      );
      await awaitJobs(['6']);
    });
  });
