import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import type { AftermathSite } from '../application/checkAftermath';
import { buildToolEnv, startTool } from '../engine/useTool';
import { startCluster } from '../servers/cluster';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { startRelay, type Relay } from '../servers/network/relay';
import { writeContextFiles } from '../vscode/contextFiles';
import { waitTimeoutMs } from '../waitTimeout';

/** The faults at the chosen request. After a loss, the link is down for one second. */
export const sweepFaults = ['a lost request', 'a lost reply', 'Ctrl-C', 'a kill'] as const;
export type SweepFault = (typeof sweepFaults)[number];

export interface SweepServers {
  version: string;
  /** With more than one, the servers are a cluster. */
  replicas: number;
}

export interface ToolRun {
  /** Null after a kill. */
  code: number | null;
  out: string;
  log: string;
}

/** Time in milliseconds in which a request reaches the server, or a signal the tool. */
const deliveryDelayMs = 200;

/** Servers of their own, and the tool behind a relay that can disturb it at any request. Several sites can run concurrently. */
export class SweepSite {
  /** The commands so far, with their output. */
  readonly transcript: string[] = [];
  private readonly root = realpathSync(mkdtempSync(join(tmpdir(), 'jetstream-backup-')));
  private readonly servers: NatsServer[] = [];
  private relay!: Relay;
  private hold: ((bytes: Buffer) => Promise<unknown> | undefined) | undefined;

  private constructor(readonly replicas: number) {}

  static async with<T>({ version, replicas }: SweepServers, body: (site: SweepSite) => Promise<T>): Promise<T> {
    const site = new SweepSite(replicas);
    try {
      site.servers.push(
        ...(replicas > 1 ? (await startCluster({ version })).servers : [await startNatsServer({ version })]),
      );
      site.relay = await startRelay({ target: new URL(site.url).host, hold: (bytes) => site.hold?.(bytes) });
      writeContextFiles(site.root, { prod: { url: site.relay.url } });
      return await body(site).finally(() => site.relay.cut());
    } finally {
      for (const server of site.servers.toReversed()) await server.stop();
      rmSync(site.root, { recursive: true, force: true });
    }
  }

  /** The address that bypasses the relay. */
  get url(): string {
    return this.servers[0]!.url;
  }

  folder(name: string): string {
    return join(this.root, name);
  }

  /** Runs the tool, and throws if it hangs. */
  async run(args: readonly string[], onStart?: (child: ChildProcess) => void): Promise<ToolRun> {
    const { child, ended } = startTool(args, this.root, { ...buildToolEnv(this.root), NATS_CONTEXT: 'prod' });
    onStart?.(child);
    let hasHung = false;
    const timer = setTimeout(() => (hasHung = child.kill('SIGKILL')), waitTimeoutMs);
    const run = await ended.finally(() => clearTimeout(timer));
    this.transcript.push(`$ jetstream-backup ${args.join(' ')}\n${run.log}${run.out}[exit code ${run.code}]`);
    assert.ok(!hasHung, 'The tool hangs.');
    return run;
  }

  async succeed(...args: string[]): Promise<ToolRun> {
    const run = await this.run(args);
    assert.equal(run.code, 0, `${args[0]} has failed.`);
    return run;
  }

  /**
   * Runs the tool, and causes a fault at one of its requests.
   *
   * @param position Number of the request, from 1.
   * @returns The subjects of the requests up to the fault.
   */
  async disturb(
    args: readonly string[],
    position: number,
    fault: SweepFault,
  ): Promise<ToolRun & { requests: string[] }> {
    const requests: string[] = [];
    let caused: Promise<void> | undefined;
    const run = await this.run(args, (child) => {
      this.hold = (bytes) => {
        for (const [, subject = ''] of bytes.toString('latin1').matchAll(/^H?PUB (\S+) /gm))
          if (requests.length < position) requests.push(subject);
        if (requests.length < position) return undefined;
        this.hold = undefined;
        this.transcript.push(`# ${fault} at ${requests.at(-1)}`);
        caused = this.cause(fault, child);
        return fault === 'a lost reply' ? undefined : caused;
      };
    });
    this.hold = undefined;
    await caused;
    return { ...run, requests };
  }

  private async cause(fault: SweepFault, child: ChildProcess): Promise<void> {
    const { relay } = this;
    if (fault === 'a lost reply') {
      relay.dropReplies();
      await delay(deliveryDelayMs);
    }
    if (fault === 'a lost request' || fault === 'a lost reply') return await relay.dropFor(1000);
    child.kill(fault === 'a kill' ? 'SIGKILL' : 'SIGINT');
    await delay(deliveryDelayMs);
  }

  async assertNoRecord(): Promise<void> {
    assert.deepEqual(await findOperations(this.folder('jetstream-backups')), { operations: [], problems: [] });
  }

  /** Returns the site for `checkAftermath`, with the team's files in `nats`. Its commands must not warn. */
  toAftermathSite(): AftermathSite {
    return {
      url: this.url,
      files: this.folder('nats'),
      location: [],
      connection: [],
      run: async (...args) => assertQuiet(await this.succeed(...args)),
      restart: async () => {
        const server = this.servers.at(-1)!;
        await server.end();
        this.servers.push(await server.restart());
      },
    };
  }
}

/** Asserts that a command has reported no problem, apart from its own retries. */
export function assertQuiet({ out, log }: Omit<ToolRun, 'code'>): void {
  assert.doesNotMatch(out + log, /^(warning|error): (?!Retrying )|\blos[st]\b|^To (?!undo ).*, run:/im);
}
