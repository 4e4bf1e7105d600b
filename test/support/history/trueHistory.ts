import assert from 'node:assert/strict';
import { basename } from 'node:path';
import type { RetentionRule } from '../../../src/engine/catalog/retention/retentionSlots';
import type { StreamRepair } from '../../../src/engine/results/recoveryResults';
import { isStreamSelected } from '../../../src/engine/util/streamSelection';
import type { SeededRandom } from '../mutation/seededRandom';
import type { BackupJob, HistoryDriver, LocationName, ServerChange, StreamKind } from './historyDriver';

/** The true contents of a stream. It shares nothing with the states that the product records. */
interface TrueState {
  kind: StreamKind;
  /** Changes whenever the stream is created or loses data, so that states from both sides of a loss differ. */
  life: number;
  firstSeq: number;
  lastSeq: number;
  hasGap: boolean;
}

/** Data that the server lost by accident. */
interface TrueLoss {
  stream: string;
  life: number;
  /** Whether a backup has run since the loss. */
  isSeen: boolean;
  /** Whether no backup could distinguish the loss from normal operation. docs/reference/data-loss.md lists these cases. */
  isHidden: boolean;
}

/** Events that a history contained, so that a test can check that its seeds cover them. */
export type HistoryEvents = Map<string, number>;

const permanentStreams: Record<string, StreamKind> = {
  ORDERS: 'log',
  PAYMENTS: 'log',
  OUTBOX: 'outbox',
  QUEUE: 'queue',
  KV_LEADER: 'ttl',
};

const hasMessages = ({ firstSeq, lastSeq }: TrueState) => lastSeq >= firstSeq;

/**
 * Plays a random history of a deployment and checks the product against what really happened.
 *
 * - Safe: after a wipe, a default restore returns the last state that was backed up before each loss, or it fails and
 *   prints a way to that state.
 * - Repairable: the repair plan uses each stream's last backup before the wipe, removes no message from the server, and
 *   closes every loss that has a good backup.
 * - Quiet: if nothing was lost, `status` succeeds and the number of sets is bounded.
 */
export class TrueHistory {
  private readonly log: string[] = [];
  private readonly streams = new Map<string, TrueState>();
  /** The true contents of every set that was ever written, oldest first. */
  private readonly sets = new Map<string, Map<string, TrueState>>();
  private readonly copied = new Set<string>();
  /** The restore points of the main location that were damaged, each as its set and stream. */
  private readonly damaged = new Set<string>();
  /** For each stream, the newest set at the time when its loss was last accepted. */
  private readonly acceptedIn = new Map<string, string>();
  private readonly jobs: BackupJob[];
  private readonly rule: RetentionRule;
  private readonly copiesCatalog: boolean;
  private losses: TrueLoss[] = [];
  private lives = 0;
  private imports = 0;

  /** @param keepDeletedDays Must be shorter than one of the driver's days. */
  constructor(
    private readonly driver: HistoryDriver,
    private readonly random: SeededRandom,
    private readonly events: HistoryEvents = new Map(),
    keepDeletedDays = 0.5,
  ) {
    const options = { expectResets: ['OUTBOX'], incremental: this.random.oneIn(3) };
    const splitOff = random.pick([[], [], ['IMPORT_*'], ['PAYMENTS', 'QUEUE'].map((name) => `${name}*`)]);
    const split = [
      { ...options, streams: splitOff },
      { ...options, exclude: splitOff },
    ];
    this.jobs = splitOff.length === 0 ? [options] : this.random.oneIn(2) ? split : split.reverse();
    this.rule = { keepLast: 1 + random.intBelow(3), keepDeletedDays };
    this.copiesCatalog = this.random.oneIn(2);
  }

