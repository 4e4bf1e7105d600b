import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { JetStreamAccountStats, ClusterInfo, StreamInfo } from 'nats';
import type { RecoveryReport, RunbookStep } from '../../../src/engine';
import type { InterestCluster } from '../application/interestCluster';
import { toolFile, type useTool } from '../engine/useTool';
import { eventually } from '../eventually';
import { natsCliPath } from '../servers/tools';
import { createConsumer } from '../streams/consumerClients';

export type Assessed = RecoveryReport & { steps: RunbookStep[] };

/** A numbered step as the tool prints it, with its command lines. */
export interface PrintedStep {
  text: string;
  commands: string[];
}

export const withSystemContext = ['--system-context', 'system'];

/** A cluster whose server n3 gets lost, and the shell of its operator. */
export class LostServerSite {
  constructor(
    readonly cluster: InterestCluster,
    private readonly tool: ReturnType<typeof useTool>,
  ) {}

  /** Creates a durable consumer with one replica, on the given server. */
  async createConsumerOn(server: string, stream: string, name: string, config: object = {}): Promise<void> {
    await eventually(async () => {
      await createConsumer(this.cluster.url, stream, name, { num_replicas: 1, ...config });
      const { cluster } = await this.cluster.request<{ cluster: ClusterInfo }>(`CONSUMER.INFO.${stream}.${name}`);
      if (cluster.leader === server) return;
      await this.cluster.request(`CONSUMER.DELETE.${stream}.${name}`);
      assert.fail(`${name} is on ${cluster.leader}`);
    });
  }

  /** Starts the server n4, and waits until it has joined the cluster. */
  async addServer(): Promise<void> {
    const { accounts } = this.cluster;
    await accounts.cluster.addServer('n4');
    await eventually(async () => {
      const { output } = await this.runInShell('nats server report jetstream --context system');
      assert.match(output, /Meta Group Information[^]*│ n4 +│[^│]*│[^│]*│ true /);
    });
  }

  /** Adds messages of 10 KB to a stream until the account uses the given number of bytes. */
  async fill(stream: string, accountBytes: number): Promise<void> {
    const readUsage = async () => (await this.cluster.request<JetStreamAccountStats>('INFO')).storage;
    const { streams } = await this.cluster.request<{ streams: StreamInfo[] }>('STREAM.LIST');
    const used = streams.reduce((sum, { config, state }) => sum + state.bytes * config.num_replicas, 0);
    const replicas = streams.find(({ config }) => config.name === stream)?.config.num_replicas ?? 1;
    for (let bytes = used; bytes < accountBytes; bytes += 10_000 * replicas)
      await this.cluster.client.jetstream().publish(stream, new Uint8Array(10_000));
    await eventually(async () => assert.ok((await readUsage()) >= accountBytes));
  }

  /** Changes the account's limit on the running servers, as an operator does. */
  async setLimit(bytes: number): Promise<void> {
    for (const server of this.cluster.accounts.cluster.servers) {
      if (server === this.cluster.server('n3')) continue;
      const file = join(dirname(server.storeDirectory), 'server.conf');
      writeFileSync(file, readFileSync(file, 'utf8').replace(/max_file: \d+/, `max_file: ${bytes}`));
      server.signal('SIGHUP');
    }
    await eventually(async () =>
      assert.equal((await this.cluster.request<JetStreamAccountStats>('INFO')).limits.max_storage, bytes),
    );
  }

  /** Runs a verbose assessment that must exit with 8, and returns its steps. */
  async readSteps(context = 'prod', flags: readonly string[] = withSystemContext): Promise<PrintedStep[]> {
    const { out } = await this.tool.run(8, 'assess', '--context', context, ...flags, '--verbose');
    return [...out.matchAll(/^[\d.]+\. .*(\n {3}.*)*/gm)].map(([text]) => ({
      text,
      commands: [...text.matchAll(/^ {5,}((?:nats|jetstream-backup) .*)/gm)].map(([, line = '']) => line),
    }));
  }

  /** Runs a printed command line in a shell, and gives the approval that a terminal would prompt for. It must succeed. */
  async paste(line: string): Promise<string> {
    let result = await this.runInShell(/^nats .*peer-remove/.test(line) ? `${line} --force` : line);
    const approval = /To proceed, add (--yes( --confirm \S+)*)$/m.exec(result.output)?.[1];
    if (approval !== undefined) result = await this.runInShell(`${line} ${approval}`);
    assert.ok(result.hasSucceeded, `${line}\n${result.output}`);
    return result.output;
  }

  runInShell(line: string): Promise<{ hasSucceeded: boolean; output: string }> {
    const script = line
      .replace(/^nats /, `'${natsCliPath()}' `)
      .replace(/^jetstream-backup /, `'${process.execPath}' '${toolFile}' `);
    const options = { env: this.tool.env, cwd: this.tool.folder() };
    return new Promise((resolve) =>
      execFile('sh', ['-c', script], options, (error, out, log) =>
        resolve({ hasSucceeded: !error, output: out + log }),
      ),
    );
  }
}

/** Returns the step whose text matches. */
export function findStep(steps: readonly PrintedStep[], pattern: RegExp): PrintedStep {
  return steps.find(({ text }) => pattern.test(text)) ?? assert.fail(`${pattern} is not in ${JSON.stringify(steps)}`);
}
