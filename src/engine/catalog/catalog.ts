import type { StreamReset, VerifiedBackup } from '../results/recoveryResults';
import { groupBy } from '../util/groupBy';
import { mapYielding, EventLoopYielder } from '../util/eventLoopYielder';
import { isStreamSelected } from '../util/streamSelection';
import { Chains } from './chains';
import { mergeHistoryLogs, type HistoryLog } from './historyLog';
import { messageRangeOf, toVerifiedBackup, type CatalogSet, type RestorePoint } from './restorePoint';
import { buildHistory, type StreamHistory } from './streamHistory';

/** Tolerance for timestamps in the future, because machines that share a backup location have different clocks. */
const clockSkewMs = 60_000;

/** Input data from which the catalog is built. */
export interface CatalogInput {
  context: string;
  sets: readonly CatalogSet[];
  log: HistoryLog;
  /** Restore points that are known to be damaged. */
  damaged: ReadonlySet<RestorePoint>;
  /** Restore points that failed a drill because of the backup, each with the problem. */
  drillFailures: ReadonlyMap<RestorePoint, string>;
  /** IDs of the recipients whose backups have been decrypted. */
  decrypted: ReadonlySet<string>;
  /** Current time in milliseconds since the Unix epoch. */
  now: number;
}

/**
 * Index of one context's backups. Determines which restore points are verified and undamaged ("good"), which is the
 * latest for each stream, and when a stream unexpectedly lost its messages (a "reset").
 */
export class Catalog {
  /** History of each stream, keyed by stream name. */
  readonly histories = new Map<string, StreamHistory>();

  /** The sets that are neither safety backups nor dated in the future, newest first. */
  readonly regularSets: readonly CatalogSet[];

  /** Time at which a backup last found none of its streams, in milliseconds since 1970, by stream name. */
  private readonly absences = new Map<string, number>();

  private constructor(
    readonly input: CatalogInput,
    readonly chains: Chains,
  ) {
    this.regularSets = input.sets
      .filter((set) => set.safety === undefined && !this.isFuture(set))
      .sort((a, b) => b.started - a.started);
  }

  static async build(input: CatalogInput): Promise<Catalog> {
    const catalog = new Catalog(input, await Chains.build(input.sets));
    const { sets, log, now } = input;
    const yielder = new EventLoopYielder();
    const points = new Map<string, RestorePoint[]>();
    for (const set of sets.filter((each) => !catalog.isFuture(each))) {
      await yielder.yieldIfDue();
      groupBy(set.points, ({ stream }) => stream, points);
    }
    const pastObservations = log.observations.filter(({ time }) => time <= now + clockSkewMs);
    const observations = groupBy(pastObservations, ({ stream }) => stream);
    for (const { stream, time, sample, isConfirmed } of pastObservations) {
      if (sample === undefined && !isConfirmed)
        catalog.absences.set(stream, Math.max(time, catalog.absences.get(stream) ?? 0));
    }
    const acceptances = groupBy(log.acceptances, ({ stream }) => stream);
    await mapYielding(points, ([stream, streamPoints]) => {
      const events = { observations: observations.get(stream) ?? [], acceptances: acceptances.get(stream) ?? [] };
      catalog.histories.set(
        stream,
        buildHistory(stream, streamPoints, events, (point) => catalog.isGood(point)),
      );
    });
    return catalog;
  }

  /** Combines the catalogs of one context from locations that have no set in common. */
  static async merge(context: string, catalogs: readonly Catalog[], now: number): Promise<Catalog> {
    const inputs = catalogs.map(({ input }) => input);
    return await Catalog.build({
      ...{ context, now },
      sets: inputs.flatMap(({ sets }) => sets),
      log: mergeHistoryLogs(inputs.map(({ log }) => log)),
      damaged: new Set(inputs.flatMap(({ damaged }) => [...damaged])),
      drillFailures: new Map(inputs.flatMap(({ drillFailures }) => [...drillFailures])),
      decrypted: new Set(inputs.flatMap(({ decrypted }) => [...decrypted])),
    });
  }

  /** Returns the catalog as it would be after deleting the sets in these directories. */
  async withoutSets(directories: ReadonlySet<string>): Promise<Catalog> {
    return await Catalog.build({
      ...this.input,
      sets: this.input.sets.filter((set) => !directories.has(set.directory)),
    });
  }

  isFuture({ started, finished }: CatalogSet): boolean {
    return !(Math.max(started, finished) <= this.input.now + clockSkewMs);
  }

  isGood(point: RestorePoint): boolean {
    return point.wasVerified && !this.isDamaged(point) && !this.isFuture(point.set);
  }