  /** Plays nights on which nothing is lost, apart from purges that the operator accepts. */
  async checkQuiet(nights: number): Promise<void> {
    if (this.driver.failsEmptyJobs) await this.create('IMPORT_LOG', 'log', 1);
    await this.goLive();
    for (let night = 0; night < nights; night += 1) {
      await this.runApplications();
      const purged = this.random.oneIn(6) ? await this.purgeByAnotherClient() : undefined;
      await this.rehearse();
      const sets = await this.backUp();
      // The declaration of the outbox does not apply on a night with an undeclared reset.
      for (const stream of purged === undefined ? [] : [purged, 'OUTBOX']) await this.acceptReset(stream);
      await this.rehearse();
      await this.prune('main');
      await this.assertQuiet('main');
      // Another program copies an acceptance only with the next set.
      if (this.random.oneIn(2) || (purged !== undefined && !this.copiesCatalog)) continue;
      await this.copy(sets);
      await this.prune('copy');
      await this.assertQuiet('copy');
    }
  }

  /** Plays some nights with losses and damage, then a wipe and the nights before the operator reacts to it. */
  async checkSafe(nights: number): Promise<void> {
    await this.goLive();
    for (let night = this.random.intBelow(nights); night > 0; night -= 1) {
      await this.runApplications();
      if (this.random.oneIn(5)) await this.purgeByAnotherClient();
      else if (this.random.oneIn(4)) await this.cutOffBlock();
      await this.runNight();
    }
    await this.wipe();
    for (let night = this.random.intBelow(4); night > 0; night -= 1) {
      await this.driver.startDay();
      await this.recoverInPart();
      await this.runNight();
    }
    await this.rehearse();
    await this.assertSafe('main');
    // A set without a comparison does not repeat the resets that were found in sets which the copy lacks.
    const newestCopied = [...this.copied].sort().at(-1);
    if (newestCopied !== undefined && this.driver.wasCompared(newestCopied)) await this.assertSafe('copy');
    await this.assertRepairable();
  }

  /** Every job runs once before a stream can be deleted, because a proof of survival needs an earlier backup. */
  private async goLive(): Promise<void> {
    for (const [stream, kind] of Object.entries(permanentStreams)) await this.create(stream, kind, 10);
    await this.backUp();
  }

  private async runApplications(): Promise<void> {
    await this.driver.startDay();
    for (const [stream, { kind }] of [...this.streams]) {
      if (/^IMPORT_\d/.test(stream)) {
        if (!this.random.oneIn(3)) await this.change({ kind: 'delete', stream });
        continue;
      }
      if (kind === 'outbox' && this.random.oneIn(4)) {
        await this.change({ kind: 'delete', stream });
        await this.create(stream, kind, 0);
      } else if (kind === 'ttl' || (kind !== 'log' && this.random.oneIn(2)))
        await this.change({ kind: 'empty', stream });
      if (!this.random.oneIn(4)) await this.publish(stream);
      if (kind === 'queue' && this.random.oneIn(2)) await this.change({ kind: 'empty', stream });
    }
    if (!this.random.oneIn(3)) await this.create(`IMPORT_${(this.imports += 1)}`, 'log', 5);
  }

  private async runNight(): Promise<void> {
    await this.rehearse();
    const sets = await this.backUp();
    if (this.random.oneIn(2)) await this.copy(sets);
    if (this.random.oneIn(6)) await this.damage(sets);
    if (this.random.oneIn(5)) await this.acceptReset(this.random.pick(Object.keys(permanentStreams)));
    if (!this.random.oneIn(3)) await this.prune('main');
    if (this.random.oneIn(2) && this.copied.size > 0) await this.prune('copy');
  }

  /** Applications recreate some streams, and the operator may restore one. */
  private async recoverInPart(): Promise<void> {
    for (const [stream, kind] of Object.entries(permanentStreams)) {
      const existing = this.streams.get(stream);
      if (existing === undefined && this.random.oneIn(3))
        await this.create(stream, kind, this.random.pick([0, 0, 3, 90]));
      else if (existing === undefined && this.random.oneIn(8)) await this.restoreToProduction(stream);
      else if (existing?.kind === 'queue' || existing?.kind === 'ttl') await this.change({ kind: 'empty', stream });
      else if (existing !== undefined && this.random.oneIn(3)) await this.publish(stream);
    }
  }

  private async purgeByAnotherClient(): Promise<string> {
    const stream = this.random.pick(['ORDERS', 'PAYMENTS']);
    this.lose(stream);
    await this.change({ kind: 'empty', stream });
    await this.publish(stream);
    this.count('purge');
    return stream;
  }

