import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { basename, join, relative, sep } from 'node:path';
import { nanos, RetentionPolicy, type StreamConfig } from 'nats';
import type { BackupResult, RepairResult, RunReport, StreamRepair } from '../../../src/engine';
import type { RetentionRule } from '../../../src/engine/catalog/retention/retentionSlots';
import type { BackupStatus } from '../../../src/engine/jobs/unattended/status/backupStatus';
import { flipBit } from '../disk/flipBit';
import type { NatsServer } from '../servers/natsServer';
import { deleteStream, withClient } from '../streams/sampleStreams';
import type {
  BackupJob,
  ContentChange,
  HistoryDriver,
  LocationName,
  RestoreOptions,
  RestoreOutcome,
  ServerChange,
  StreamKind,
} from './historyDriver';
import { mainLocation, type ToolSite } from './toolSite';

const locations: Record<LocationName, string> = { main: mainLocation, copy: 'offsite' };

const configs: Record<Exclude<StreamKind, 'bucket'>, Partial<StreamConfig>> = {
  log: {},
  outbox: {},
  queue: { retention: RetentionPolicy.Workqueue },
  interest: { retention: RetentionPolicy.Interest },
  // A purge stands in for the expiry. The catalog cannot distinguish them, because it allows for a minute of clock skew.
  ttl: { max_age: nanos(60_000), max_msgs_per_subject: 1000, allow_rollup_hdrs: true },
};

interface StoredSet {
  started: string;
  streams: { name: string; messages: number; increment?: { parent: { started: string } } }[];
}

interface PrintedRestore extends RunReport {
  nextSteps?: string[];
  result?: { plan: { name: string; source?: string }[] };
}

const repeatFlag = (flag: string, values: readonly string[] = []) => values.flatMap((value) => [flag, value]);

/** Plays a history through the command-line tool, on a production server and a scratch server. */
export class ToolDriver implements HistoryDriver {
  /** A value for `keepDeletedDays` that is shorter than this driver's days, which take no time. */
  static readonly keepDeletedDays = 1 / (24 * 60 * 60 * 1000);

  readonly maxChainLength = 30;
  readonly failsEmptyJobs = true;
  /** The manifest of every set that was written, by the set's name. */
  private readonly manifests = new Map<string, StoredSet>();
  /** The damaged restore points of the main location, each as its set and stream. */
  private readonly damaged = new Set<string>();
  /** The streams that have a consumer. */
  private readonly queues = new Set<string>();

  constructor(
    private readonly site: ToolSite,
    private readonly scratch: NatsServer,
  ) {}

  startDay(): Promise<void> {
    return Promise.resolve();
  }

  async change(change: ServerChange): Promise<void> {
    const { site } = this;
    if (change.kind === 'wipe') await site.wipe();
    else if (change.kind === 'create') await this.create(change.stream, change.streamKind);
    else if (change.kind === 'publish') await site.publish(change.stream, change.count);
    else if (change.kind === 'empty')
      await (this.queues.has(change.stream) ? site.drain(change.stream) : site.purge(change.stream));
    else if (change.kind === 'delete') await site.delete(change.stream);
    else
      await withClient(site.server.url, async (_, jsm) => {
        for (let sequence = change.first; sequence <= change.last; sequence += 1)
          await jsm.streams.deleteMessage(change.stream, sequence, false);
      });
  }

  async changeContent(change: ContentChange): Promise<void> {
    const { site } = this;
    const { stream } = change;
    if (change.kind === 'compact') await site.compact(stream);
    else if (change.kind === 'limit') await site.update(stream, { max_msgs: change.maxMessages });
    else if (change.kind === 'recreateConsumer') {
      await site.deleteConsumer(stream);
      await site.addConsumer(stream);
    } else await site.changeKeys(stream, change.kind === 'putKeys' ? 'put' : 'delete', change.keys);
  }

  async backUp({ streams, exclude, expectResets, incremental }: BackupJob): Promise<string | undefined> {
    const { exitCode, out, output } = await this.site.runUnchecked(
      'backup',
      ...repeatFlag('--stream', streams),
      ...repeatFlag('--exclude', exclude),
      ...repeatFlag('--expect-resets', expectResets),
      ...(incremental ? ['--incremental'] : []),
      '--json',
    );
    const directory = (JSON.parse(out) as { result?: BackupResult }).result?.directory;
    if (directory === undefined) return undefined;
    assert.equal(exitCode, 0, output);
    const manifest = JSON.parse(readFileSync(join(directory, 'manifest.json'), 'utf8')) as StoredSet;
    this.manifests.set(basename(directory), manifest);
    return basename(directory);
  }

  wasCompared(): boolean {
    return true;
  }

  async copy(set: string, withCatalog: boolean): Promise<void> {
    if (withCatalog) return void (await this.site.run(0, 'copy', this.pathOf('main', set), locations.copy));
    if (existsSync(this.pathOf('copy', set))) return;
    this.site.copyFolder(this.pathOf('main', set), locations.copy);
    for (const { name } of this.manifests.get(set)!.streams) {
      const parent = this.findParent(set, name);
      if (parent !== undefined) await this.copy(parent, false);
    }
  }

