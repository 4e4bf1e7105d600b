import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { offlineDetectionTimeoutMs } from '../../../src/engine/nats/cluster/replicaHealth';
import { InterestCluster } from '../../support/application/interestCluster';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { findStep, LostServerSite, withSystemContext } from '../../support/incidents/lostServerSite';
import { messagesPerStream, type AccountClusterOptions } from '../../support/servers/accountCluster';
import { startCluster } from '../../support/servers/cluster';
import { pickStablePort } from '../../support/servers/stablePort';
import { natsServerVersions } from '../../support/servers/tools';
import { consume, range, readConsumer } from '../../support/streams/consumerClients';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const mebibyte = 1024 * 1024;
const limit = 10 * mebibyte;
const prod = ['--context', 'prod'];

for (const version of natsServerVersions.slice(-2)) {
  describe(`the printed steps directly after a crash of nats-server ${version} @versions`, () => {
    const cleanUp = useCleanUp();
    const tool = useTool();
    const { run } = tool;

    async function start(options?: AccountClusterOptions): Promise<LostServerSite> {
      const cluster = cleanUp(await InterestCluster.start(version, 3, options), (each) => each.stop());
      writeContextFiles(tool.folder(), cluster.contexts);
      return new LostServerSite(cluster, tool);
    }

    for (const hasSpare of [true, false])
      it(`keep every replicated or backed-up message and position ${hasSpare ? 'with' : 'without'} a spare server`, async () => {
        const site = await start({ maxFile: limit });
        const { cluster } = site;
        const { accounts, url } = cluster;
        const publish = async (count: number) => {
          for (let sent = 0; sent < count; sent += 1) await cluster.client.jetstream().publish('LOG', 'entry');
        };
        await cluster.createStreams(6);
        await accounts.createStream('LOG', ['n1', 'n2', 'n3']);
        await accounts.createStream('SINGLE', ['n3']);
        await accounts.createStream('ORIGIN', ['n3']);
        await site.createConsumerOn('n3', 'LOG', 'all');
        await site.createConsumerOn('n3', 'LOG', 'onlyNew', { deliver_policy: 'new' });
        await site.createConsumerOn('n2', 'LOG', 'elsewhere');
        await site.createConsumerOn('n3', 'LOG', 'replicated', { num_replicas: 3 });
        await publish(10);
        for (const name of ['all', 'onlyNew', 'elsewhere', 'replicated']) await consume(url, 'LOG', name, 5);
        await site.fill('SINGLE', 0.6 * limit);
        const singleCount = await accounts.readMessageCount('SINGLE');
        await cluster.startPublishers();
        await run(0, 'backup', ...prod, '--exclude', 'ORIGIN');
        await cluster.request('STREAM.CREATE.COPY', { name: 'COPY', mirror: { name: 'ORIGIN' }, num_replicas: 3 });
        await eventually(async () => assert.equal(await accounts.readMessageCount('COPY'), messagesPerStream));
        await consume(url, 'LOG', 'replicated', 5);
        await publish(10);
        if (hasSpare) await site.addServer();
        await cluster.moveLeadersTo('n3');
        await cluster.server('n3').stop();

        const steps = await site.readSteps();
        const elsewhere = serverRules(version).removalResetsSingleReplicaConsumers ? ', LOG > elsewhere' : '';
        const manualSteps: [RegExp, (text: string) => unknown][] = [
          [/Start n3 if its disk is intact/, () => undefined],
          [/another server is also about to fail|Back up |Compare the server's configuration/, () => undefined],
          [/raise the account's limit/, (text) => site.setLimit(Number(/to (\d+) MiB/.exec(text)?.[1]) * mebibyte)],
          [
            new RegExp(`Stop the applications of consumers LOG > all${elsewhere} and LOG > onlyNew before`),
            () => undefined,
          ],
          [/Start a replacement for n3 under a new server name/, () => site.addServer()],
        ];
        for (const { text, commands } of steps) {
          const [, perform] = manualSteps.find(([pattern]) => pattern.test(text)) ?? [];
          assert.ok(perform !== undefined || commands.length > 0, text);
          await perform?.(text);
          for (const line of commands) if (!line.includes('evacuate')) await site.paste(line);
        }

        await cluster.awaitReplicas(3);
        await eventually(() => run(0, 'assess', ...prod, ...withSystemContext));
        await cluster.moveLeadersTo('n4');
        assert.deepEqual(await cluster.countLostMessages(), {});
        const counts = await Promise.all(['LOG', 'SINGLE', 'ORIGIN'].map((name) => accounts.readMessageCount(name)));
        assert.deepEqual(counts, [40, singleCount, messagesPerStream]);
        for (const [name, first] of Object.entries({ all: 6, onlyNew: 26, elsewhere: 6, replicated: 11 })) {
          await eventually(async () =>
            assert.equal((await readConsumer(url, 'LOG', name)).num_pending, 41 - first, name),
          );
          assert.deepEqual(await consume(url, 'LOG', name, 41 - first), range(first, 40));
        }
      });

    it('delete no stream whose leader has only just crashed, without a system context', async () => {
      const site = await start();
      const { cluster } = site;
      for (const name of ['LOG', 'UNSAVED']) await cluster.accounts.createStream(name, ['n3', 'n1', 'n2']);
      await cluster.accounts.createStream('SCALED', ['n3']);
      // Its leader still reports n3 as current directly after the crash.
      await cluster.accounts.createStream('OTHER', ['n1', 'n2', 'n3']);
      await run(0, 'backup', ...prod, '--exclude', 'UNSAVED');
      await cluster.scale(['SCALED'], 2);
      await cluster.moveLeadersTo('n3', ['LOG', 'UNSAVED', 'SCALED']);
      await eventually(async () => {
        if (/│ n1\* /.test((await site.runInShell('nats server report jetstream --context system')).output)) return;
        await site.runInShell('nats server cluster step-down --host n1 --context system --force');
        assert.fail('n1 is not the meta leader');
      });
      await cluster.server('n3').stop();

      const { out } = await run(8, 'assess', ...prod, '--verbose');
      assert.doesNotMatch(out, /No replica can be reached|--assume-lost|nats stream rm/);
      assert.doesNotMatch(out, /n3 is online|servers are online/);
      assert.match(out, /^OTHER +available, no spare server[^]*^SCALED +unavailable, no quorum/m);
      assert.match(out, /SCALED: The stream has lost its quorum. Start n3/);
    });

    it('report a limit that a peer removal has reached, until it is raised', async () => {
      const site = await start({ maxFile: limit });
      const { accounts, client } = site.cluster;
      await accounts.createStream('LOG', ['n1', 'n2', 'n3']);
      await site.fill('LOG', 0.8 * limit);
      await site.addServer();
      // Without a system context, only the meta leader reports the usage, and n4 may not have received that of n3.
      await site.cluster.moveMetaLeaderTo('n1');
      await site.cluster.server('n3').stop();

      for (const line of findStep(await site.readSteps(), /Remove n3 from the peers/).commands) await site.paste(line);
      await eventually(() => assert.rejects(client.jetstream().publish('LOG', 'probe'), /resource limits exceeded/));
      for (const flags of [withSystemContext, []])
        findStep(
          await site.readSteps('prod', flags),
          /raise the account's limit for file storage from 10 MiB to 14 MiB/,
        );
      await site.setLimit(14 * mebibyte);
      await eventually(() => client.jetstream().publish('LOG', 'entry'));
      await eventually(() => run(0, 'assess', ...prod));
    });

    it('report a reached limit even if the meta leader has joined after the crash', async () => {
      const site = await start({ maxFile: limit });
      const { accounts, client } = site.cluster;
      await accounts.createStream('LOG', ['n1', 'n2', 'n3']);
      await site.fill('LOG', 0.8 * limit);
      await site.cluster.moveMetaLeaderTo('n1');
      await site.cluster.server('n3').stop();
      await site.addServer();

      for (const line of findStep(await site.readSteps(), /Remove n3 from the peers/).commands) await site.paste(line);
      await eventually(() => assert.rejects(client.jetstream().publish('LOG', 'probe'), /resource limits exceeded/));
      await site.cluster.moveMetaLeaderTo('n4');
      findStep(await site.readSteps(), /raise the account's limit for file storage from 10 MiB to 14 MiB/);
    });

    it('need no higher limit if the server is removed before a repair', async () => {
      const site = await start({ maxFile: limit });
      const { accounts } = site.cluster;
      await accounts.createStream('LOG', ['n1', 'n2', 'n3']);
      await accounts.createStream('SINGLE', ['n3']);
      await site.fill('SINGLE', 0.6 * limit);
      const count = await accounts.readMessageCount('SINGLE');
      await run(0, 'backup', ...prod);
      await site.addServer();
      // A plan reads the usage from the meta leader, and n4 may not have received that of n3.
      await site.cluster.moveMetaLeaderTo('n1');
      await site.cluster.server('n3').stop();

      const steps = await site.readSteps();
      findStep(steps, /If the account is near its limit/);
      const [restore = ''] = findStep(steps, /Restore SINGLE/).commands;
      assert.match((await site.runInShell(restore)).output, /bytes of a lost server .* raise the limit first/);
      for (const line of findStep(steps, /Remove n3 from the cluster/).commands) await site.paste(line);
      const { commands } = await eventually(async () => findStep(await site.readSteps(), /Restore SINGLE from before/));
      await site.paste(commands.find((line) => line.includes(' repair ')) ?? assert.fail(commands.join()));
      await eventually(() => run(0, 'assess', ...prod, ...withSystemContext));
      assert.equal(await accounts.readMessageCount('SINGLE'), count);
    });

    it('repair a stream that is still electing its leader after the removal of its server', async () => {
      const site = await start();
      const { accounts } = site.cluster;
      await accounts.createStream('SINGLE', ['n3']);
      await run(0, 'backup', ...prod);
      await site.addServer();
      await site.cluster.server('n3').stop();

      for (const line of findStep(await site.readSteps(), /Remove n3 from the cluster/).commands)
        await site.paste(line);
      await run(0, 'repair', '--stream', 'SINGLE', ...prod, '--yes', '--confirm', 'SINGLE');
      assert.equal(await accounts.readMessageCount('SINGLE'), messagesPerStream);
    });

    it('remove the server if a leaf cluster shares the system account', async () => {
      const leafPort = pickStablePort();
      const config = (server: string) => (server === 'n1' ? `leafnodes { listen: "127.0.0.1:${leafPort}" }` : '');
      const site = await start({ domain: 'hub', config });
      const { contexts, accounts } = site.cluster;
      const leafConfig = `
        accounts { APP { jetstream: enabled, users: [{ user: app, password: app }] }, SYS {} }
        system_account: SYS
        no_auth_user: app
        leafnodes { remotes: [{ url: "nats://sys:sys@127.0.0.1:${leafPort}", account: SYS }] }`;
      const leaf = cleanUp(await startCluster({ version, domain: 'edge', config: leafConfig }), (each) => each.stop());
      writeContextFiles(tool.folder(), { scoped: { ...contexts.system, jetstream_domain: 'hub' } });
      await accounts.createStream('LOG', ['n1', 'n2', 'n3']);
      await site.addServer();
      await site.cluster.server('n3').stop();
      const readRemoval = async (system: string) =>
        findStep(await site.readSteps('prod', ['--system-context', system]), /Remove n3 from the cluster/);

      // A server counts as online for three seconds after its last heartbeat.
      const { text, commands } = await eventually(() => readRemoval('system'));
      const plain = 'nats server cluster peer-remove n3 --context system --force';
      assert.match((await site.runInShell(plain)).output, /found 2 JetStream meta cluster leaders/);
      if (version.startsWith('2.14.')) {
        assert.match(text, /also reaches cluster .* Disconnect the system account's leaf node connections/);
        await leaf.stop();
        const scoped = await readRemoval('scoped');
        assert.match(scoped.text, /without a JetStream domain[^]*--context '<SYSTEM-CONTEXT WITHOUT A DOMAIN>'/);
        // With a domain, the NATS CLI reads only one reply if the first is from a follower, which lists no peers before 2.15.
        assert.match(
          (await site.runInShell(plain.replace('system', 'scoped'))).output,
          /requires NATS Server 2.15|did not receive a response from the meta leader/,
        );
      }
      for (const line of commands) await site.paste(line);
      await eventually(() => run(0, 'assess', ...prod, ...withSystemContext));
    });

    if (serverRules(version).supportsMetaRescue)
      it('address the rescue to the domain of the cluster', async () => {
        const site = await start({ domain: 'hub' });
        await site.cluster.accounts.createStream('LOG', ['n1', 'n2', 'n3']);
        await run(0, 'backup', ...prod);
        for (const name of ['n2', 'n3']) await site.cluster.server(name).stop();

        const plain = await site.runInShell('nats server cluster rescue --context system');
        assert.match(plain.output, /specify it using --js-domain/);
        for (const flags of [withSystemContext, []]) {
          const { commands } = await eventually(async () =>
            findStep(await site.readSteps('prod', flags), /rescue the/),
          );
          const line = (commands[0] ?? '').replace('<SYSTEM-CONTEXT>', 'system');
          // The NATS CLI stops at its prompt, which needs a terminal.
          await eventually(async () =>
            assert.match((await site.runInShell(line)).output, /Use the above report/, line),
          );
        }
      });

    it('drop the lost replica in a scale to two once the NATS CLI shows it as offline', async function () {
      this.timeout(2 * offlineDetectionTimeoutMs);
      const site = await start();
      const { cluster } = site;
      await cluster.createStreams(12);
      await cluster.startPublishers();
      await cluster.server('n3').stop();
      for (const name of cluster.streams) {
        const isShownOffline = async () =>
          /Replica: n3,.*OFFLINE/.test((await site.runInShell(`nats stream info ${name} --context prod`)).output);
        while (!(await isShownOffline())) await delay(5000);
        await site.paste(`nats stream edit ${name} --replicas 2 --context prod --force`);
      }
      await cluster.awaitReplicas(2);
      assert.deepEqual(await cluster.countLostMessages(), {});
    });
  });
}