  /** Removes four fifths of the backed-up messages from the middle of a stream. */
  private async cutOffBlock(): Promise<void> {
    const stream = this.random.pick(['ORDERS', 'PAYMENTS']);
    const state = this.streams.get(stream)!;
    const saved = this.findLastBackup(stream, state.life, 'main')?.state;
    if (saved === undefined || saved.hasGap || saved.lastSeq - saved.firstSeq < 9) return;
    this.lose(stream);
    const count = Math.floor((saved.lastSeq - saved.firstSeq + 1) * 0.8);
    await this.change({ kind: 'cut', stream, first: saved.firstSeq + 1, last: saved.firstSeq + count });
    this.count('cut');
  }

  private async wipe(): Promise<void> {
    for (const stream of this.streams.keys()) this.lose(stream);
    await this.change({ kind: 'wipe' });
  }

  private lose(stream: string): void {
    const state = this.streams.get(stream)!;
    this.losses.push({ stream, life: state.life, isSeen: false, isHidden: false });
    state.life = this.lives += 1;
  }

  private async create(stream: string, streamKind: StreamKind, count: number): Promise<void> {
    await this.change({ kind: 'create', stream, streamKind });
    if (count > 0) await this.change({ kind: 'publish', stream, count });
  }

  private async publish(stream: string): Promise<void> {
    await this.change({ kind: 'publish', stream, count: 1 + this.random.intBelow(20) });
  }

  private async change(change: ServerChange): Promise<void> {
    this.log.push(Object.values(change).join(' '));
    await this.driver.change(change);
    if (change.kind === 'wipe') return this.streams.clear();
    const { stream } = change;
    const state = this.streams.get(stream)!;
    if (change.kind === 'create')
      this.streams.set(stream, {
        kind: change.streamKind,
        life: (this.lives += 1),
        firstSeq: 1,
        lastSeq: 0,
        hasGap: false,
      });
    else if (change.kind === 'delete') this.streams.delete(stream);
    else if (change.kind === 'publish') state.lastSeq += change.count;
    else if (change.kind === 'cut') state.hasGap = true;
    else Object.assign(state, { firstSeq: state.lastSeq + 1, hasGap: false });
  }

  private async backUp(): Promise<string[]> {
    const sets: string[] = [];
    for (const job of this.jobs) {
      const set = await this.driver.backUp(job);
      this.log.push(`back up ${JSON.stringify(job)}: ${set}`);
      const saved = [...this.streams].filter(([stream]) => isStreamSelected(stream, job));
      if (set === undefined && saved.length > 0) assert.fail(this.explain('A backup wrote no set.'));
      if (set === undefined) continue;
      this.sets.set(set, new Map(saved.map(([stream, state]) => [stream, { ...state }])));
      sets.push(set);
    }
    for (const loss of this.losses.filter(({ isSeen }) => !isSeen)) {
      const live = this.streams.get(loss.stream);
      const saved = this.findLastBackup(loss.stream, loss.life, 'main')?.state;
      loss.isSeen = true;
      // A recreated queue or bucket that has grown past its backup and has removed those sequences looks drained.
      loss.isHidden = live?.kind !== 'log' && (live?.firstSeq ?? 0) > (saved?.lastSeq ?? 0);
    }
    return sets;
  }

  private async copy(sets: readonly string[]): Promise<void> {
    for (const set of sets) {
      const streams = [...this.sets.get(set)!.keys()];
      const intact = await Promise.all(streams.map((stream) => this.driver.isIntact('main', set, stream)));
      if (intact.includes(false)) continue;
      this.log.push(`copy ${set}${this.copiesCatalog ? ' with the catalog' : ''}`);
      await this.driver.copy(set, this.copiesCatalog);
    }
    for (const set of await this.driver.listSets('copy')) this.copied.add(set);
  }

  private async damage(sets: readonly string[]): Promise<void> {
    if (sets.length === 0) return;
    const set = this.random.pick(sets);
    const stream = this.random.pick([...this.sets.get(set)!.keys()]);
    this.log.push(`damage ${stream} in ${set}`);
    await this.driver.damage(set, stream);
    this.damaged.add(`${set} ${stream}`);
    this.count('damage');
  }