  async damage(set: string, stream: string): Promise<void> {
    flipBit(this.pathOf('main', set), stream);
    this.damaged.add(`${set} ${stream}`);
    await this.site.run(4, 'verify', this.pathOf('main', set));
  }

  async isIntact(location: LocationName, set: string, stream: string): Promise<boolean> {
    if (!existsSync(this.pathOf(location, set))) return false;
    if (location === 'main' && this.damaged.has(`${set} ${stream}`)) return false;
    const parent = this.findParent(set, stream);
    return parent === undefined || (await this.isIntact(location, parent, stream));
  }

  async prune(location: LocationName, { keepLast, keepDeletedDays = 1 }: RetentionRule): Promise<void> {
    const age = `${Math.ceil(keepDeletedDays / ToolDriver.keepDeletedDays)}ms`;
    const rule = ['--keep-last', String(keepLast), '--keep-deleted', age];
    await this.site.run(0, 'prune', '--directory', locations[location], ...rule, '--yes');
  }

  async acceptReset(stream: string): Promise<boolean> {
    const { out, output } = await this.site.runUnchecked('status', '--accept-reset', stream, '--json');
    const { result } = JSON.parse(out) as { result?: BackupStatus };
    if (result === undefined) assert.match(output, /no open data loss/);
    return result !== undefined;
  }

  async restoreStream(set: string, stream: string, target: 'production' | 'scratch'): Promise<void> {
    const server = target === 'scratch' ? ['--server', this.scratch.url] : [];
    await this.site.run(0, 'restore', this.pathOf('main', set), '--stream', stream, ...server, '--yes');
    await this.clearScratchServer();
  }

  /** Also runs the restore, and checks that each stream arrives with the messages of the set that the plan names. */
  async planDefaultRestore(location: LocationName, { before, exclude }: RestoreOptions = {}): Promise<RestoreOutcome> {
    const { exitCode, out, output } = await this.site.runUnchecked(
      'restore',
      ...repeatFlag('--before', before === undefined ? [] : [before]),
      ...repeatFlag('--exclude', exclude),
      ...['--directory', locations[location], '--server', this.scratch.url, '--yes', '--json'],
    );
    const { details, summary, nextSteps = [], result } = JSON.parse(out) as PrintedRestore;
    const restored = await this.site.countMessages(this.scratch);
    const sources = new Map<string, string>();
    for (const { name, source } of result?.plan ?? []) {
      if (source === undefined) continue;
      const [set = ''] = relative(this.pathOf(location, ''), source).split(sep);
      const saved = this.manifests.get(set)?.streams.find((each) => each.name === name);
      assert.ok(saved !== undefined && name in restored, output);
      if (!name.startsWith('KV_')) assert.equal(restored[name], saved.messages, output);
      sources.set(name, set);
    }
    await this.clearScratchServer();
    return { exitCode, sources, output: [...details, summary, ...nextSteps].join('\n') };
  }

  async repair(streams?: string[]): Promise<StreamRepair[]> {
    const confirmations = repeatFlag('--confirm', Object.keys(await this.site.countMessages()));
    const args = ['repair', ...repeatFlag('--stream', streams), ...confirmations, '--yes', '--json'];
    const { out, output } = await this.site.runUnchecked(...args);
    return ((JSON.parse(out) as { result?: RepairResult }).result ?? assert.fail(output)).plan;
  }

  /** Leaves out the messages that can expire during a repair. */
  async listMessages(): Promise<string[]> {
    return await withClient(this.site.server.url, async (_, jsm) => {
      const messages: string[] = [];
      for (const { config, state } of await jsm.streams.list().next())
        for (let seq = state.first_seq; seq <= state.last_seq && config.max_age === 0; seq += 1) {
          const message = await jsm.streams.getMessage(config.name, { seq }).catch(() => undefined);
          if (message !== undefined) messages.push(`${config.name} ${message.timestamp}`);
        }
      return messages;
    });
  }

  async readStatus(location: LocationName): Promise<{ exitCode: number; output: string }> {
    return await this.site.runUnchecked('status', '--directory', locations[location]);
  }

  listSets(location: LocationName): Promise<string[]> {
    return Promise.resolve(this.site.listSets(locations[location]).map((set) => basename(set)));
  }

  private async create(stream: string, kind: StreamKind): Promise<void> {
    if (kind === 'bucket') return await this.site.changeKeys(stream, 'put', []);
    await this.site.create(stream, 0, configs[kind]);
    if (configs[kind].retention === undefined) return;
    await this.site.addConsumer(stream);
    this.queues.add(stream);
  }

  private findParent(set: string, stream: string): string | undefined {
    const parent = this.manifests.get(set)?.streams.find(({ name }) => name === stream)?.increment?.parent;
    return [...this.manifests].find(([, { started }]) => started === parent?.started)?.[0];
  }

  private pathOf(location: LocationName, set: string): string {
    return join(this.site.folder, locations[location], 'prod', set);
  }

  private async clearScratchServer(): Promise<void> {
    for (const stream of Object.keys(await this.site.countMessages(this.scratch)))
      await deleteStream(this.scratch.url, stream);
  }
}
