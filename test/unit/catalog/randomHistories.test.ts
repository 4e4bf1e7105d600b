import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { acceptResets } from '../../../src/engine/catalog/acceptResets';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { recordDecryption } from '../../../src/engine/catalog/logs/decryptionLog';
import { recordObservations } from '../../../src/engine/catalog/recordObservations';
import { encodeSample } from '../../../src/engine/catalog/streamSample';
import { withoutNameSuffix } from '../../support/disk/backupSetFixtures';
import { flipBit } from '../../support/disk/flipBit';
import { useTempDir } from '../../support/disk/tempDir';
import { deletedSetDirectories, runPrune } from '../../support/engine/catalogRun';
import { SeededRandom } from '../../support/mutation/seededRandom';
import { dayMs, buildStreamState, writeSet, type FakeStream, type SetOptions } from './catalogSets';

/** A restore point in the test model, which tracks the actual history and shares no logic with the catalog. */
interface ModelRestorePoint {
  directory: string;
  stream: string;
  state: FakeStream;
  /** Generation of the stream's data. It changes whenever the stream loses its messages without the user's consent. */
  era: number;
  kind: 'regular' | 'safety' | 'future' | 'lesser';
  isDamaged: boolean;
  /** Public key that the archive is encrypted to. Undefined if it is not encrypted. */
  key: string | undefined;
}

interface LiveStream {
  state: FakeStream | undefined;
  era: number;
  /** Generations whose data loss has been neither repaired nor accepted. */
  openLossGenerations: Set<number>;
}

const keys = [undefined, 'age1a', 'age1b', 'age1c', 'age1d', 'age1e'];
const streamNames = ['A', 'B', 'C'];
const messageCountOf = ({ first, last }: FakeStream) => (last === 0 ? 0 : last - first + 1);

class HistorySimulation {
  now = Date.UTC(2026, 0, 1);
  deletedSetCount = 0;
  resetsChecked = 0;
  keyChangesChecked = 0;
  readonly steps: string[] = [];
  private lastGeneration = 0;
  private key: string | undefined;
  private readonly readableKeys = new Set<string | undefined>([undefined]);
  private points: ModelRestorePoint[] = [];
  private readonly live = new Map<string, LiveStream>();

  constructor(
    private readonly folder: string,
    private readonly random: SeededRandom,
  ) {
    for (const name of streamNames)
      this.live.set(name, { state: this.createStream(50), era: ++this.lastGeneration, openLossGenerations: new Set() });
  }

  async step(): Promise<void> {
    const { random } = this;
    this.now += (1 + random.intBelow(200)) * 3_600_000;
    const name = random.pick(streamNames);
    const live = this.live.get(name)!;
    const action = random.pick([
      ...['backup', 'backup', 'backup', 'backup', 'publish', 'publish', 'prune', 'prune'],
      ...['wipe', 'purge', 'replace', 'delete', 'damage', 'clockJump', 'lesser', 'accept'],
      ...['changeKey', 'changeKey', 'decrypt'],
    ]);
    this.steps.push(`${action} ${name}`);
    if (action === 'backup') await this.backUp(streamNames, 'regular', { isOldFormat: random.intBelow(4) === 0 });
    if (action === 'lesser') await this.backUp(streamNames, 'lesser', { data: false });
    if (action === 'clockJump') await this.backUp(streamNames, 'future', {}, this.now + 5000 * dayMs);
    if (action === 'publish') live.state &&= { ...live.state, last: live.state.last + 1 + random.intBelow(99) };
    if (action === 'wipe') this.loseMessages(live, this.createStream(random.pick([0, 3, 900])));
    if (action === 'purge' && live.state) this.loseMessages(live, { ...live.state, first: live.state.last + 1 });
    if (action === 'replace') await this.replace(name, live);
    if (action === 'delete' && live.state) await this.deleteOrReplace(name, live, undefined);
    if (action === 'damage') this.damageRecentPoint();
    if (action === 'accept') await this.acceptReset(name, live);
    if (action === 'changeKey') this.key = keys[random.intBelow(keys.length)];
    if (action === 'decrypt') await this.decryptPoint();
    if (action === 'prune') await this.prune();
  }

  private createStream(last: number): FakeStream {
    return { first: 1, last, created: this.now };
  }

  private loseMessages(live: LiveStream, state: FakeStream): void {
    if (live.state !== undefined && messageCountOf(live.state) > 0) {
      live.openLossGenerations.add(live.era);
      live.era = ++this.lastGeneration;
    }
    live.state = state;
  }

  private async backUp(
    streams: string[],
    kind: ModelRestorePoint['kind'],
    options: SetOptions,
    time = this.now,
  ): Promise<void> {
    const existing = streams.flatMap((stream) => {
      const { state, era } = this.live.get(stream)!;
      return state === undefined ? [] : [{ stream, state, era }];
    });
    if (existing.length === 0) return;
    const { key } = this;
    const states = Object.fromEntries(existing.map(({ stream, state }) => [stream, state]));
    const directory = await writeSet(this.folder, time, states, {
      ...options,
      recipients: key === undefined ? undefined : [key],
    });
    this.points.push(...existing.map((each) => ({ ...each, directory, kind, isDamaged: false, key })));
  }