  private async prune(location: LocationName): Promise<void> {
    await this.driver.prune(location, this.rule);
    this.log.push(`prune ${location} to ${(await this.driver.listSets(location)).join(' ')}`);
  }

  private async acceptReset(stream: string): Promise<void> {
    if (!(await this.driver.acceptReset(stream))) return;
    this.log.push(`accept ${stream}`);
    this.acceptedIn.set(stream, [...this.sets.keys()].at(-1)!);
    this.losses = this.losses.filter((loss) => loss.stream !== stream);
    this.count('acceptance');
  }

  /** Sometimes restores any backup of a stream to a scratch server. */
  private async rehearse(): Promise<void> {
    const sets = await this.driver.listSets('main');
    if (sets.length === 0 || !this.random.oneIn(4)) return;
    const set = this.random.pick(sets);
    const stream = this.random.pick([...this.sets.get(set)!.keys()]);
    if (!(await this.driver.isIntact('main', set, stream))) return;
    this.log.push(`rehearse ${stream} from ${set}`);
    await this.driver.restoreStream(set, stream, 'scratch');
    this.count('rehearsal');
  }

  private async restoreToProduction(stream: string): Promise<void> {
    const loss = this.losses.findLast((each) => each.stream === stream);
    const backup = loss && this.findLastBackup(stream, loss.life, 'main');
    if (backup === undefined || backup.state.kind === 'ttl') return;
    if (!(await this.driver.isIntact('main', backup.set, stream))) return;
    this.log.push(`restore ${stream} from ${backup.set}`);
    await this.driver.restoreStream(backup.set, stream, 'production');
    this.streams.set(stream, { ...backup.state });
    this.count('restore');
  }

  private findLastBackup(stream: string, life: number, location: LocationName) {
    const [set, states] =
      [...this.sets].findLast(
        ([name, each]) => each.get(stream)?.life === life && (location === 'main' || this.copied.has(name)),
      ) ?? [];
    return set === undefined ? undefined : { set, state: states!.get(stream)! };
  }

  private async assertQuiet(location: LocationName): Promise<void> {
    const { exitCode, output } = await this.driver.readStatus(location);
    if (exitCode !== 0) assert.fail(this.explain(`Not quiet: status of ${location} fails. ${output}`));
    // Each job keeps the sets of its rule, one with the streams that were deleted last, and the chains of both.
    const chainLength = this.jobs[0]?.incremental ? this.driver.maxChainLength : 0;
    const bound =
      this.jobs.length * ((this.rule.keepLast ?? 0) + 1 + chainLength) + (location === 'copy' ? chainLength : 0);
    const { length } = await this.driver.listSets(location);
    if (length > bound)
      assert.fail(this.explain(`Not bounded: ${location} has ${length} sets, and may have ${bound}.`));
  }

  private async assertSafe(location: LocationName): Promise<void> {
    const outcome = await this.driver.planDefaultRestore(location);
    const offers = outcome.exitCode === 0 ? [] : await this.listOffers(location, outcome);
    this.count(`exit ${outcome.exitCode}`);
    for (const { stream, life, isHidden } of this.losses) {
      const wanted = this.findLastBackup(stream, life, location);
      if (wanted === undefined) continue;
      const sets = [
        outcome.sources.get(stream) ?? [],
        offers.flatMap((each) => (each.stream === stream ? each.set : [])),
      ].flat();
      const fail = (problem: string) =>
        assert.fail(
          this.explain(`Not safe: ${stream} from ${location} ${problem}. Exit ${outcome.exitCode}: ${outcome.output}`),
        );
      const isWanted = (set: string) => {
        const state = this.sets.get(set)?.get(stream);
        return state?.life === life && state.lastSeq === wanted.state.lastSeq;
      };
      // A copy can hold messages that were consumed or purged on purpose before the last backup, or whose loss was accepted.
      const wasEmpty = [wanted, this.findLastBackup(stream, life, 'main')!].some(({ state }) => !hasMessages(state));
      const wasAccepted = location === 'copy' && wanted.set < (this.acceptedIn.get(stream) ?? '');
      if (isHidden || wasEmpty || wasAccepted || wanted.state.kind === 'ttl') {
        if (sets.length === 0 && outcome.exitCode === 0) fail('is left out');
      } else if (sets.some(isWanted)) this.count('recovery');
      else if (location === 'copy' || !this.damaged.has(`${wanted.set} ${stream}`))
        fail(`is not restored from ${wanted.set}`);
      else if (outcome.exitCode === 0) fail(`falls back from the damaged ${wanted.set}`);
    }
  }

