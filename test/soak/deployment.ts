import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'nats';
import { eventually } from '../support/eventually';
import { startCluster } from '../support/servers/cluster';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { buildServerOptions, startAgeMsOf } from './productionServers';
import type { Scenario } from './scenario';

/** A server that was stopped or that crashed counts as `killed`. It can lose the latest consumer state. */
export type Outage = 'none' | 'suspended' | 'killed';

/** The servers of a scenario: a standalone server or a three-server cluster. */
export class Deployment {
  private readonly allStartedServers: NatsServer[];
  private readonly restarts: Promise<void>[] = [];
  /** Servers that were stopped on purpose. */
  private readonly killed = new Set<NatsServer>();

  private wasSuspended = false;

  private constructor(
    private readonly servers: NatsServer[],
    private readonly operationTime: number,
  ) {
    this.allStartedServers = [...servers];
  }

  static async start(scenario: Pick<Scenario, 'version' | 'clustered'> & Partial<Scenario>): Promise<Deployment> {
    const options = { version: scenario.version, ...buildServerOptions(scenario) };
    const operationTime = performance.now() + startAgeMsOf(scenario);
    const servers = scenario.clustered ? (await startCluster(options)).servers : [await startNatsServer(options)];
    return new Deployment([...servers], operationTime);
  }

  /** Waits until the servers have the age at which the scenario's operation starts. */
  async awaitStartAge(): Promise<void> {
    await delay(Math.max(0, this.operationTime - performance.now()));
  }

  /** URL of the server to which operations connect. */
  get url(): string {
    return this.server(0).url;
  }

  get serverCount(): number {
    return this.servers.length;
  }

  /**
   * Index of the meta leader, parsed from the first server's log because querying the meta leader requires a system
   * account.
   */
  get metaLeaderIndex(): number {
    const elections = this.server(0)
      .log()
      .matchAll(/Self is new JetStream cluster metadata leader|new metadata leader: n(\d)/g);
    return Number([...elections].at(-1)?.[1] ?? 1) - 1;
  }

  /** Kills a server and restarts it after `downtimeMs` milliseconds. */
  kill(index: number, downtimeMs: number): void {
    const server = this.server(index);
    this.killed.add(server);
    server.signal('SIGKILL');
    this.restarts.push(delay(downtimeMs).then(() => this.restart(index)));
  }

  /** Stops or kills a server. It stays down until {@link recover}. */
  async takeDown(index: number, isGraceful: boolean): Promise<void> {
    const server = this.server(index);
    this.killed.add(server);
    if (isGraceful) return await server.end();
    server.signal('SIGKILL');
    await waitForExit(server);
  }

  /** Suspends a server for the given duration. */
  suspend(index: number, milliseconds: number): void {
    const server = this.server(index);
    this.wasSuspended = true;
    server.signal('SIGSTOP');
    this.restarts.push(delay(milliseconds).then(() => server.signal('SIGCONT')));
  }

  /** The fatal error or panic of a crashed server, or undefined if none crashed. */
  get crashMessage(): string | undefined {
    const crashed = this.allStartedServers.find((server) => /^(fatal error|panic): /m.test(server.log()));
    return crashed === undefined ? undefined : /^(?:fatal error|panic): .*$/m.exec(crashed.log())?.[0];
  }

  /** The most severe outage that a server has had. */
  get outage(): Outage {
    if (this.killed.size > 0 || this.crashMessage !== undefined) return 'killed';
    return this.wasSuspended ? 'suspended' : 'none';
  }

  /** Restarts any stopped servers, and resolves when all servers respond. */
  async recover(): Promise<void> {
    await Promise.all(this.restarts.splice(0));
    for (const [index, server] of this.servers.entries()) if (!isRunning(server)) await this.restart(index);
    for (const { url } of this.servers) {
      // A cluster drops requests while it elects a leader, so a long timeout would only delay the next attempt.
      await eventually(async () => {
        const nc = await connect({ servers: url });
        await nc.jetstreamManager({ timeout: 2000 }).finally(() => nc.close());
      });
    }
  }

  async stop(): Promise<void> {
    await Promise.allSettled(this.restarts);
    for (const server of this.allStartedServers.reverse()) await server.stop();
  }

  private async restart(index: number): Promise<void> {
    const server = this.server(index);
    await waitForExit(server);
    const restarted = await server.restart();
    this.servers[index] = restarted;
    this.allStartedServers.push(restarted);
  }

  private server(index: number): NatsServer {
    const server = this.servers[index];
    if (server === undefined) throw new Error(`there is no server ${index}`);
    return server;
  }
}

async function waitForExit(server: NatsServer): Promise<void> {
  await eventually(() => {
    if (isRunning(server)) throw new Error(`nats-server ${server.pid} has not exited`);
  });
}

function isRunning({ pid }: NatsServer): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
