import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { JetStreamManager, NatsConnection } from 'nats';
import type { BackupResult } from '../../../src/engine';
import { buildToolEnv, startTool } from '../../support/engine/useTool';
import { startNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import type { ComparedTool, Outcome } from '../compareCase';
import type { History } from './locationCases';
import { openBucket, openFolder, type Store } from './stores';

interface Step {
  exitCode: number | null;
  /** The output on one line. */
  output: string;
  /** Whether the command only reports problems, so that a success can be worse than a failure. */
  isCheck: boolean;
}

export interface LocationOutcome extends Outcome {
  steps: Map<string, Step>;
  /** The number of messages that each stream has after its restore from the location, and from the copy. */
  restored: Map<string, number>;
}

const streams = ['ORDERS', 'AUDIT'];

/** Gives a location its history, runs the commands of a nightly job, and restores the location and its copy. */
export async function runHistory(history: History, tool: ComparedTool): Promise<LocationOutcome> {
  const server = await startNatsServer({ version: newestVersion });
  const home = mkdtempSync(join(tmpdir(), 'location-'));
  let store: Store | undefined;
  try {
    const opened = (store =
      history.storage === 'a bucket' ? await openBucket(home, history.network) : openFolder(home));
    const env = { ...buildToolEnv(home), ...opened.env, NATS_URL: server.url };
    const start = (args: string[]) => startTool(args, home, env, tool.file).ended;
    return await withClient(server.url, (nc, jsm) => new HistoryRun(history, opened, start, nc, jsm).run());
  } finally {
    await store?.close();
    await server.stop();
    rmSync(home, { recursive: true, force: true });
  }
}

class HistoryRun {
  private readonly steps = new Map<string, Step>();
  private readonly restored = new Map<string, number>();
  private readonly transcript: string[] = [];

  constructor(
    private readonly history: History,
    private readonly store: Store,
    private readonly start: (args: string[]) => ReturnType<typeof startTool>['ended'],
    private readonly nc: NatsConnection,
    private readonly jsm: JetStreamManager,
  ) {}

  async run(): Promise<LocationOutcome> {
    const { history, store, steps, restored } = this;
    const location = `${store.root}/backups`;
    const target = `${store.root}/copies`;
    const firstBackup = ['backup', ...(history.kind === 'increments' ? ['--incremental'] : [])];
    const backup = [...firstBackup, ...(history.history === 'two jobs' ? ['--stream', 'ORDERS'] : [])];
    await this.createHistory(location, target, firstBackup, backup);

    await this.publish('ORDERS', 2);
    for (const args of [backup, ['list'], ['status'], ['verify'], ['copy', 'latest', target]])
      await this.runStep(args[0]!, args, location);
    await this.runStep('prune', ['prune', '--keep-last', '1', '--yes'], location);
    await this.restore('the location', location);
    await this.restore('the copy', target);
    const exitCodes = [...steps.values()].map(({ exitCode }) => exitCode).join(' ');
    const summary = `exits ${exitCodes}, messages ${[...restored.values()].join(' ')}`;
    return { summary, transcript: this.transcript.join('\n'), steps, restored };
  }

  /** Takes two backups. Unless there is one job, only the first one has the stream AUDIT. */
  private async createHistory(
    location: string,
    target: string,
    firstBackup: string[],
    laterBackup: string[],
  ): Promise<void> {
    const { history, store, jsm } = this;
    const succeed = async (args: string[]) => {
      const { code, out } = await this.runTool([...args, '--json'], location);
      assert.equal(code, 0, out);
      return (JSON.parse(out) as { result: Pick<BackupResult, 'directory'> }).result.directory ?? '';
    };
    for (const name of streams) {
      await jsm.streams.add({ name });
      // An increment needs a base that is much larger than itself.
      await this.publish(name, 100);
    }
    const first = await succeed(firstBackup);
    const copy = history.target === 'an empty target' ? '' : await succeed(['copy', basename(first), target]);
    if (history.history === 'a deleted stream') await jsm.streams.delete('AUDIT');
    await this.publish('ORDERS', 2);
    await succeed(laterBackup);
    if (history.firstSet === 'a damaged first set')
      for (const name of streams) await store.overwrite(`${first}/data/${name}/stream.arc.s2`, 'damaged');
    if (history.firstSet === 'an archived first set') store.archive?.(first);
    if (history.target === 'an archived copy') store.archive?.(copy);
  }

  private async restore(source: string, location: string): Promise<void> {
    const { jsm } = this;
    for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    await this.runStep(`restore of ${source}`, ['restore', '--yes'], location);
    const live = await jsm.streams.list().next();
    for (const name of streams)
      this.restored.set(`${name} from ${source}`, live.find(({ config }) => config.name === name)?.state.messages ?? 0);
  }

  private async runStep(step: string, args: string[], location: string): Promise<void> {
    const { code, out, log } = await this.store.disturb(() => this.runTool(args, location));
    const output = (out || log).replaceAll(/\s+/g, ' ').trim();
    this.steps.set(step, { exitCode: code, output, isCheck: step === 'status' || step === 'verify' });
  }

  private async runTool(args: string[], location: string) {
    const run = await this.start([...args, '--directory', location, '--name', 'prod']);
    this.transcript.push(`$ ${args.join(' ')}\n${run.log}${run.out}exit ${run.code}\n`);
    return run;
  }

  private async publish(stream: string, count: number): Promise<void> {
    await Promise.all(Array.from({ length: count }, (_, index) => this.nc.jetstream().publish(stream, `${index}`)));
  }
}
