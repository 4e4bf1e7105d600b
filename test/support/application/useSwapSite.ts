import assert from 'node:assert/strict';
import { AckPolicy, DeliverPolicy, RetentionPolicy, type ConsumerConfig, type StreamConfig } from 'nats';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import { numbered } from '../engine/useMergeSite';
import { useTool } from '../engine/useTool';
import { eventually } from '../eventually';
import { startCluster, type Cluster, type ClusterOptions } from '../servers/cluster';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { startRelay, type Relay } from '../servers/network/relay';
import { newestV1Version, newestVersion } from '../servers/tools';
import { useServerVersion } from '../servers/useServerVersion';
import { withClient } from '../streams/sampleStreams';
import { checkAftermath, type UsedStream } from './checkAftermath';
import { DeclaringApplication, type Declarations, type Habit } from './declaringApplication';

/** The traffic that marks each step of a swap, in order. A test acts before that traffic is forwarded. */
export const swapSteps = {
  'before the pause': /STREAM\.UPDATE\.ORDERS [^]*"name":"ORDERS".*_JETSTREAM_BACKUP_PAUSED_(?!\w*_UPLOAD_)/,
  'before the fence is raised': /STREAM\.UPDATE\._JETSTREAM_BACKUP_FENCE_[^]*ORDERS\._fence/,
  'during the safety backup': /STREAM\.SNAPSHOT\.ORDERS/,
  'before the deletion': /STREAM\.DELETE\.ORDERS/,
  'before the upload': /STREAM\.RESTORE\.ORDERS \S+ [1-9]/,
  // The server has received the archive's data, but not the empty message that ends it.
  'in the middle of the upload': /PUB \$JS\.SNAPSHOT\.RESTORE\.ORDERS\.\S+ \S+ 0\r\n/,
  'directly after the upload': /stream_create_response[^\n]*"name": ?"ORDERS"/,
  'before the retention is set back': /STREAM\.UPDATE\.ORDERS (?=[^]*"mirror")[^]*"retention":"interest"/,
  'after the first listing under interest retention': /consumer_list_response/,
  'before the hold': /CONSUMER\.CREATE\.ORDERS [^]*_JETSTREAM_BACKUP_HOLD/,
  'before the hold is released': /CONSUMER\.DELETE\.ORDERS\._JETSTREAM_BACKUP_HOLD/,
  'before the sweep': /CONSUMER\.DURABLE\.CREATE\.ORDERS\._JETSTREAM_BACKUP_SWEEP/,
  'before the comparison': /CONSUMER\.LIST\.ORDERS/,
  'before the replication': /STREAM\.UPDATE\.ORDERS [^]*_UPLOAD_.*"num_replicas":3/,
  'after the comparison': /stream_update_response.*phase\\":\\"verified/,
  // Once the fence is lowered, a client can open the stream first, so that the tool sends no update of its own.
  'before the opening':
    /STREAM\.UPDATE\.ORDERS [^]*"ORDERS\.\*"|stream_update_response.*"subjects":\["_JETSTREAM_BACKUP_FENCE_[^"]*"\].*phase\\":\\"verified/,
  'before the fence is deleted': /STREAM\.DELETE\._JETSTREAM_BACKUP_FENCE_/,
};
export type SwapStep = keyof typeof swapSteps;
type StepHandler = (step: SwapStep, traffic: string) => Promise<unknown> | undefined;

/** Steps whose traffic also occurs earlier, and the step that they follow. */
const predecessors: Partial<Record<SwapStep, SwapStep>> = {
  'during the safety backup': 'before the pause',
  'in the middle of the upload': 'before the upload',
  'before the retention is set back': 'directly after the upload',
  'after the first listing under interest retention': 'before the retention is set back',
  'before the comparison': 'before the upload',
  'before the opening': 'before the upload',
};

/** Payloads that the worker had finished or skipped at the backup. */
export const history = numbered('old', 20);
/** Payloads that were waiting for the worker at the backup. */
export const backlog = numbered('lost', 10);

export const mergeCommand = ['restore', '--existing', 'merge'];

