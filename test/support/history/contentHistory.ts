import assert from 'node:assert/strict';
import type { SeededRandom } from '../mutation/seededRandom';
import type { ContentChange, HistoryDriver, LocationName, ServerChange } from './historyDriver';
import type { HistoryEvents } from './trueHistory';

const bucket = 'KV_SETTINGS';
const log = 'EVENTS';
const interest = 'NOTICES';
const rule = { keepLast: 1 };

/**
 * Plays a random history of a bucket, a stream with limits and an interest stream, none of which is ever recreated.
 *
 * - Safe: whatever empties a stream, `status` names the last backup before that, and prune keeps it.
 * - Quiet: deletes, compactions, limits and consumers in normal use cause no report and keep no set.
 */
export class ContentHistory {
  private readonly steps: string[] = [];
  private readonly incremental: boolean;
  private keys: string[] = [];
  private keyCount = 0;
  private backlog = 0;
  private lastSet = '';

  constructor(
    private readonly driver: HistoryDriver,
    private readonly random: SeededRandom,
    private readonly events: HistoryEvents = new Map(),
  ) {
    this.incremental = random.oneIn(2);
  }

  async checkQuiet(nights: number): Promise<void> {
    await this.goLive();
    for (let night = 0; night < nights; night += 1) {
      await this.runApplications();
      await this.runNight();
      const { exitCode, output } = await this.driver.readStatus('main');
      if (exitCode !== 0 || /lost|Prune keeps/.test(output)) this.fail(`Not quiet: ${output}`);
      const { length } = await this.driver.listSets('main');
      if (length > 1 + (this.incremental ? this.driver.maxChainLength : 0)) this.fail(`Not bounded: ${length} sets.`);
    }
  }

  /** Empties each stream on a night of its own. */
  async checkSafe(): Promise<void> {
    await this.goLive();
    const lastFullSets = new Map<string, string>();
    for (let intact = [bucket, log, interest]; intact.length > 0;) {
      const stream = this.random.pick(intact);
      if (!this.random.oneIn(3) && (stream !== interest || this.backlog > 0)) {
        await this.empty(stream);
        lastFullSets.set(stream, this.lastSet);
        intact = intact.filter((each) => each !== stream);
      }
      await this.runApplications(intact);
      await this.runNight();
    }
    await this.runNight();
    for (const location of ['main', 'copy'] as const) await this.assertKept(location, lastFullSets);
  }

  private async goLive(): Promise<void> {
    await this.change({ kind: 'create', stream: bucket, streamKind: 'bucket' });
    await this.change({ kind: 'create', stream: log, streamKind: 'log' });
    await this.change({ kind: 'create', stream: interest, streamKind: 'interest' });
    await this.changeContent({ kind: 'limit', stream: log, maxMessages: 200 });
    await this.change({ kind: 'publish', stream: log, count: 180 });
    await this.addKeys(this.random.pick([25, 25, 200]));
    await this.runNight();
  }

  private async runApplications(streams = [bucket, log, interest]): Promise<void> {
    const { random } = this;
    await this.driver.startDay();
    if (streams.includes(bucket)) await this.useBucket();
    if (streams.includes(log)) {
      await this.change({ kind: 'publish', stream: log, count: random.pick([5, 50, 300]) });
      if (random.oneIn(3))
        await this.changeContent({ kind: 'limit', stream: log, maxMessages: 150 + random.intBelow(100) });
    }
    if (!streams.includes(interest)) return;
    if (this.backlog === 0 && random.oneIn(2)) await this.changeContent({ kind: 'recreateConsumer', stream: interest });
    await this.change({ kind: 'publish', stream: interest, count: 30 });
    this.backlog = random.oneIn(2) ? 0 : this.backlog + 30;
    if (this.backlog === 0) await this.change({ kind: 'empty', stream: interest });
  }

  private async useBucket(): Promise<void> {
    const { random } = this;
    const replaced = random.intBelow(Math.floor(this.keys.length / 4));
    await this.deleteKeys(this.keys.slice(0, replaced));
    await this.addKeys(replaced);
    // Updating every key before a compaction would look like a purge.
    if (random.oneIn(3)) await this.changeContent({ kind: 'putKeys', stream: bucket, keys: this.keys });
    else if (random.oneIn(2)) await this.changeContent({ kind: 'compact', stream: bucket });
    else await this.deleteKeys(await this.addKeys(300));
  }

  private async empty(stream: string): Promise<void> {
    const { random } = this;
    if (stream === log) {
      await this.changeContent({ kind: 'limit', stream, maxMessages: 1 + random.intBelow(30) });
      await this.change({ kind: 'publish', stream, count: 1 + random.intBelow(40) });
    } else if (stream === interest) {
      await this.changeContent({ kind: 'recreateConsumer', stream });
      await this.change({ kind: 'publish', stream, count: random.pick([1, 200]) });
      await this.change({ kind: 'empty', stream });
    } else {
      await (random.oneIn(2) ? this.deleteKeys(this.keys) : this.change({ kind: 'empty', stream }));
      await this.addKeys(random.pick([0, 30, 400]));
    }
  }

  private async addKeys(count: number): Promise<string[]> {
    const keys = Array.from({ length: count }, () => `key${(this.keyCount += 1)}`);
    await this.changeContent({ kind: 'putKeys', stream: bucket, keys });
    this.keys = [...this.keys, ...keys];
    return keys;
  }

  private async deleteKeys(keys: string[]): Promise<void> {
    await this.changeContent({ kind: 'deleteKeys', stream: bucket, keys });
    this.keys = this.keys.filter((key) => !keys.includes(key));
  }

  private async change(change: ServerChange): Promise<void> {
    this.steps.push(Object.values(change).join(' '));
    await this.driver.change(change);
  }

  private async changeContent(change: ContentChange): Promise<void> {
    this.steps.push(Object.values({ ...change, keys: 'keys' in change ? change.keys.length : '' }).join(' '));
    this.events.set(change.kind, (this.events.get(change.kind) ?? 0) + 1);
    await this.driver.changeContent(change);
  }

  private async runNight(): Promise<void> {
    const { driver, incremental } = this;
    this.lastSet = (await driver.backUp({ expectResets: [], incremental })) ?? this.fail('A backup wrote no set.');
    this.steps.push(`back up ${this.lastSet}${driver.wasCompared(this.lastSet) ? '' : ' without a comparison'}`);
    await driver.copy(this.lastSet, false);
    await driver.prune('main', rule);
    await driver.prune('copy', rule);
  }

  private async assertKept(location: LocationName, sets: ReadonlyMap<string, string>): Promise<void> {
    const { output } = await this.driver.readStatus(location);
    for (const [stream, set] of sets) {
      if (!(await this.driver.isIntact(location, set, stream)))
        this.fail(`Not safe: ${location} has lost ${stream} in ${set}.`);
      if (!new RegExp(`^${stream}: .*${set}`, 'm').test(output))
        this.fail(`Not safe: status of ${location} does not name ${stream} in ${set}. ${output}`);
    }
  }

  private fail(problem: string): never {
    assert.fail(`${problem}\nHistory:\n${this.steps.join('\n')}`);
  }
}
