import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StreamConfig } from 'nats';
import { buildToolEnv, startTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { startRelay, type Relay } from '../../support/servers/network/relay';

import type { ToolRun } from '../../support/sweep/sweepSite';
import { writeContextFiles } from '../../support/vscode/contextFiles';
import type { ComparedTool } from '../compareCase';
import { withPlainClient } from './accountClient';
import type { Situation } from './accountCases';
import { buildLeafConfig, buildServerConfig, findMaxHaAssets, hasLeafNode, hubDomain } from './serverConfig';

/** An event during a run of the tool. */
export interface Disturbance {
  /** Matches the request, in the client protocol, that waits for the event. */
  request: RegExp;
  cause(tool: ChildProcess): Promise<void> | void;
}

/** Time in milliseconds after which a run of the tool counts as hanging. */
const hangTimeoutMs = 600_000;

/** Matches the request that starts an upload, with its body. A plan's probe of that permission has no state. */
const uploadRequest = /^H?PUB \S+\.STREAM\.RESTORE\.(\w+) .*\r\n(\{.*"state".*\})\r$/gm;

/** The servers of one run of a case, and a tool that reaches them through a relay. */
export class AccountSite {
  /** The commands so far, with their output. */
  readonly transcript: string[] = [];
  /** The configuration with which the tool has last uploaded each stream. */
  readonly uploads = new Map<string, Partial<StreamConfig>>();
  private readonly root = realpathSync(mkdtempSync(join(tmpdir(), 'compare-')));
  /** The latest process of each server. */
  private servers: NatsServer[] = [];
  /** All processes, oldest first. The first process of a server owns its data directory. */
  private readonly started: NatsServer[] = [];
  private leaf: NatsServer | undefined;
  private relay: Relay | undefined;
  private hold: ((text: string) => Promise<unknown> | undefined) | undefined;

  private constructor(
    private readonly situation: Situation,
    private readonly tool: ComparedTool,
  ) {}

  static async with<T>(situation: Situation, tool: ComparedTool, body: (site: AccountSite) => Promise<T>): Promise<T> {
    const site = new AccountSite(situation, tool);
    try {
      await site.start();
      return await body(site);
    } finally {
      await site.relay?.cut();
      for (const server of site.started.toReversed()) await server.stop();
      rmSync(site.root, { recursive: true, force: true });
    }
  }

  private async start(): Promise<void> {
    const { version, replicas } = this.situation;
    const domain = hasLeafNode(this.situation) ? hubDomain : undefined;
    const maxHaAssets = findMaxHaAssets(this.situation);
    const options = { version, config: buildServerConfig(this.situation), maxHaAssets, ...(domain && { domain }) };
    this.servers = replicas > 1 ? [...(await startCluster(options)).servers] : [await startNatsServer(options)];
    this.started.push(...this.servers);
    if (domain !== undefined) {
      const config = buildLeafConfig(this.situation, this.servers[0]!);
      const leaf = await startNatsServer({ version, config, jetstream: false });
      this.started.push((this.leaf = leaf));
      await eventually(() => withPlainClient(leaf.url, (nc) => nc.request(`$JS.${domain}.API.INFO`)));
    }
    const hold = (bytes: Buffer) => this.hold?.(bytes.toString('latin1'));
    this.relay = await startRelay({ target: new URL(this.url).host, hold });
    writeContextFiles(this.root, { prod: { url: this.relay.url, jetstream_domain: domain } });
  }

  /** The address that bypasses the relay. */
  get url(): string {
    return this.servers[0]!.url;
  }

  /** The folder of the backups and of the records of operations. */
  get location(): string {
    return join(this.root, 'jetstream-backups');
  }

  /** Runs the tool without restrictions, directly on the first server. */
  async runAsAdmin(args: readonly string[], disturbance?: Disturbance): Promise<ToolRun> {
    return await this.run(args, [this.servers[0]!], disturbance);
  }

  /** Runs the tool as the situation's user, and through its leaf node or load balancer. */
  async runInSurroundings(args: readonly string[], disturbance?: Disturbance): Promise<ToolRun> {
    const isBalanced = this.situation.surroundings === 'a load balancer and a recreated stream';
    const targets = isBalanced ? this.servers : [this.leaf ?? this.servers[0]!];
    const user = this.leaf === undefined ? ['--user', 'operator', '--password', 'secret'] : [];
    return await this.run([...args, ...user], targets, disturbance);
  }

  /** @param targets The servers that get the tool's connections in turn. */
  private async run(args: readonly string[], targets: NatsServer[], disturbance?: Disturbance): Promise<ToolRun> {
    let connections = 0;
    const redirect = () => this.relay?.redirect(new URL(targets[connections++ % targets.length]!.url).host);
    redirect();
    const env = { ...buildToolEnv(this.root), NATS_CONTEXT: 'prod' };
    const { child, ended } = startTool(args, this.root, env, this.tool.file);
    let caused: Promise<unknown> | undefined;
    this.hold = (text) => {
      if (text.startsWith('CONNECT ')) redirect();
      for (const [, stream = '', body = ''] of text.matchAll(uploadRequest))
        this.uploads.set(stream, (JSON.parse(body) as { config: Partial<StreamConfig> }).config);
      if (disturbance?.request.test(text) !== true || caused !== undefined) return undefined;
      this.transcript.push(`# The next run is disturbed at ${disturbance.request.exec(text)?.[0]}`);
      return (caused = Promise.resolve(disturbance.cause(child)));
    };
    const timer = setTimeout(() => child.kill('SIGKILL'), hangTimeoutMs);
    const run = await ended.finally(() => clearTimeout(timer));
    await caused;
    this.transcript.push(`$ jetstream-backup ${args.join(' ')}\n${run.log}${run.out}[exit code ${run.code}]`);
    return run;
  }

  /** Stops the first server gracefully, and starts it again. */
  async restartFirstServer(): Promise<void> {
    await this.servers[0]!.end();
    await this.startAgain(0);
  }

  /** Kills all servers at the same time, and starts them again. */
  async crash(): Promise<void> {
    for (const server of this.servers) server.signal('SIGKILL');
    await Promise.all(this.servers.map((server) => server.end()));
    await Promise.all(this.servers.map((_, index) => this.startAgain(index)));
  }

  private async startAgain(index: number): Promise<void> {
    const server = this.servers[index];
    assert.ok(server);
    this.started.push((this.servers[index] = await server.restart()));
  }
}
