import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { listCompletionSteps } from '../../../../src/engine/jobs/restore/upload/attempts/cleanUpFailedRestore';
import { withApi } from '../../../../src/engine/jobs/server/withApi';
import type { RestoreResult } from '../../../../src/engine/results/runResults';
import { neverAborted } from '../../../../src/engine/util/async/abort';
import { drainConsumer } from '../../../support/application/checkAftermath';
import { listPrintedCommands, useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { plainSettings } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import type { Relay } from '../../../support/servers/network/relay';
import { interrupt, useFlakyLink } from '../../../support/servers/network/useFlakyLink';
import { natsServerVersions } from '../../../support/servers/tools';
import { awaitListening } from '../../../support/streams/awaitListening';
import { createBigStream } from '../../../support/streams/bigStream';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const names = ['BIG', 'NEXT', 'THIRD'];
const complete = [512, 32, 32];
const restore = ['restore', '--yes', '--parallel', '1'];

for (const version of natsServerVersions.slice(-2))
  describe(`an interrupted restore of missing streams on nats-server ${version}`, () => {
    const isV2 = version === natsServerVersions.at(-1);
    const tool = useConfigurationTool();
    const link = useFlakyLink(version);
    let url: string;
    let relay: Relay;

    async function lose<T extends { url: string }>(
      servers: T,
      { replicas = 1, hasWorker = false, keepsFormat = isV2 } = {},
    ): Promise<T> {
      ({ url } = servers);
      for (const name of names)
        await createBigStream(url, { name, megabytes: name === 'BIG' ? 16 : 1, replicas, keepsFormat });
      if (hasWorker) {
        await withClient(url, (_, jsm) =>
          jsm.consumers.add('BIG', { durable_name: 'worker', ack_policy: AckPolicy.Explicit }),
        );
        await drainConsumer(url, 'BIG', 'worker');
      }
      relay = await link.connect(url);
      tool.select(relay.url);
      await tool.run(0, 'backup');
      for (const name of names) await deleteStream(url, name);
      return servers;
    }
    const countMessages = () =>
      withClient(url, (_, jsm) =>
        Promise.all(names.map(async (name) => (await jsm.streams.info(name)).state.messages)),
      );
    const run = (exitCode: number, fault: () => unknown) =>
      interrupt(relay, fault, () => tool.run(exitCode, ...restore));
    const followAdvice = async ({ out, log }: { out: string; log: string }) => {
      for (const line of new Set(listPrintedCommands(out + log))) await tool.runInShell(`${line} --yes --confirm BIG`);
    };

    // A standalone server does not show who has created the part of a V2 archive, so that part is kept.
    for (const fault of ['a dropped link', 'a restart'])
      it(`is completed after ${fault} @versions`, async () => {
        const server = await lose(await link.startServer());
        const output = await run(isV2 ? 3 : 0, () =>
          fault === 'a restart' ? link.restart(server) : relay.dropFor(3000),
        );
        if (isV2) await followAdvice(output);
        assert.deepEqual(await countMessages(), complete);
      });

    it('uploads a converted stream again after a dropped link, because it has left nothing', async () => {
      await lose(await link.startServer(), { keepsFormat: false });
      await run(0, () => relay.dropFor(3000));
      assert.deepEqual(await countMessages(), complete);
    });

    for (const replicas of [1, 3])
      it(`uploads an R${replicas} stream to a cluster again after a dropped link @versions`, async () => {
        await lose(await link.startCluster(), { replicas });
        const { log } = await run(0, () => relay.dropFor(3000));
        assert.equal(log.match(/An outage interrupted the upload of stream BIG/g)?.length, 1, log);
        assert.deepEqual(await countMessages(), complete);
      });

    it('uploads a stream again after a restart of the server that was receiving it', async () => {
      const { servers } = await lose(await link.startCluster(), { replicas: 3 });
      await run(0, () => link.restart(servers.find((each) => /Starting restore .*BIG/.test(each.log()))!));
      assert.deepEqual(await countMessages(), complete);
    });

    if (!isV2) return;

    it('fails within a minute if the server stays away, with the commands that complete all streams', async () => {
      const server = await lose(await link.startServer());
      const startTime = performance.now();
      const output = await run(1, () => server.end());
      assert.ok(performance.now() - startTime < 60_000);
      await link.restart(server);
      await followAdvice(output);
      assert.deepEqual(await countMessages(), complete);
    });

    for (const [outage, isShort] of [
      ['a short outage', true],
      ['a lasting outage', false],
    ] as const)
      it(`waits once for all remaining replaces after ${outage}`, async () => {
        await lose(await link.startServer());
        await tool.run(0, ...restore);
        let fault: Promise<void> | undefined;
        const flaky: Relay = await link.connect(url, (bytes) =>
          bytes.includes('Temporary stream with which') && !fault
            ? (fault = isShort ? flaky.dropFor(3000) : flaky.cut())
            : undefined,
        );
        tool.select(flaky.url);
        const confirmations = names.flatMap((name) => ['--confirm', name]);
        const { result } = await tool.runWithJson<RestoreResult>(
          isShort ? 3 : 1,
          ...restore,
          '--existing',
          'replace',
          ...confirmations,
        );
        await fault;
        const others = isShort ? 'restored' : 'failed';
        assert.deepEqual(
          result.streams.map(({ outcome }) => outcome),
          ['failed', others, others],
        );
        assert.ok(result.seconds < 60, `${result.seconds} s`);
      });

    it('prints a command that replaces only the stream that was rolled back', async () => {
      await lose(await link.startServer());
      await tool.run(0, ...restore);
      await withClient(url, (nc) => nc.jetstream().publish('big.new'));
      let fault: Promise<void> | undefined;
      const flaky: Relay = await link.connect(url, (bytes) => {
        if (/STREAM\.RESTORE\.BIG \S+ [1-9]/.test(bytes.toString('latin1')))
          fault ??= flaky.waitForBytes(flaky.sent + flaky.received + 2e6).then(() => flaky.dropFor(3000));
        return undefined;
      });
      tool.select(flaky.url);
      const output = await tool.run(
        3,
        ...restore,
        '--existing',
        'replace',
        ...names.flatMap((name) => ['--confirm', name]),
      );
      assert.match(output.out, /BIG was rolled back[^]*restore --stream BIG --existing replace/);
      await followAdvice(output);
      assert.deepEqual(await countMessages(), complete);
    });

    it('sets no limit back on another server that it reaches after the upload', async () => {
      const first = await link.startServer();
      const other = await link.startServer();
      for (const each of [first, other]) await createBigStream(each.url, { name: 'BIG', megabytes: 0.1 });
      await withClient(first.url, (_, jsm) => jsm.streams.update('BIG', { max_msg_size: 100 }));
      await withClient(other.url, (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
      let isRedirected = false;
      const flaky: Relay = await link.connect(first.url, (bytes) => {
        if (isRedirected || !/STREAM\.UPDATE\.BIG \S+ [1-9]/.test(bytes.toString('latin1'))) return undefined;
        isRedirected = true;
        flaky.redirect(new URL(other.url).host);
        return void flaky.dropConnections();
      });
      tool.select(flaky.url);
      await tool.run(0, 'backup');
      await deleteStream(first.url, 'BIG');
      assert.match((await tool.run(3, ...restore)).out, /leads to another server/);
      assert.equal((await withClient(other.url, (_, jsm) => jsm.streams.info('BIG'))).config.max_msg_size, -1);
    });

    it('does not advise deleting a stream whose only server is down', async () => {
      const cluster = await link.startCluster();
      const config = { name: 'ONE', placement: { cluster: cluster.name, tags: ['n2'] } };
      await withClient(cluster.url, (_, jsm) => jsm.streams.add(config));
      await cluster.servers[1]!.end();
      const upload = { config, summary: { format: 'v2' }, source: { archivePath: '/set/ONE/archive' } };
      const plan = { source: '/set', backups: [] };
      const failure = { step: 'last', error: { code: 'connectionLost', message: '' }, leftBehind: 'unknown' } as const;
      const steps = await eventually(() =>
        withApi({ settings: plainSettings(cluster.url) }, neverAborted, async (api) => {
          assert.deepEqual((await api.listStreams()).missing, ['ONE']);
          return await listCompletionSteps(api, plan as never, { name: 'ONE', upload } as never, failure);
        }),
      );
      assert.deepEqual(
        steps.map((step) => step.kind === 'restore' && [step.existing, step.assumeLost]),
        [['merge', undefined]],
      );
    });

    it('advises no repetition that the leftover of a renamed stream would fail', async () => {
      await lose(await link.startServer());
      const { out, log } = await interrupt(
        relay,
        () => relay.dropConnections(),
        () => tool.run(1, ...restore, '--stream', 'BIG', '--rename-to', 'COPY'),
      );
      assert.deepEqual(listPrintedCommands(out + log), []);
    });

    it('sends nothing to another server at the same address', async () => {
      await lose(await link.startServer());
      const other = await link.startServer();
      await withClient(other.url, (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
      const { out, log } = await run(1, () => {
        relay.redirect(new URL(other.url).host);
        relay.dropConnections();
      });
      assert.match(out + log, /leads to another server/);
      assert.deepEqual(await withClient(other.url, (_, jsm) => jsm.streams.names().next()), ['OTHER']);
    });

    for (const [situation, hasWorker, newer] of [
      ['looks like an older backup', false, 0],
      ['has a consumer that is ahead', true, 0],
      ['has grown past the backup', false, 600],
    ] as const)
      it(`counts the messages that a skipped part lacks if it ${situation}`, async () => {
        await lose(await link.startServer(), { hasWorker });
        const { child, ended } = tool.start(...restore);
        await interrupt(
          relay,
          () => child.kill('SIGKILL'),
          () => ended,
        );
        const lacking = await withClient(url, async (nc, jsm) => {
          // The stream replies to publishers once the server has ended the upload.
          await awaitListening(nc, 'big.probe');
          const { messages } = (await jsm.streams.info('BIG')).state;
          for (let index = 0; index < newer; index += 1) await nc.jetstream().publish('big.new');
          return 512 - messages;
        });

        const output = await tool.run(3, ...restore, '--existing', 'skip');

        assert.match(output.out, new RegExp(`BIG: The skipped stream lacks ${lacking} of the 512 messages`));
        const { out } = await tool.run(3, ...restore, '--existing', 'skip', '--json');
        const { result } = JSON.parse(out) as { result: RestoreResult };
        assert.match(result.streams.find(({ name }) => name === 'BIG')?.advice?.[0]?.text ?? '', /lacks/);
        await followAdvice(output);
        assert.deepEqual(await countMessages(), complete.with(0, 512 + newer));
        assert.doesNotMatch((await tool.run(0, ...restore, '--existing', 'skip')).out, /lacks/);
      });
  });
