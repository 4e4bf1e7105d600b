import assert from 'node:assert/strict';
import { RetentionPolicy, type ConsumerConfig } from 'nats';
import { backUpStream, readPayloads } from '../../support/engine/replaceRun';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startHubAndLeaf, type HubAndLeaf } from '../../support/servers/hubAndLeaf';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { natsServerPath, newestV1Version, newestVersion } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { tierSuffixFor } from '../../support/tiers';

const link = { name: 'ORDERS', external: { api: '$JS.hub.API' }, consumer: { name: 'feed', deliver_subject: 'fed' } };
const leafConfig = `no_auth_user: admin
authorization { users: [
  { user: admin, password: secret }
  { user: restricted, password: secret, permissions: { publish: { deny: "$JS.hub.API.CONSUMER.RESET.>" } } }
] }`;
const followers = { mirror: { mirror: link }, 'sourcing stream': { sources: [link] } };

for (const version of [newestV1Version, newestVersion])
  describe(`a standby that reads through a named consumer on nats-server ${version}${tierSuffixFor(version)}`, () => {
    const { folder, run } = useTool();
    let site: HubAndLeaf;
    let source: string;
    afterEach(() => site.stop());

    const readConsumer = () => withClient(site.hub.url, (_, jsm) => jsm.consumers.info('ORDERS', 'feed'));
    const restore = async (exitCode: number, ...args: string[]) => {
      const { out, log } = await run(
        exitCode,
        'restore',
        source,
        '--no-context',
        '--server',
        site.leaf.url,
        '--yes',
        ...args,
      );
      return out + log;
    };
    const replace = ['--existing', 'replace', '--confirm', 'STANDBY'];
    const assertHolds = (...payloads: string[]) =>
      eventually(async () => assert.deepEqual(await readPayloads(site.leaf.url, 'STANDBY'), payloads));
    const publish = (payload: string) => withClient(site.hub.url, (nc) => nc.jetstream().publish('ORDERS', payload));

    async function publishAndCopy(payload: string) {
      const { seq } = await publish(payload);
      await eventually(async () => assert.equal((await readConsumer()).ack_floor.stream_seq, seq));
    }

    /** Leaves the standby and its consumer one message ahead of the backup. */
    async function copyPastBackup(
      config: object,
      { deniedExports, drains }: { deniedExports?: string[]; drains?: true } = {},
    ) {
      site = await startHubAndLeaf(version, version, {
        leafDomain: 'leaf',
        leafConfig,
        ...(deniedExports && { deniedExports }),
      });
      await withClient(site.hub.url, async (_, jsm) => {
        await jsm.streams.add({ name: 'ORDERS' });
        const feed = { durable_name: 'feed', deliver_subject: 'fed', ack_policy: 'flow_control' };
        await jsm.consumers.add('ORDERS', feed as Partial<ConsumerConfig>);
      });
      await withClient(site.leaf.url, (_, jsm) => jsm.streams.add({ name: 'STANDBY', ...config }));
      await publishAndCopy('saved');
      if (drains) await withClient(site.leaf.url, (_, jsm) => jsm.streams.purge('STANDBY'));
      source = await backUpStream(site.leaf.url, 'STANDBY', folder('sets'));
      await publishAndCopy('later');
    }

    for (const [kind, config] of Object.entries(followers)) {
      it(`gets the messages since its backup as a restored ${kind}${kind === 'mirror' ? ' @quick' : ''}`, async () => {
        await copyPastBackup(config);
        await deleteStream(site.leaf.url, 'STANDBY');
        await publish('new');
        assert.match(await restore(0), /moves consumer feed of ORDERS back/);
        await assertHolds('saved', 'later', 'new');
      });

      it(`gets them as a replaced ${kind}`, async () => {
        await copyPastBackup(config);
        await restore(0, ...replace);
        await publish('new');
        await assertHolds('saved', 'later', 'new');
      });
    }

    it('gets them as a drained queue, without its finished jobs', async () => {
      await copyPastBackup({ sources: [link], retention: RetentionPolicy.Workqueue }, { drains: true });
      await deleteStream(site.leaf.url, 'STANDBY');
      await restore(0);
      await publish('new');
      await assertHolds('later', 'new');
    });

    it('does not move the consumer for a copy, even if the original is gone', async () => {
      await copyPastBackup(followers.mirror);
      await deleteStream(site.leaf.url, 'STANDBY');
      const out = await restore(3, '--rename-to', 'COPY', '--keep-outputs');
      assert.match(out, /COPY may skip .* That consumer belongs to STANDBY/);
      assert.equal((await readConsumer()).ack_floor.stream_seq, 2);
    });

    it('does not move the consumer of a live standby for its restore to another server', async () => {
      await copyPastBackup(followers.mirror);
      const { out, log } = await run(3, 'restore', source, '--no-context', '--server', site.hub.url, '--yes');
      assert.match(out + log, /belongs to another stream, which is reading it.*disconnect the other stream/);
      assert.deepEqual(await readPayloads(site.hub.url, 'STANDBY'), ['saved']);
    });

    it('gets them if its link carries only the reset', async () => {
      await copyPastBackup(followers.mirror, { deniedExports: ['$JS.hub.API.CONSUMER.INFO.>'] });
      await restore(0, ...replace);
      await publish('new');
      await assertHolds('saved', 'later', 'new');
    });

    it('prints a reset that works if the user may not send it, and refuses a replace', async () => {
      await copyPastBackup(followers.mirror);
      const restricted = ['--user', 'restricted', '--password', 'secret'];
      assert.match(await restore(1, ...replace, ...restricted), /STANDBY cannot be replaced, because it would skip/);
      await assertHolds('saved', 'later');
      await deleteStream(site.leaf.url, 'STANDBY');
      const printed = /nats (request .*)/.exec(await restore(3, ...restricted))?.[1] ?? '';
      const words = printed.replace('<CONNECTION OPTIONS>', `--server ${site.leaf.url}`).replaceAll("'", '');
      await deleteStream(site.leaf.url, 'STANDBY');
      await runNatsCliOrThrow(words.split(' '));
      await restore(0, ...restricted);
      await assertHolds('saved', 'later');
    });

    it('passes a drill, which cannot reach the consumer', async () => {
      await copyPastBackup(followers.mirror);
      await run(0, 'drill', source, '--server-binary', natsServerPath(version));
    });
  });
