import { dirname } from 'node:path';
import { selectParentFolders } from '../backupSet/read/ancestorFinder';
import type { StreamReset, VerifiedBackup } from '../results/recoveryResults';
import { mapYielding } from '../util/async/eventLoopYielder';
import { clockSkewMs } from '../util/serverTime';
import { Chains } from './chains';
import { Evidence, wouldContainStream } from './judgement/evidence';
import { explainEndings } from './judgement/explainEndings';
import { findPointWithNewerMessages } from './judgement/findPointWithNewerMessages';
import type { HistoryLog, SetVerdict } from './judgement/records';
import { buildHistory, isAccepted, isDeleted, selectReset, type StreamHistory } from './judgement/streamHistory';
import type { Step } from './judgement/replaySteps';
import { StreamReplay, type Ending } from './judgement/streamReplay';
import { mergeHistoryLogs } from './logs/historyLog';
import {
  isDataRestorePoint,
  messageRangeOf,
  toVerifiedBackup,
  type CatalogSet,
  type RestorePoint,
} from './restorePoint';

/** Input data from which the catalog is built. */
interface CatalogInput {
  context: string;
  sets: readonly CatalogSet[];
  log: HistoryLog;
  /** Restore points that are known to be damaged. */
  damaged: ReadonlySet<RestorePoint>;
  /** Restore points that are known to be in an archive storage class. They are intact, but must be thawed first. */
  archived?: ReadonlySet<RestorePoint>;
  /** Directories of the sets that are omitted, because their manifest is in an archive storage class. */
  archivedManifests?: readonly string[];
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

  /** The sets that are not safety backups, salvaged or dated in the future, newest first. */
  readonly regularSets: readonly CatalogSet[];

  /** Keys of the expected resets that no backup has recorded, for example because it was canceled. */
  private readonly expectedEndings = new Set<string>();

  private constructor(
    readonly input: CatalogInput,
    readonly chains: Chains,
    readonly evidence: Evidence,
  ) {
    this.regularSets = input.sets
      .filter((set) => set.safety === undefined && !this.isFuture(set))
      .sort((a, b) => b.started - a.started);
  }

  static async build(input: CatalogInput): Promise<Catalog> {
    const { sets, log, now } = input;
    const pastSets = sets.filter((set) => !isFuture(set, now));
    const evidence = await Evidence.collect(pastSets, log, now + clockSkewMs);
    const catalog = new Catalog(input, await Chains.build(sets, input.damaged), evidence);
    const replays = await mapYielding(evidence.points.keys(), (stream) => catalog.replay(stream));
    // Only a backup can prove a deletion. A copy of the location may lack the record that the witness was restored.
    for (const ending of explainEndings(replays, []).expected) catalog.expectedEndings.add(keyOf(ending));
    await mapYielding(replays, (replay) => catalog.histories.set(replay.stream, catalog.buildHistory(replay)));
    return catalog;
  }