  /** Returns whether a restore point or one that it needs is missing, has damaged files or has failed a drill. */
  isDamaged(point: RestorePoint): boolean {
    return (
      !this.isIntact(point) ||
      this.chains.findMissingAncestor(point) !== undefined ||
      this.findDamagedAncestor(point) !== undefined
    );
  }

  /** Returns the newest restore point that an increment needs and that has damaged files or has failed a drill. */
  findDamagedAncestor(point: RestorePoint): RestorePoint | undefined {
    return this.chains.listAncestors(point).find((each) => !this.isIntact(each));
  }

  private isIntact(point: RestorePoint): boolean {
    return !this.input.damaged.has(point) && !this.input.drillFailures.has(point);
  }

  /** Returns whether a set is not encrypted, or a backup with the same recipients has been decrypted. */
  isKnownReadable({ recipientsId }: CatalogSet): boolean {
    return recipientsId === undefined || this.input.decrypted.has(recipientsId);
  }

  /**
   * Returns the latest good backup of the whole account. A backup with messages also counts as a configuration backup.
   */
  findLastAccountBackup(content: 'messages' | 'configuration'): CatalogSet | undefined {
    return this.input.sets
      .filter(({ account }) => account === 'messages' || account === content)
      .toSorted((a, b) => b.started - a.started)
      .find((set) => !this.isFuture(set) && set.points.every((point) => this.isGood(point)));
  }

  /**
   * Returns the sorted names of the streams that no longer existed at a later backup of the account, or of patterns that
   * match them. Their restore points are restored only if chosen, and are not overdue. A stream with an open reset is
   * not listed.
   */
  listMissingStreams(): string[] {
    return [...this.histories]
      .filter(([stream, { resets }]) => resets.length === 0 && this.isAbsentFromLaterBackup(stream))
      .map(([stream]) => stream)
      .sort();
  }

  /** Returns whether the last backup that selected a stream did not find it, and no backup has seen it since. */
  isAbsentFromLaterBackup(stream: string): boolean {
    const lastSeen = Math.max(
      this.histories.get(stream)?.points.at(-1)?.time ?? 0,
      this.findLastFailedSet(stream)?.started ?? 0,
    );
    const wouldContainStream = ({ started, scope, mayLackStreams, failures }: CatalogSet) =>
      started > lastSeen && !mayLackStreams && !failures.has(stream) && isStreamSelected(stream, scope);
    return (this.absences.get(stream) ?? 0) > lastSeen || this.regularSets.some(wouldContainStream);
  }

  /** Returns the newest set that failed to save a stream completely, although the stream existed. */
  findLastFailedSet(stream: string): CatalogSet | undefined {
    return this.regularSets.find(
      ({ failures }) => (failures.get(stream)?.code ?? 'streamNotFound') !== 'streamNotFound',
    );
  }

  /**
   * Selects the backup from which each stream should be recovered, keyed by stream name. If a stream unexpectedly lost
   * its messages, this is the last good backup before the loss.
   */
  async selectRecoveryBackups(): Promise<Map<string, VerifiedBackup>> {
    const backups = new Map<string, VerifiedBackup>();
    await mapYielding(this.histories, ([stream, history]) => {
      const backup = selectBackup(history);
      if (backup !== undefined) backups.set(stream, backup);
    });
    return backups;
  }

  /** Returns the sets that {@link selectRecoveryBackups} and {@link findLastAccountBackup} refer to. */
  findReferencedSets(): Set<CatalogSet> {
    const sets = new Set([this.findLastAccountBackup('messages'), this.findLastAccountBackup('configuration')]);
    for (const { latest, onlyCopy, resets } of this.histories.values()) {
      sets.add(latest?.set).add(onlyCopy?.set);
      for (const { before } of resets) sets.add(before?.set);
    }
    return new Set([...sets].filter((set) => set !== undefined));
  }
}

function selectBackup({ latest, onlyCopy, resets, baseline }: StreamHistory): VerifiedBackup | undefined {
  const recoverableResets = resets.filter(({ before }) => before !== undefined);
  const [first] = recoverableResets;
  const lastState = baseline && { baseline: messageRangeOf(baseline) };
  if (first?.before !== undefined) {
    const reset: StreamReset = {
      ...{ seenAt: new Date(first.seenAt).toISOString(), reason: first.reason, count: recoverableResets.length },
      ...(latest && { latest: toVerifiedBackup(latest) }),
    };
    return { ...toVerifiedBackup(first.before), reset, ...lastState };
  }
  return latest === undefined ? onlyCopy && toVerifiedBackup(onlyCopy) : { ...toVerifiedBackup(latest), ...lastState };
}
