import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { jwtAuthenticator, type JetStreamManager, type NatsConnection, type StreamConfig } from 'nats';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import type { RecoveryRequest } from '../../../src/engine/jobs/recovery/risks/recoveryRequest';
import type { ConnectionSettings, Credentials } from '../../../src/engine/model';
import type { RecoveryReport } from '../../../src/engine/results/recoveryResults';
import { finishRun, plainSettings } from '../engine/engineRun';
import { eventually } from '../eventually';
import { startNatsServer, type NatsServer } from './natsServer';
import { createOperatorSetup } from './operator';
import { pickStablePort } from './stablePort';
import { connectTestClient } from './testClient';

export interface DeploymentOptions {
  version: string;
  /** Server names by cluster name. Several clusters form a supercluster. Clients connect to the first server. */
  clusters: Record<string, readonly string[]>;
  /** Whether to use operator mode with tiered limits, instead of accounts from the configuration file. */
  isOperatorMode?: boolean;
  /** Whether to add the leaf node `edge`, with its own domain. Clients then reach the clusters through it. */
  hasLeaf?: boolean;
  /** Additional tags by server name. Every server is also tagged with its own name. */
  tags?: Record<string, readonly string[]>;
  /** Text to add to the `jetstream` block of every clustered server. */
  jetstream?: string;
}

const fileAccounts = `
  accounts {
    APP { jetstream: enabled, users: [{ user: app, password: app }] }
    SYS { users: [{ user: sys, password: sys }] }
  }
  system_account: SYS`;

const unlimitedTier = { mem_storage: -1, disk_storage: -1, streams: -1, consumer: -1 };

/** Real servers in a production topology, which a test can stop, restart and replace by name. */
export class Deployment {
  private readonly folder = mkdtempSync(join(tmpdir(), 'deployment-'));
  private readonly servers = new Map<string, NatsServer>();
  private readonly ports = new Map<string, number>();
  private readonly accounts: { config: string; app: Credentials; system: Credentials };

  private constructor(private readonly options: DeploymentOptions) {
    const operator = options.isOperatorMode
      ? createOperatorSetup({ R1: unlimitedTier, R2: unlimitedTier, R3: unlimitedTier })
      : undefined;
    const toCredentials = ({ jwt, seed }: Credentials & { jwt: string; seed: string }) => ({ jwt, seed });
    this.accounts = {
      config: operator?.config ?? fileAccounts,
      app: operator ? toCredentials(operator.createUser('app')) : { user: 'app', password: 'app' },
      system: operator ? toCredentials(operator.createSystemUser()) : { user: 'sys', password: 'sys' },
    };
  }

  /** Starts all servers, and resolves when each of them can host a stream. */
  static async start(options: DeploymentOptions): Promise<Deployment> {
    const deployment = new Deployment(options);
    try {
      for (const name of Object.values(options.clusters).flat()) await deployment.startServer(name);
      if (options.hasLeaf) await deployment.startLeaf();
      for (const name of Object.values(options.clusters).flat()) await deployment.waitUntilPlaceable(name);
      return deployment;
    } catch (error) {
      await deployment.stop();
      throw error;
    }
  }

  get settings(): ConnectionSettings {
    const { hasLeaf, clusters } = this.options;
    const { url } = this.server(hasLeaf ? 'edge' : (Object.values(clusters)[0]?.[0] ?? ''));
    return { ...plainSettings(url), credentials: this.accounts.app, ...(hasLeaf && { apiPrefix: '$JS.hub.API' }) };
  }

  get systemSettings(): ConnectionSettings {
    return { ...this.settings, context: 'system', credentials: this.accounts.system, apiPrefix: '$JS.API' };
  }

  server(name: string): NatsServer {
    const server = this.servers.get(name);
    assert.ok(server, `there is no server ${name}`);
    return server;
  }

  /** Returns the same settings for a connection to another server, whose own JetStream they then address. */
  connectedTo(name: string, settings: ConnectionSettings): ConnectionSettings {
    return { ...settings, servers: plainSettings(this.server(name).url).servers, apiPrefix: '$JS.API' };
  }

  /** Starts a server with the data that it had. A name that no cluster lists joins the first cluster. */
  async startServer(name: string, tags = this.options.tags?.[name] ?? []): Promise<void> {
    const { version, clusters, hasLeaf, jetstream = '' } = this.options;
    const cluster = this.clusterOf(name);
    const urls = (kind: string, names: readonly string[] = []) =>
      JSON.stringify(names.map((each) => `nats://${this.address(kind, each)}`));
    const gateways = Object.entries(clusters).map(([each, names]) => `{ name: ${each}, urls: ${urls('gate', names)} }`);
    const config = [
      `server_tags: ${JSON.stringify([name, ...tags])}`,
      `cluster { name: ${cluster}, listen: "${this.address('route', name)}", routes: ${urls('route', clusters[cluster])} }`,
      gateways.length > 1
        ? `gateway { name: ${cluster}, listen: "${this.address('gate', name)}", gateways: [${gateways.join()}] }`
        : '',
      hasLeaf ? `leafnodes { listen: "${this.address('leaf', name)}" }` : '',
    ];
    await this.launch(name, version, config.join('\n'), `${hasLeaf ? 'domain: hub' : ''}\n${jetstream}`);
  }