  /** Combines the catalogs of one context from locations that have no set in common. */
  static async merge(context: string, catalogs: readonly Catalog[], now: number): Promise<Catalog> {
    const inputs = catalogs.map(({ input }) => input);
    return await Catalog.build({
      context,
      now,
      sets: inputs.flatMap(({ sets }) => sets),
      log: mergeHistoryLogs(inputs.map(({ log }) => log)),
      damaged: new Set(inputs.flatMap(({ damaged }) => [...damaged])),
      archived: new Set(inputs.flatMap(({ archived = [] }) => [...archived])),
      archivedManifests: inputs.flatMap(({ archivedManifests = [] }) => archivedManifests),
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

  /** Returns the catalog as it would be if a run had recorded its verdict by a time. */
  async withVerdict({ findings, acceptances }: SetVerdict, time: number): Promise<Catalog> {
    const { log, now } = this.input;
    return await Catalog.build({
      ...this.input,
      log: { ...log, findings: [...log.findings, ...findings], acceptances: [...log.acceptances, ...acceptances] },
      now: Math.max(now, time),
    });
  }

  /** Replays the recorded events of a stream together with further ones, such as its live state. */
  replay(stream: string, further: readonly Step[] = []): StreamReplay {
    return new StreamReplay(stream, [...this.evidence.listSteps(stream), ...further], {
      isGood: (point) => this.isGood(point),
      isAccepted: (ending) => isAccepted(ending, this.evidence.acceptances.get(stream) ?? []),
      isJudged: (from, to) => this.evidence.isJudged(from, to),
    });
  }

  /** Derives the history of a stream from a result of {@link replay}. */
  buildHistory(replay: StreamReplay): StreamHistory {
    const { stream } = replay;
    return buildHistory(replay, {
      isExpected: (ending) => this.expectedEndings.has(keyOf(ending)),
      points: this.evidence.points.get(stream) ?? [],
      acceptances: this.evidence.acceptances.get(stream) ?? [],
      isGood: (point) => this.isGood(point),
      now: this.input.now,
    });
  }

  isFuture(set: CatalogSet): boolean {
    return isFuture(set, this.input.now);
  }

  isGood(point: RestorePoint): boolean {
    return point.wasVerified && !this.isDamaged(point) && !this.isFuture(point.set);
  }

  /** Returns whether a restore point or one that it needs is missing, has damaged files or has failed a drill. */
  isDamaged(point: RestorePoint): boolean {
    return (
      !this.isIntact(point) ||
      this.findMissingAncestor(point) !== undefined ||
      this.findDamagedAncestor(point) !== undefined
    );
  }

  /** Returns the newest restore point that an increment needs and that has damaged files or has failed a drill. */
  findDamagedAncestor(point: RestorePoint): RestorePoint | undefined {
    return this.chains.listAncestors(point).find((each) => !this.isIntact(each));
  }

  /** Returns the parent at which an increment's chain breaks, unless an archived manifest hides that parent. */
  findMissingAncestor(point: RestorePoint): RestorePoint['parent'] {
    return this.findHiddenAncestor(point) === undefined ? this.chains.findMissingAncestor(point) : undefined;
  }

  /** Returns the directories of the sets that must be thawed before a restore point can be restored, newest first. */
  listArchivedSets(point: RestorePoint): string[] {
    const { archived } = this.input;
    const known = archived?.size
      ? [point, ...this.chains.listAncestors(point)].filter((each) => archived.has(each))
      : [];
    return [...known.map(({ set }) => set.directory), this.findHiddenAncestor(point) ?? []].flat();
  }

  /** Returns the directory of a set that an increment needs and whose manifest is archived. */
  findHiddenAncestor(point: RestorePoint): string | undefined {
    const { archivedManifests = [] } = this.input;
    const parent = archivedManifests.length === 0 ? undefined : this.chains.findMissingAncestor(point);
    if (parent === undefined) return undefined;
    const folder = dirname(point.set.directory);
    return selectParentFolders(archivedManifests, parent).find((set) => dirname(set) === folder);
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
   *
   * @param before Time before which the backup must have been started, in milliseconds since 1970.
   */
  findLastAccountBackup(content: 'messages' | 'configuration', before = Infinity): CatalogSet | undefined {
    return this.input.sets
      .filter(({ account, started }) => started < before && (account === 'messages' || account === content))
      .toSorted((a, b) => b.started - a.started)
      .find((set) => !this.isFuture(set) && set.points.every((point) => this.isGood(point)));
  }

  /**
   * Returns the sorted names of the deleted streams. Their restore points are restored only if chosen, and are not
   * overdue. A lost stream has an open reset, and is not listed.
   */
  listDeletedStreams(): string[] {
    return [...this.histories].flatMap(([stream, history]) => (isDeleted(history) ? stream : [])).sort();
  }

  /** Returns the streams that a backup failed to save, unless a later backup shows that they no longer exist. */
  listFailedStreams(): string[] {
    const names = new Set(this.regularSets.flatMap(({ failures }) => [...failures.keys()]));
    return [...names].filter((stream) => {
      const failed = this.findLastFailedSet(stream);
      if (failed === undefined) return false;
      const history = this.histories.get(stream);
      return history === undefined
        ? !this.regularSets.some((set) => set.started > failed.started && wouldContainStream(set, stream))
        : history.missingSince === undefined;
    });
  }

  /**
   * Returns the time before which the backups predate the latest reset, in milliseconds since 1970. Several jobs can
   * reveal one reset, so this is the start of the first backup that did. Returns undefined if no reset is open.
   */
  findLatestResetTime(streams: Iterable<string>): number | undefined {
    const resets = [...streams].flatMap((stream) => this.histories.get(stream)?.resets ?? []);
    const lastIntact = resets.reduce((time, { lastSeen }) => Math.max(time, lastSeen), -Infinity);
    const times = resets
      .filter(({ seenAt, lastSeen }) => seenAt > lastIntact || lastSeen === lastIntact)
      .map(({ seenAt, after }) => after?.set.started ?? seenAt);
    return times.length === 0
      ? undefined
      : Math.max(
          lastIntact + 1,
          times.reduce((a, b) => Math.min(a, b)),
        );
  }

  /** Returns the newest set that failed to save a stream completely, although the stream existed. */
  findLastFailedSet(stream: string): CatalogSet | undefined {
    return this.regularSets.find(
      ({ failures }) => (failures.get(stream)?.code ?? 'streamNotFound') !== 'streamNotFound',
    );
  }

  /**
   * Selects the backup from which each stream should be recovered, keyed by stream name. If a stream unexpectedly lost
   * its messages, this is the last good backup before the latest loss.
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
    for (const { latest, onlyCopy, salvaged, resets, partialLosses } of this.histories.values()) {
      sets.add(latest?.set).add(onlyCopy?.set);
      for (const { set } of salvaged) sets.add(set);
      for (const { before } of [...resets, ...partialLosses]) sets.add(before?.set);
    }
    return new Set([...sets].filter((set) => set !== undefined));
  }
}

/** Returns a key that identifies an ending in every replay of its stream. */
function keyOf({ findings: [{ stream, seenAt }] }: Ending): string {
  return `${seenAt} ${stream}`;
}

function isFuture({ started, finished }: CatalogSet, now: number): boolean {
  return !(Math.max(started, finished) <= now + clockSkewMs);
}

/** Returns the backup from which a stream should be recovered, with its open resets and a newer salvaged set. */
export function selectBackup(history: StreamHistory): VerifiedBackup | undefined {
  const backup = selectBackupWithResets(history);
  if (backup === undefined) return undefined;
  const good = selectReset(history)?.before ?? history.latest ?? (backup.isDamaged ? undefined : history.onlyCopy);
  const salvaged = findPointWithNewerMessages(history.salvaged, good);
  return salvaged === undefined ? backup : { ...backup, salvaged: toVerifiedBackup(salvaged) };
}

function selectBackupWithResets(history: StreamHistory): VerifiedBackup | undefined {
  const { latest, onlyCopy, resets, baseline } = history;
  const lastState = baseline && { baseline: messageRangeOf(baseline) };
  const selected =
    selectReset(history) ?? resets.findLast(({ earlierPoints }) => earlierPoints.some(isDataRestorePoint));
  const point = selected?.before ?? selected?.earlierPoints.findLast(isDataRestorePoint);
  if (selected === undefined || point === undefined)
    return latest === undefined
      ? onlyCopy && toVerifiedBackup(onlyCopy)
      : { ...toVerifiedBackup(latest), ...lastState };
  const others = resets.flatMap(({ before }) => (before && before !== point ? toVerifiedBackup(before) : [])).reverse();
  const reset: StreamReset = {
    seenAt: new Date(selected.seenAt).toISOString(),
    reason: selected.reason,
    count: resets.length,
    ...(latest && { latest: toVerifiedBackup(latest) }),
    ...(others.length > 0 && { others }),
  };
  return { ...toVerifiedBackup(point), ...(selected.before === undefined && { isDamaged: true }), reset, ...lastState };
}