  /** Deletes or replaces a stream as the extension does: takes a safety backup, then records the observations. */
  private async deleteOrReplace(stream: string, live: LiveStream, restored: FakeStream | undefined): Promise<void> {
    await this.backUp([stream], 'safety', { safety: restored ? 'replace' : 'delete' });
    const observe = (state: FakeStream | undefined, isConfirmed: boolean) => {
      return {
        stream,
        time: this.now + 1,
        isConfirmed,
        ...(state && { sample: encodeSample({}, buildStreamState(state)) }),
      };
    };
    const deletion = live.state === undefined ? [] : [observe(live.state, false), observe(undefined, true)];
    // The restore ends later than the deletion. Otherwise an unchanged state would be dropped as a duplicate.
    const restore = restored === undefined ? [] : [{ ...observe(restored, false), time: this.now + 2 }];
    await recordObservations([this.folder], 'test', [...deletion, ...restore]);
    live.state = restored;
  }

  /** Restores the last good restore point from before an open data loss, or the latest one if there is no such loss. */
  private async replace(stream: string, live: LiveStream): Promise<void> {
    const [era = live.era] = live.openLossGenerations;
    const source = this.findIntactPoints(stream).findLast(
      (point) => point.era === era && messageCountOf(point.state) > 0,
    );
    if (source === undefined) return;
    await this.deleteOrReplace(stream, live, source.state);
    live.openLossGenerations.delete(era);
    live.era = era;
  }

  private damageRecentPoint(): void {
    const candidates = this.points.filter(({ kind, isDamaged }) => kind !== 'lesser' && !isDamaged).slice(-6);
    if (candidates.length === 0) return;
    const point = this.random.pick(candidates);
    flipBit(point.directory, point.stream);
    point.isDamaged = true;
  }

  private async decryptPoint(): Promise<void> {
    const candidates = this.points.filter(({ kind, key }) => kind === 'regular' && key !== undefined);
    if (candidates.length === 0) return;
    const { directory, key = '' } = this.random.pick(candidates);
    await recordDecryption(directory, { format: 'age', recipients: [key] });
    this.readableKeys.add(key);
  }

  /** Returns the last restore point that is known to be readable, and the last one of each key that was used since. */
  private findLastPointsByKey(points: readonly ModelRestorePoint[]): ModelRestorePoint[] {
    const sinceReadable = points.slice(
      Math.max(
        0,
        points.findLastIndex(({ key }) => this.readableKeys.has(key)),
      ),
    );
    return [...new Map(sinceReadable.map((point) => [point.key, point])).values()];
  }

  private async acceptReset(stream: string, live: LiveStream): Promise<void> {
    await this.backUp(streamNames, 'regular', {});
    await acceptResets(await readCatalog(this.folder, 'test', { now: this.now }), new Map([[stream, undefined]]));
    live.openLossGenerations.clear();
  }

  private findIntactPoints(stream: string, kind: ModelRestorePoint['kind'] = 'regular'): ModelRestorePoint[] {
    return this.points.filter((point) => point.stream === stream && point.kind === kind && !point.isDamaged);
  }

  private async prune(): Promise<void> {
    const { random } = this;
    const required: [string, ModelRestorePoint | undefined][] = [];
    for (const [stream, { era, openLossGenerations: open }] of this.live) {
      const good = this.findIntactPoints(stream);
      required.push([`the latest good restore point of ${stream}`, good.findLast((point) => point.era === era)]);
      const byKey = this.findLastPointsByKey(good.filter((point) => point.era === era));
      for (const point of byKey) required.push([`the last restore point of ${stream} with key ${point.key}`, point]);
      if (byKey.length > 1) this.keyChangesChecked += 1;
      for (const lost of open) {
        const last = good.findLast((point) => point.era === lost);
        if (last === undefined || messageCountOf(last.state) === 0) continue;
        required.push([`the last good restore point of ${stream} before a reset`, last]);
        this.resetsChecked += 1;
      }
      if (good.length === 0)
        required.push([`the only copy of ${stream}`, this.findIntactPoints(stream, 'safety').at(-1)]);
    }
    const rule = {
      keepLast: random.intBelow(3),
      daily: random.intBelow(2),
      weekly: random.intBelow(2),
      monthly: random.intBelow(3),
    };
    this.deletedSetCount += deletedSetDirectories(await runPrune(this.folder, rule, { now: this.now + 2 })).length;
    for (const point of this.points.filter(({ directory }) => !existsSync(directory))) {
      const [reduced] = globSync(`${withoutNameSuffix(point.directory)}-0*/data/${point.stream}`);
      if (reduced !== undefined) point.directory = join(reduced, '..', '..');
    }
    this.points = this.points.filter(({ directory }) => existsSync(directory));
    for (const [description, point] of required) {
      assert.ok(
        point === undefined || this.points.includes(point),
        `${description} was removed after: ${this.steps.join(', ')}`,
      );
    }
  }
}

describe('pruning random histories', () => {
  const temp = useTempDir();
  const count = Number(process.env['JETSTREAM_TEST_HISTORIES'] ?? 40);

  for (const [from, to, tier] of [
    [1, 2, ''],
    [3, count, ' @full'],
  ] as const) {
    it(`keeps every restore point that a recovery needs, with seeds ${from} to ${to}${tier}`, async function () {
      this.timeout(0);
      let deleted = 0;
      let resets = 0;
      let keyChanges = 0;
      for (let seed = from; seed <= to; seed += 1) {
        const simulation = new HistorySimulation(temp(`seed-${seed}`), new SeededRandom(seed));
        simulation.steps.push(`seed ${seed}`);
        for (let step = 0; step < 50; step += 1) await simulation.step();
        deleted += simulation.deletedSetCount;
        resets += simulation.resetsChecked;
        keyChanges += simulation.keyChangesChecked;
      }
      assert.ok(
        deleted > to - from && resets > to - from && keyChanges > to - from,
        `only ${deleted} sets were removed, and ${resets} resets and ${keyChanges} key changes checked`,
      );
    });
  }
});