  /** Starts a server under the name of a lost one, with an empty disk. */
  async replaceServer(name: string): Promise<void> {
    await this.server(name).stop();
    rmSync(join(this.folder, name), { recursive: true });
    await this.startServer(name);
  }

  /** Runs `body` with a plain client. */
  async withClient<T>(
    body: (nc: NatsConnection, jsm: JetStreamManager) => Promise<T>,
    { servers, credentials, apiPrefix } = this.settings,
  ): Promise<T> {
    const { user = '', password: pass = '', jwt, seed } = credentials;
    const login =
      jwt === undefined ? { user, pass } : { authenticator: jwtAuthenticator(jwt, Buffer.from(seed ?? '')) };
    const nc = await connectTestClient({ servers, ...login });
    try {
      return await body(nc, await nc.jetstreamManager({ apiPrefix, checkAPI: false, timeout: 5000 }));
    } finally {
      await nc.close();
    }
  }

  /**
   * Creates a stream whose leader starts on `server`, without a placement constraint. It listens on its own name unless
   * it is a mirror.
   */
  async createStream(name: string, server: string, replicas = 1, overrides: Partial<StreamConfig> = {}): Promise<void> {
    await this.withClient(async (_, jsm) => {
      const placement = { cluster: this.clusterOf(server), tags: [server] };
      const { config } = await eventually(() => jsm.streams.add({ name, placement, ...overrides }));
      const unplaced = { ...config, ...({ placement: undefined } as object) };
      await eventually(() => jsm.streams.update(name, unplaced));
      if (replicas > 1) await eventually(() => jsm.streams.update(name, { ...unplaced, num_replicas: replicas }));
    });
    await this.waitUntilReplicated(name, replicas);
  }

  /** Publishes until the stream's last sequence is `lastSeq`. Each message holds its own sequence. */
  async fill(stream: string, lastSeq: number): Promise<void> {
    await this.withClient(async (nc, jsm) => {
      const { state } = await eventually(() => jsm.streams.info(stream));
      const js = nc.jetstream({ timeout: 5000 });
      for (let seq = state.last_seq + 1; seq <= lastSeq; seq += 1) {
        await eventually(() => js.publish(stream, String(seq), { msgID: String(seq) }));
      }
    });
  }

  /** Waits until a stream has a leader and `replicas` current replicas, and returns its number of messages. */
  async waitUntilReplicated(stream: string, replicas: number): Promise<number> {
    return await this.withClient((_, jsm) =>
      eventually(async () => {
        const { cluster, state } = await jsm.streams.info(stream);
        const isSettled = cluster?.leader !== undefined && !('desired' in cluster);
        const peers = (cluster?.replicas ?? []).map(({ current, offline }) => current && !offline);
        assert.deepEqual([isSettled, ...peers], Array(replicas).fill(true), `${stream}: ${JSON.stringify(cluster)}`);
        return state.messages;
      }),
    );
  }

  /** Assesses the account, by default with the system context and without backups. */
  async assess(overrides: Partial<RecoveryRequest> = {}, hasSystemContext = true): Promise<RecoveryReport> {
    const system = hasSystemContext ? { systemSettings: this.systemSettings } : {};
    const request = { settings: this.settings, ...system, ...overrides };
    return (await finishRun((ctx) => assessRecovery(request, ctx))).result;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.servers.values()].map((server) => server.stop()));
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Waits until the meta leader places streams on a server. */
  async waitUntilPlaceable(name: string): Promise<void> {
    const probe = { name: `PROBE-${name}`, placement: { cluster: this.clusterOf(name), tags: [name] } };
    // A new cluster can confirm the probe and then reject its deletion with "stream not found" (seen on 2.9.10).
    await this.withClient((_, jsm) =>
      eventually(async () => {
        await jsm.streams.add(probe);
        await jsm.streams.delete(probe.name);
      }),
    );
  }

  private async startLeaf(): Promise<void> {
    const hub = this.address('leaf', Object.values(this.options.clusters)[0]?.[0] ?? '');
    const remote = (user: string) => `{ url: "nats-leaf://${user}:${user}@${hub}", account: ${user.toUpperCase()} }`;
    const config = `leafnodes { remotes: [${remote('app')}, ${remote('sys')}] }`;
    await this.launch('edge', this.options.version, config, 'domain: edge');
  }

  private async launch(name: string, version: string, config: string, jetstream: string): Promise<void> {
    const previous = this.servers.get(name);
    await previous?.stop();
    const store = `store_dir: ${JSON.stringify(join(this.folder, name))}`;
    const server = await startNatsServer({
      version,
      jetstream: false,
      config: `server_name: ${name}\n${this.accounts.config}\n${config}\njetstream { ${store}\n${jetstream} }`,
      ...(previous && { port: previous.port }),
    });
    this.servers.set(name, server);
  }

  private clusterOf(server: string): string {
    const entries = Object.entries(this.options.clusters);
    return (entries.find(([, names]) => names.includes(server)) ?? entries[0])?.[0] ?? '';
  }

  private address(kind: string, server: string): string {
    const key = `${kind} ${server}`;
    if (!this.ports.has(key)) this.ports.set(key, pickStablePort());
    return `127.0.0.1:${this.ports.get(key)}`;
  }
}
