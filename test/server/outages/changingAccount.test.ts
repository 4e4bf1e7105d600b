import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, StorageType } from 'nats';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import { fenceNameOf } from '../../../src/engine/util/fenceName';
import { swapSteps, type SwapStep } from '../../support/application/useSwapSite';
import { useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { eventually } from '../../support/eventually';
import type { NatsServer } from '../../support/servers/natsServer';
import type { Relay } from '../../support/servers/network/relay';
import { useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const replace = ['restore', '--stream', 'ORDERS', '--existing', 'replace', '--confirm', 'ORDERS', '--yes'];
const fenceCreation = /Temporary stream with which/;
const uploadOf = (stream: string) => new RegExp(`STREAM\\.RESTORE\\.${stream} \\S+ [1-9]`);

/** Provides the tool behind a relay that can cause a fault at a request. */
function useFaultSite(version: string) {
  const tool = useConfigurationTool();
  const link = useFlakyLink(version);
  let url: string;
  let relay: Relay;
  let hold: ((text: string) => Promise<unknown> | undefined) | undefined;
  const publish = (stream: string) =>
    withClient(url, (nc) =>
      eventually(() => nc.jetstream().publish(`${stream}.new`, '', { msgID: crypto.randomUUID() })),
    );
  return {
    tool,
    link,
    publish,
    redirect: (server: NatsServer) => relay.redirect(new URL(server.url).host),

    /** Backs up streams with one message and one consumer each. Only ORDERS has interest retention. */
    async backUp(servers: { url: string }, names: string[], replicas = 1): Promise<void> {
      ({ url } = servers);
      hold = undefined;
      for (const name of names) {
        const retention = name === 'ORDERS' ? RetentionPolicy.Interest : RetentionPolicy.Limits;
        await withClient(url, async (_, jsm) => {
          await jsm.streams.add({ name, subjects: [`${name}.*`], retention, num_replicas: replicas });
          await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
        });
        await publish(name);
      }
      relay = await link.connect(url, (bytes) => hold?.(bytes.toString('latin1')));
      tool.select(relay.url);
      await tool.run(0, 'backup');
    },

    /** Creates the memory stream of an application, which the backup lacks. */
    declareCache: () => withClient(url, (_, jsm) => jsm.streams.add({ name: 'CACHE', storage: StorageType.Memory })),

    /** Runs the tool, and holds its traffic from the first such request until `fault` has ended. */
    async run(args: string[], request: RegExp, fault: (kill: () => void) => Promise<unknown>) {
      let caused: Promise<unknown> | undefined;
      const { child, ended } = tool.start(...args);
      hold = (text) => (request.test(text) ? (caused ??= fault(() => child.kill('SIGKILL'))) : caused);
      const { code, out, log } = await ended;
      await (caused ?? assert.fail(out + log));
      hold = undefined;
      return { code, output: out + log };
    },

    /** Runs the tool, closes its connections at every such request, and returns the number of these requests. */
    async countAttempts(args: string[], request: RegExp): Promise<number> {
      let count = 0;
      hold = (text) => {
        if (!request.test(text)) return undefined;
        count += 1;
        relay.dropConnections();
        return Promise.resolve();
      };
      await tool.run(1, ...args);
      return count;
    },

    /** Returns the subjects and the number of messages of each stream, including the fences. */
    describeStreams: () =>
      withClient(url, async (_, jsm) =>
        (await jsm.streams.list().next()).map(({ config, state }) => `${String(config.subjects)}: ${state.messages}`),
      ),
    listRecords: async () => (await findOperations(tool.folder('jetstream-backups'))).operations,
  };
}

describe('a replace on a standalone server that restarts, after which an application declares its memory stream', () => {
  const site = useFaultSite(newestVersion);
  let server: NatsServer;
  const restart = async () => {
    await site.link.restart(server);
    await site.declareCache();
  };
  const killAndRestart = () =>
    site.run(replace, uploadOf('ORDERS'), (kill) => {
      kill();
      return restart();
    });

  beforeEach(async () => {
    await site.backUp((server = await site.link.startServer()), ['ORDERS']);
    await site.publish('ORDERS');
    await site.declareCache();
  });

  it('is rolled back', async () => {
    const { output } = await site.run(replace, uploadOf('ORDERS'), restart);
    assert.deepEqual(await site.describeStreams(), ['CACHE: 0', 'ORDERS.*: 2'], output);
    assert.deepEqual(await site.listRecords(), []);
  });

  it('can be rolled back after a kill', async () => {
    await killAndRestart();
    await site.tool.run(0, 'restore', '--resolve', 'roll-back', '--yes');
    assert.deepEqual(await site.describeStreams(), ['CACHE: 0', 'ORDERS.*: 2']);
    assert.deepEqual(await site.listRecords(), []);
  });

  it('is finished by the same command after a kill', async () => {
    await killAndRestart();
    await site.tool.run(0, ...replace);
    assert.deepEqual(await site.listRecords(), []);
  });

  it("is not rolled back on another server that has another operation's fence for the stream", async () => {
    const other = await site.link.startServer();
    const owner = { host: 'other', pid: 1, token: 'other' };
    const state = { stream: 'ORDERS', operation: '', owner, heartbeat: 0, phase: 'original' };
    const fence = { name: fenceNameOf('ORDERS'), metadata: { 'jetstream-backup.swap': JSON.stringify(state) } };
    await withClient(other.url, (_, jsm) => jsm.streams.add(fence));
    const { output } = await site.run(replace, uploadOf('ORDERS'), () => {
      site.redirect(other);
      return server.end();
    });
    assert.match(output, /could not be rolled back[^]*different server/);
    const { out, log } = await site.tool.run(1, 'restore', '--resolve', 'roll-back', '--yes');
    assert.match(out + log, /different server/);
  });
});

describe(`a plain restore with an interest stream on nats-server ${newestV1Version}, which restarts`, () => {
  const site = useFaultSite(newestV1Version);
  const names = ['AUDIT', 'ORDERS', 'USERS'];
  const restore = ['restore', '--yes', '--parallel', '1'];
  let server: NatsServer;

  beforeEach(async () => {
    await site.backUp((server = await site.link.startServer()), names);
    for (const name of names) await deleteStream(server.url, name);
  });

  const steps: SwapStep[] = [
    'before the fence is raised',
    'before the upload',
    'after the comparison',
    'before the fence is deleted',
  ];
  for (const [moment, request] of [
    ['during an earlier upload', uploadOf('AUDIT')] as const,
    ['before the fence is created', fenceCreation] as const,
    ...steps.map((step) => [step, swapSteps[step]] as const),
  ])
    it(`continues after a restart ${moment}`, async () => {
      const { code, output } = await site.run(restore, request, () => site.link.restart(server));
      assert.deepEqual(await site.describeStreams(), ['AUDIT.*: 1', 'ORDERS.*: 1', 'USERS.*: 1'], output);
      assert.equal(code, 0, output);
    });

  it('repeats a closed upload only three times', async () => {
    assert.equal(await site.countAttempts([...restore, '--stream', 'ORDERS'], uploadOf('ORDERS')), 4);
  });

  it('does not succeed if the server returns without the stream of an earlier upload', async () => {
    const args = [...restore, '--exclude', 'USERS'];
    const { code, output } = await site.run(args, swapSteps['before the fence is raised'], async () => {
      await deleteStream(server.url, 'AUDIT');
      await site.link.restart(server);
    });
    assert.equal(code, 3, output);
    assert.match(output, /stream AUDIT, which this run has restored, does not exist/);
  });

  it('does not create its fence on another server after an outage', async () => {
    const other = await site.link.startServer('server_name: other');
    const { code, output } = await site.run([...restore, '--stream', 'ORDERS'], fenceCreation, () => {
      site.redirect(other);
      return server.end();
    });
    assert.deepEqual(await withClient(other.url, (_, jsm) => jsm.streams.names().next()), [], output);
    assert.notEqual(code, 0, output);
  });

  it('does not continue on another server between its uploads', async () => {
    // A stream that republishes into the interest stream is uploaded after it.
    await site.tool.run(0, ...restore);
    await withClient(server.url, (_, jsm) =>
      jsm.streams.add({ name: 'RELAY', republish: { src: 'RELAY', dest: 'ORDERS.new' } }),
    );
    await site.tool.run(0, 'backup');
    for (const name of ['RELAY', ...names]) await deleteStream(server.url, name);
    const other = await site.link.startServer();
    const { code, output } = await site.run(restore, swapSteps['before the fence is deleted'], () =>
      Promise.resolve(site.redirect(other)),
    );
    assert.equal(code, 3, output);
    assert.deepEqual(await withClient(other.url, (_, jsm) => jsm.streams.names().next()), []);
  });
});

describe('a cluster behind a load balancer, in which an application recreates another stream', () => {
  const site = useFaultSite(newestV1Version);
  const names = ['AUDIT', 'ORDERS', 'USERS'];
  const restored = ['AUDIT.*: 1', 'CACHE: 0', 'ORDERS.*: 1', 'USERS.*: 1'];
  let servers: readonly NatsServer[];
  const recreate = async () => {
    await deleteStream(servers[0]!.url, 'CACHE');
    await site.declareCache();
    site.redirect(servers[1]!);
  };

  beforeEach(async () => {
    const cluster = await site.link.startCluster();
    ({ servers } = cluster);
    await site.backUp(cluster, names, 3);
    await site.declareCache();
  });

  it('gets every stream of a plain restore', async () => {
    for (const name of names) await deleteStream(servers[0]!.url, name);
    const { code, output } = await site.run(['restore', '--yes'], swapSteps['before the replication'], recreate);
    assert.deepEqual(await site.describeStreams(), restored, output);
    assert.equal(code, 0, output);
  });

  it('opens a replaced stream', async () => {
    const { code, output } = await site.run(replace, swapSteps['before the replication'], recreate);
    assert.deepEqual(await site.describeStreams(), restored, output);
    assert.equal(code, 0, output);
  });
});