/** Gives each test its own servers with the stream ORDERS, and the tool behind a relay. Call this inside a `describe`. */
export function useSwapSite(
  version: string,
  replicas: number,
  serverConfig: ClusterOptions['config'] = '',
  maxHaAssets?: number,
) {
  useServerVersion(version);
  const tool = useTool();
  let servers: NatsServer | Cluster;
  let restarted: NatsServer | undefined;
  let relay: Relay;
  let app: DeclaringApplication | undefined;
  let declarations: Omit<Declarations, 'habit'>;
  let hold: ((bytes: Buffer) => Promise<unknown> | undefined) | undefined;
  beforeEach(async () => {
    const config = typeof serverConfig === 'string' ? () => serverConfig : serverConfig;
    servers = await (replicas > 1
      ? startCluster({ version, config, maxHaAssets })
      : startNatsServer({ version, config: config('n1') }));
    relay = await startRelay({ target: new URL(servers.url).host, hold: (bytes) => hold?.(bytes) });
  });
  afterEach(async () => {
    await app?.stop();
    app = undefined;
    hold = undefined;
    await relay.cut();
    await restarted?.stop();
    restarted = undefined;
    await servers.stop();
  });

  const location = () => ['--name', 'test', '--directory', tool.folder('sets')];
  const target = () => ['--server', relay.url, ...location()];
  const approved = (args: string[]) => [...args, ...target(), '--yes', '--confirm', 'ORDERS'];
  const toDeclarations = (config: Partial<StreamConfig>, consumerConfig: Partial<ConsumerConfig>) => ({
    stream: { name: 'ORDERS', subjects: ['ORDERS.*'], num_replicas: replicas, ...config },
    consumer: {
      durable_name: 'worker',
      ack_policy: AckPolicy.Explicit,
      deliver_policy: config.retention === RetentionPolicy.Workqueue ? DeliverPolicy.All : DeliverPolicy.New,
      ack_wait: 2e9,
      ...consumerConfig,
    },
  });
  const site = {
    tool,
    location,
    target,
    url: () => servers.url,
    servers: () => ('servers' in servers ? servers.servers : [servers]),
    files: () => tool.folder('config'),
    dropLink: () => relay.dropConnections(),
    stopServers: () => servers.stop(),
    run: (exitCode: number, ...args: string[]) => tool.run(exitCode, ...approved(args)),
    readInfo: () => withClient(servers.url, (_, jsm) => jsm.streams.info('ORDERS')),
    listStreams: () => withClient(servers.url, (_, jsm) => jsm.streams.names().next()),

    /** Creates an empty stream and its worker. */
    async declare(config: Partial<StreamConfig> = {}, consumerConfig: Partial<ConsumerConfig> = {}) {
      const { stream, consumer } = (declarations = toDeclarations(config, consumerConfig));
      await withClient(servers.url, async (_, jsm) => {
        await jsm.streams.add({ ...stream });
        await jsm.consumers.add('ORDERS', { ...consumer });
      });
    },

    /** Creates a stream with its history and its backlog. */
    async createBacklog(config: Partial<StreamConfig> = {}, consumerConfig: Partial<ConsumerConfig> = {}) {
      const { stream, consumer } = (declarations = toDeclarations(config, consumerConfig));
      await withClient(servers.url, async (nc, jsm) => {
        const js = nc.jetstream();
        await jsm.streams.add({ ...stream });
        for (const payload of history.slice(0, 10)) await js.publish('ORDERS.old', payload, { msgID: payload });
        await jsm.consumers.add('ORDERS', { ...consumer });
        for (const payload of history.slice(10)) await js.publish('ORDERS.old', payload);
        const worker = await js.consumers.get('ORDERS', 'worker');
        // The server counts a message as pending only after it has acknowledged the publish (`signalConsumersLoop`).
        for (let info = await worker.info(); info.num_pending > 0; info = await worker.info())
          for await (const message of await worker.fetch({ max_messages: info.num_pending })) await message.ackAck();
        for (const payload of backlog) await js.publish('ORDERS.lost', payload);
      });
    },

    /** Backs up such a stream, and then purges the backlog. */
    async loseBacklog(config?: Partial<StreamConfig>, consumerConfig?: Partial<ConsumerConfig>) {
      await site.createBacklog(config, consumerConfig);
      await tool.run(0, 'backup', ...target());
      await withClient(servers.url, async (_, jsm) => {
        await jsm.streams.purge('ORDERS', { filter: 'ORDERS.lost' });
        // The worker's replica can apply the purge later. It would deliver a message that a merge rightly returns.
        await eventually(async () => assert.equal((await jsm.consumers.info('ORDERS', 'worker')).num_pending, 0));
      });
    },

    startApplication: async (habit: Habit, isWorkerIdle = false) =>
      (app = await DeclaringApplication.start(servers.url, { ...declarations, habit, isWorkerIdle })),

    /** Holds a swap the first time that it reaches each step until `onStep` resolves. Returns the steps so far. */
    holdAtSteps(onStep: StepHandler) {
      const reached = new Set<SwapStep | undefined>([undefined]);
      hold = (bytes) => {
        const text = bytes.toString('latin1');
        const step = (Object.keys(swapSteps) as SwapStep[]).find(
          (each) => !reached.has(each) && reached.has(predecessors[each]) && swapSteps[each].test(text),
        );
        reached.add(step);
        return step && onStep(step, text);
      };
      return reached;
    },

    /** Starts the tool, and holds it at its steps. */
    startHeld(args: string[], onStep: StepHandler) {
      const reached = site.holdAtSteps(onStep);
      return { reached, ended: tool.runUnchecked(...approved(args)).finally(() => (hold = undefined)) };
    },

    /** Works like `startHeld`, in a process that the test can signal. */
    start(args: string[], onStep: StepHandler) {
      const reached = site.holdAtSteps(onStep);
      const { child, ended } = tool.start(...approved(args));
      return { child, reached, ended: ended.finally(() => (hold = undefined)) };
    },

    async kill(args: string[], step: SwapStep) {
      const { child, ended } = site.start(args, (reached) => {
        if (reached !== step) return undefined;
        child.kill('SIGKILL');
        return new Promise(() => undefined);
      });
      const { code, out, log } = await ended;
      assert.equal(code, null, out + log);
      relay.dropConnections();
    },

    /** Restarts a standalone server. */
    async restart() {
      assert.ok('restart' in servers);
      await (restarted ?? servers).end();
      await restarted?.stop();
      restarted = await servers.restart();
    },

    /** Saves the team's files, which `checkAftermath` deploys. */
    exportFiles: () => tool.run(0, 'export', site.files(), '--server', relay.url),

    async checkAftermath(readers: Pick<UsedStream, 'consumers' | 'followers'>) {
      const aftermathSite = {
        url: servers.url,
        files: site.files(),
        location: location(),
        connection: ['--server', relay.url],
        run: (...args: string[]) => tool.run(0, ...args),
        restart: () => site.restart(),
      };
      await checkAftermath(aftermathSite, [{ name: 'ORDERS', subject: 'ORDERS.later', ...readers }]);
    },

    /** Asserts that the stream has its own configuration, and that neither a fence nor a record remains. */
    async assertOpen() {
      const { config, cluster } = await site.readInfo();
      assert.deepEqual(config, { ...config, ...declarations.stream });
      assert.equal(1 + (cluster?.replicas?.length ?? 0), replicas);
      assert.deepEqual(await site.listStreams(), ['ORDERS']);
      assert.deepEqual(await findOperations(tool.folder('sets')), { operations: [], problems: [] });
    },
  };
  return site;
}

export function describeServers(version: string, replicas: number): string {
  return `${replicas > 1 ? 'a cluster of ' : ''}nats-server ${version}`;
}

/** Returns the settings with which `worker` survives being declared during a swap. A 2.10 cluster cannot protect the policy `new`. */
export function declarableWorkerOf(version: string, replicas: number): Partial<ConsumerConfig> {
  return version === '2.10.29' && replicas > 1 ? { deliver_policy: DeliverPolicy.All } : {};
}

/** The servers that support the closed swap, each standalone and as a cluster. */
export const swapServers = ['2.10.29', '2.12.15', newestV1Version, newestVersion].flatMap((version) =>
  [1, 3].map((replicas) => ({ version, replicas })),
);
