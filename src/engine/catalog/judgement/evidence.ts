import { addToGroups } from '../../util/addToGroups';
import { EventLoopYielder } from '../../util/async/eventLoopYielder';
import { isStreamSelected } from '../../util/streamSelection';
import { isSalvaged, type CatalogSet, type RestorePoint } from '../restorePoint';
import type { StreamFinding, HistoryLog, ResetAcceptance, StreamObservation } from './records';
import type { Run, Step } from './replaySteps';

/** Everything that the sets and the history log of a context record, indexed by stream. */
export class Evidence {
  /** Restore points by stream name, including those of safety backups. */
  readonly points = new Map<string, RestorePoint[]>();
  readonly acceptances = new Map<string, ResetAcceptance[]>();
  /** Time of the earliest backup that the records account for, in milliseconds since 1970. */
  since = Infinity;
  /** The findings of each stream, keyed by kind and time, because every later set repeats a finding. */
  private readonly findings = new Map<string, Map<string, StreamFinding>>();
  readonly observations = new Map<string, StreamObservation[]>();
  /** The starts of restores that have found a stream missing, by its name. */
  private readonly awaited = new Map<string, StreamObservation[]>();
  /** The sets that failed to save a stream although it existed, by stream name. */
  private readonly failures = new Map<string, CatalogSet[]>();
  /** The sets that are not safety backups. */
  private readonly regularSets: CatalogSet[] = [];
  /** The end of each period that recorded verdicts cover, by its start. */
  private readonly judgedPeriods = new Map<number, number>();

  /** @param until Time after which observations and findings are ignored, because their clock was wrong. */
  static async collect(sets: readonly CatalogSet[], log: HistoryLog, until: number): Promise<Evidence> {
    const evidence = new Evidence();
    const yielder = new EventLoopYielder();
    for (const set of sets) {
      await yielder.yieldIfDue();
      evidence.addSet(set);
    }
    const observations = log.observations.filter(({ time }) => time <= until);
    for (const each of observations)
      addToGroups([each], ({ stream }) => stream, each.isAwaited ? evidence.awaited : evidence.observations);
    evidence.addRecords({
      findings: log.findings.filter(({ seenAt }) => seenAt <= until),
      acceptances: log.acceptances,
    });
    return evidence;
  }

  /** Returns the streams that have a restore point, a finding or an acceptance. */
  listStreams(): Set<string> {
    return new Set([...this.points.keys(), ...this.findings.keys(), ...this.acceptances.keys()]);
  }

  /** Returns whether a recorded verdict covers the period between two times. */
  isJudged(from: number, to: number): boolean {
    for (const [start, end] of this.judgedPeriods) if (start <= from && to <= end) return true;
    return false;
  }

  /** Returns the recorded events of a stream, in no particular order. */
  listSteps(stream: string): Step[] {
    // A salvage does not show that the stream existed at that time, or on the servers that the backups read.
    const points = (this.points.get(stream) ?? []).filter((point) => !isSalvaged(point));
    const steps: Step[] = points.flatMap((point) => (point.set.safety === undefined ? toSighting(point) : []));
    for (const set of this.failures.get(stream) ?? [])
      steps.push({ kind: 'sighting', time: set.started, sample: undefined, run: runOf(set) });
    const lastSeen = [...points, ...steps].reduce((latest, { time }) => Math.max(latest, time), -Infinity);
    const isOnlySalvaged = lastSeen === -Infinity && this.points.has(stream);
    for (const set of isOnlySalvaged ? [] : this.regularSets) {
      // An earlier absence is a finding of its set, unless that set was not compared.
      const isAbsent = set.started > lastSeen || (isDeferred(set) && !points.some((point) => point.set === set));
      if (isAbsent && wouldContainStream(set, stream))
        steps.push({ kind: 'absence', time: set.started, run: runOf(set) });
    }
    for (const { time, lostSequences } of this.points.get(stream) ?? [])
      if (lostSequences !== undefined) steps.push({ kind: 'lossySalvage', time });
    for (const observation of this.observations.get(stream) ?? [])
      steps.push({ kind: 'observation', time: observation.time, observation });
    for (const { time, target } of this.awaited.get(stream) ?? [])
      if (target) steps.push({ kind: 'awaited', time, target });
    for (const finding of this.findings.get(stream)?.values() ?? []) {
      steps.push({ kind: 'finding', time: finding.seenAt, finding });
      if (finding.restoredAt !== undefined) steps.push({ kind: 'restoration', time: finding.restoredAt, finding });
    }
    return steps;
  }

  private addSet(set: CatalogSet): void {
    const { points, safety, failures, verdict, started } = set;
    addToGroups(points, ({ stream }) => stream, this.points);
    if (safety !== undefined) return;
    this.regularSets.push(set);
    this.since = Math.min(this.since, started, verdict?.since ?? Infinity);
    const saved = new Set(failures.size === 0 ? [] : points.map(({ stream }) => stream));
    for (const [stream, { code }] of failures)
      if (code !== 'streamNotFound' && !saved.has(stream)) addToGroups([set], () => stream, this.failures);
    if (verdict?.since === undefined) return;
    this.judgedPeriods.set(verdict.since, Math.max(started, this.judgedPeriods.get(verdict.since) ?? 0));
    this.addRecords(verdict);
  }

  private addRecords({ findings, acceptances }: Omit<HistoryLog, 'observations'>): void {
    addToGroups(acceptances, ({ stream }) => stream, this.acceptances);
    for (const finding of findings) {
      const known = this.findings.get(finding.stream) ?? new Map<string, StreamFinding>();
      this.findings.set(finding.stream, known);
      // One state can show partial losses of several restore points.
      const key = `${finding.kind} ${finding.seenAt} ${finding.kind === 'partialLoss' ? finding.lastSeen : ''} ${finding.isPrecaution}`;
      known.set(key, { ...known.get(key), ...finding });
    }
  }
}

/** Returns whether a set shows that a stream did not exist, if it has no restore point of the stream. */
export function wouldContainStream({ scope, mayLackStreams, failures }: CatalogSet, stream: string): boolean {
  return !mayLackStreams && !failures.has(stream) && isStreamSelected(stream, scope);
}

/** Returns whether a backup left the comparison with earlier ones to the readers of its set. */
function isDeferred({ verdict }: CatalogSet): boolean {
  return verdict !== undefined && verdict.since === undefined;
}

function toSighting(point: RestorePoint): Step {
  const { time, sample, listedState, set } = point;
  const isConfigurationOnly = sample === undefined;
  return {
    kind: 'sighting',
    time,
    sample: sample ?? listedState,
    isDeferred: isDeferred(set),
    isConfigurationOnly,
    run: runOf(set),
    point,
  };
}

function runOf({ started, verdict }: CatalogSet): Run {
  return { started, deployment: verdict?.deployment, expectResets: verdict?.expectResets };
}