  /** Repairs on the defaults, and then by name for as long as the plan reports an open loss that it can repair. */
  private async assertRepairable(): Promise<void> {
    let plan = await this.repair();
    for (const stream of new Set(this.losses.map((loss) => loss.stream))) await this.assertLatestBackup(stream, plan);
    for (let round = 0; ; round += 1) {
      const open = plan.flatMap(({ name, loss, actionIfNamed }) => (loss && actionIfNamed !== 'none' ? name : []));
      if (open.length === 0) break;
      if (round > this.sets.size) assert.fail(this.explain(`Not repairable: ${open.join()} stays lost.`));
      plan = await this.repair(open);
    }
    for (const job of this.jobs) await this.driver.backUp(job);
    const reopened = (await this.repair()).filter(({ loss, backup }) => loss && backup);
    if (reopened.length > 0) assert.fail(this.explain(`Lost again after a backup: ${JSON.stringify(reopened)}`));
  }

  private async repair(streams?: string[]): Promise<StreamRepair[]> {
    const before = await this.driver.listMessages();
    const plan = await this.driver.repair(streams);
    for (const { name, action, reason, backup } of plan) {
      this.log.push(`repair ${name} (${reason}): ${action} ${backup?.directory}`);
      this.count(`repair: ${action}`);
    }
    const after = new Set(await this.driver.listMessages());
    const removed = before.filter((message) => !after.has(message));
    if (removed.length > 0) assert.fail(this.explain(`The repair removed messages: ${removed.join()}`));
    return plan;
  }

  /** Checks that no older loss, and no loss of another stream, has selected the backup of a wiped stream. */
  private async assertLatestBackup(stream: string, plan: readonly StreamRepair[]): Promise<void> {
    const { life, isHidden } = this.losses.findLast((loss) => loss.stream === stream)!;
    const wanted = this.findLastBackup(stream, life, 'main');
    const live = this.streams.get(stream);
    if (wanted === undefined || isHidden || live?.life === life || !hasMessages(wanted.state)) return;
    if (!(await this.driver.isIntact('main', wanted.set, stream))) return;
    const { backup, action } = plan.find(({ name }) => name === stream) ?? {};
    if (basename(backup?.directory ?? '') !== wanted.set || (live === undefined && action !== 'restore'))
      assert.fail(this.explain(`The plan does not repair ${stream} from ${wanted.set}.`));
  }

  /** Returns the restore points that the commands and candidates in the output of a failed restore lead to. */
  private async listOffers(location: LocationName, { output }: { output: string }) {
    const offers: { stream: string; set: string }[] = [];
    const exclude = [...output.matchAll(/--exclude (\S+)/g)].map(([, stream = '']) => stream);
    const printed = [output];
    if (exclude.length > 0) {
      const outcome = await this.driver.planDefaultRestore(location, { exclude });
      for (const [stream, set] of outcome.sources) offers.push({ stream, set });
      printed.push(outcome.output);
    }
    for (const [, set = '', stream = ''] of printed.join('\n').matchAll(/restore \S*\/(\S+) --stream (\S+)/g))
      offers.push({ stream, set });
    for (const [, stream = '', candidates = ''] of output.matchAll(
      /Stream (\S+) lost data: .*?After the loss: (.*?messages?\)\. Before it: .*?\))\./g,
    ))
      for (const [, set = ''] of candidates.matchAll(/\/([^/\s]+) \(/g)) offers.push({ stream, set });
    return offers;
  }

  private count(event: string): void {
    this.events.set(event, (this.events.get(event) ?? 0) + 1);
  }

  private explain(problem: string): string {
    return `${problem}\nRule: ${JSON.stringify(this.rule)}. History:\n${this.log.join('\n')}`;
  }
}
