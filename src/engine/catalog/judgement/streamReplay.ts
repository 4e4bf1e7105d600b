import { isDataRestorePoint, selectLatestPoint, type DataRestorePoint, type RestorePoint } from '../restorePoint';
import { decodeSample, hasLimitsRetention, type StreamSample } from '../streamSample';
import {
  endsLike,
  findLoss,
  findRewind,
  hasMessageOf,
  hasRegainedMessages,
  hasSurvived,
  hasUndoneRewind,
  hasGrownPastLoss,
  isEmptyCache,
  isExpiredCache,
  isRestoreOf,
  isSameStreamAgain,
  type TimedState,
} from './compareStates';
import { hasOtherOwner, isSameDeployment, mayBeSameDeployment, mayBeSameServer, type Deployment } from './deployment';
import { findExpectedMessage } from './findExpectedMessage';
import { findLegacyLoss } from './findLegacyLoss';
import { hasUnreadMessage } from './lastMessage';
import { PartialLossTracker } from './partialLossTracker';
import type { StreamFinding, StreamObservation, StreamVerdict } from './records';
import { findReportedLoss, findUntiedLoss, hasRepairedQueue, isRepair, toPartialLoss } from './repairLosses';
import { isLegacy, sortSteps, type Run, type Step } from './replaySteps';
import { hasReturned, isEmptyStreamBack, isSalvageOf } from './returnedStreams';
import { isOriginal, type Witness } from './survival';

/** An unbroken run of a stream's restore points between two resets. A restore of the lost messages resumes it. */
interface Era {
  /** Restore points, oldest first. */
  points: RestorePoint[];
  /** Whether the stream is known to have had a message that is worth restoring. */
  hadMessages: boolean;
  /** Whether the user has accepted the loss of everything that the restore points hold, so that it cannot be lost again. */
  isWrittenOff?: boolean;
}

/** The end of an era. */
export interface Ending {
  era: Era;
  /** The reset, followed by the same reset as other jobs or locations have recorded it. */
  findings: [StreamFinding, ...StreamFinding[]];
  /** The run whose states show the reset. Undefined if a backup has recorded the reset. */
  seenBy: Run | undefined;
  /** The restore point that revealed the reset, if there is one. */
  after?: RestorePoint;
  restoredAt?: number;
  /** Whether a restore has set out to bring the missing stream back, so that it was not deleted on purpose. */
  isAwaited?: boolean;
}

interface ReplayRules {
  isGood(point: RestorePoint): boolean;
  isAccepted(ending: Ending): boolean;
  /** Returns whether a recorded verdict covers the period between two times, which is then not judged again. */
  isJudged(from: number, to: number): boolean;
}

/** Replays the steps of one stream in the order of their times, and splits its restore points into eras. */
export class StreamReplay {
  current: Era = { points: [], hadMessages: false };
  /** Every reset, oldest first. */
  readonly endings: Ending[] = [];
  /** The last known state in the current era. The next state is compared with it. */
  tip: TimedState | undefined;
  /** Time at which the stream was last known to exist. */
  lastSeen = -Infinity;
  /** Time at which a backup first missed the stream. Undefined if it has existed since. */
  missingSince: number | undefined;
  /** Whether the last change of the stream was a deletion that the user confirmed. */
  isDeletionConfirmed = false;
  witness: Witness | undefined;
  private readonly tracker: PartialLossTracker;
  /** The last restore point between a reset and the merge that repaired it, until a backup has its messages again. */
  private merged: DataRestorePoint | undefined;
  private currentSince = -Infinity;
  /** The declaration of the latest run that saw the stream. It also applies to the observations until the next run. */
  private expectResets: Run['expectResets'];
  /** The deployment that the latest run read. */
  deployment: Deployment | undefined;
  /** Observations of other deployments, about which the next run decides. */
  private pending: StreamObservation[] = [];
  /** The targets of the restores that have found the stream missing since the last run, and have not finished. */
  private awaitedAt: Deployment[] = [];
  /** Time of the last restore or merge in the deployment that is backed up. */
  private repairedAt = -Infinity;
  /** The target of a repair that has recorded a loss since the last run, and has not finished. */
  private unfinishedRepair: Deployment | undefined;

  constructor(
    readonly stream: string,
    steps: readonly Step[],
    private readonly rules: ReplayRules,
  ) {
    this.tracker = new PartialLossTracker(stream);
    for (const step of sortSteps(steps)) {
      if (step.kind === 'sighting') this.applySighting(step);
      else if (step.kind === 'absence') this.applyAbsence(step.run);
      else if (step.kind === 'observation') this.applyOrDefer(step.observation);
      else if (step.kind === 'awaited') this.awaitedAt.push(step.target);
      else if (step.kind === 'lossySalvage') this.tracker.addSalvage(step.time);
      else if (step.kind === 'finding') this.applyFinding(step.finding);
      else this.applyRestoration(step.finding, step.time);
    }
  }

  /** Every partial loss, oldest first. */
  get partialLosses(): readonly StreamFinding[] {
    return this.tracker.findings;
  }

  /** The facts that the restore point of the last step must record. */
  get verdict(): StreamVerdict | undefined {
    return this.witness && { survivedSince: this.witness.since, hadMessages: this.current.hadMessages };
  }

  /** Returns the resets whose stream has returned since a time, except those after which the user chose its successor. */
  listReturnsSince(time: number): Ending[] {
    return this.endings.filter((ending) => (ending.restoredAt ?? 0) >= time && !this.rules.isAccepted(ending));
  }

  /** Returns the good restore point that best preserves the last state of an era. */
  findLastGoodPoint({ points }: Pick<Era, 'points'>): DataRestorePoint | undefined {
    const good = points.filter(isDataRestorePoint).filter((point) => this.rules.isGood(point));
    return selectLatestPoint(good.filter(({ isComplete }) => isComplete)) ?? good.at(-1);
  }

  private applySighting({
    sample,
    isConfigurationOnly,
    isDeferred,
    time,
    run,
    point,
  }: Step & { kind: 'sighting' }): void {
    const state = sample === undefined || isConfigurationOnly === true ? undefined : { sample, time, isDeferred };
    const untiedLoss = sample && findUntiedLoss(this.decidePending(run, sample, state), this.repairedAt);
    if (!this.isJudged(run, this.tip?.time ?? this.lastSeen)) {
      if (state !== undefined) this.compare(state, run);
      const doubt = state && untiedLoss && toPartialLoss(untiedLoss, this.current.points, state);
      if (doubt !== undefined) this.tracker.add(doubt);
      const ending = this.endings.at(-1);
      const isLost = this.missingSince !== undefined && ending?.findings[0].kind === 'lost';
      if (isLost && hasReturned(ending.era, ending.findings[0], state)) this.resume(ending, time);
      if (state !== undefined && !isLegacy(run) && this.current.isWrittenOff !== true)
        this.tracker.compareContent(state, point);
    }
    if (this.takeAwaited(run.deployment)) this.witness = undefined;
    this.markPresent(time);
    this.deployment = run.deployment;
    this.unfinishedRepair = undefined;
    this.expectResets = run.expectResets;
    this.tip = state ?? this.tip;
    this.current.hadMessages =
      point?.verdict?.hadMessages ?? (this.current.hadMessages || (state?.sample.messages ?? 0) > 0);
    if (sample !== undefined || point !== undefined) {
      const { witness } = this;
      // A stream that was created during the run says nothing about the streams that the run saved before it.
      const existsSince = Date.parse(sample?.created ?? '') > run.started ? time : run.started;
      const since =
        point?.verdict?.survivedSince ??
        (witness && sample && isOriginal(witness, sample) ? witness.since : existsSince);
      this.witness = { sample, time, since };
    }
    if (point === undefined) return;
    if (isDataRestorePoint(point)) {
      this.current.isWrittenOff = false;
      this.merged = undefined;
      this.tracker.addPoint(point);
    }
    this.current.points.push(point);
    for (const ending of this.endings) if (ending.findings[0].seenAt === time) ending.after = point;
  }

  private applyAbsence(run: Run): void {
    this.decidePending(run, undefined, undefined);
    this.deployment = run.deployment;
    this.unfinishedRepair = undefined;
    const isAwaited = this.takeAwaited(run.deployment);
    if (this.missingSince !== undefined) return;
    const isIntended = this.isDeletionConfirmed || this.current.isWrittenOff === true;
    // Release 0.2.0 counts every missing stream as deleted. Otherwise `explainEndings` looks for proof.
    if (!isLegacy(run) && !isIntended && !this.isJudged(run, this.lastSeen))
      this.end(this.createFinding('lost', this.lastSeen, run.started, missingReason), run, isAwaited);
    this.missingSince = run.started;
  }

  /** Returns whether an unfinished restore has found the stream missing in a deployment, and forgets that restore. */
  private takeAwaited(deployment: Deployment | undefined): boolean {
    const { length } = this.awaitedAt;
    this.awaitedAt = this.awaitedAt.filter((target) => !mayBeSameDeployment(target, deployment));
    return this.awaitedAt.length < length;
  }

  private applyOrDefer(observation: StreamObservation): void {
    const { target, time, isRestored } = observation;
    if (isRepair(observation)) this.takeAwaited(target);
    const isElsewhere = target !== undefined && !isSameDeployment(target, this.deployment);
    const continuesRepair = isElsewhere && mayBeSameServer(target, this.unfinishedRepair);
    // No open reset protects the backups of a written-off stream. If the restored stream were lost before the next run,
    // that run would take the restore for a rehearsal, and prune could remove the only copy.
    const endsWriteOff = isRestored === true && this.current.isWrittenOff === true;
    if (isElsewhere && !endsWriteOff && !continuesRepair) return void this.pending.push(observation);
    const isJudged = this.rules.isJudged(this.tip?.time ?? this.lastSeen, time);
    this.applyObservation(observation, isJudged);
    if (continuesRepair && isRepair(observation) && !isJudged)
      this.tracker.addUnprovenRepair(this.findLastDataPoint(), time);
  }

  private applyObservation(observation: StreamObservation, isJudged: boolean): void {
    const { time, sample: stored, isConfirmed, isAccepted, isRestored, merge, loss, target } = observation;
    const state = { sample: decodeSample(stored ?? {}), time };
    const before = this.current;
    if (merge !== undefined) this.applyMerge(isJudged ? {} : merge, state, observation.salvagedFrom);
    else if (!isJudged) {
      const isMissing = stored === undefined;
      const run = { started: time, deployment: target, expectResets: isMissing ? [] : this.expectResets };
      this.compare(state, run, { ...observation, isMissing });
    }
    if (isAccepted) this.current.isWrittenOff ||= stored === undefined || this.hasNoEarlierMessage(state);
    if (isRestored) this.current.isWrittenOff = false;
    if (isRepair(observation)) this.repairedAt = time;
    this.unfinishedRepair = isRepair(observation) ? undefined : loss ? target : this.unfinishedRepair;
    if (merge === undefined) this.trackChange(observation, state);
    const expected = findExpectedMessage(observation, state.sample, this.tip?.sample, this.findLastDataPoint()?.sample);
    const sample = { ...state.sample, lastMessage: expected };
    this.tip = { sample: isRestored ? sample : this.tracker.withKnownEntries(sample), time };
    if (isRestored || merge || target === undefined) this.witness = undefined;
    if (stored === undefined) {
      this.isDeletionConfirmed = isConfirmed;
      if (isConfirmed) this.current.hadMessages = false;
      else this.missingSince ??= time;
      return;
    }
    // Release 0.2.0 also recorded restores to other servers, so its observations do not show that the stream exists.
    if (target !== undefined || isConfirmed || this.current !== before) this.markPresent(time);
    this.isDeletionConfirmed = false;
    if (isRestored && state.sample.messages > 0) this.current.hadMessages = true;
  }

  /**
   * Closes the losses whose last good state a merged backup covers. The result of a merge does not show that, because it has
   * newer messages, and the entries of a bucket get new times.
   */
  private applyMerge(merge: NonNullable<StreamObservation['merge']>, result: TimedState, salvagedFrom?: string): void {
    const { stream, tracker } = this;
    const { time } = result;
    const backup = merge.backup && decodeSample(merge.backup);
    if (backup !== undefined && !merge.hasSuperseded) tracker.closeByMerge(backup, time);
    const repaired = this.endings.filter((ending) => {
      const { era, restoredAt } = ending;
      const original = this.findLastGoodPoint(era)?.sample;
      if (restoredAt !== undefined || original === undefined || backup === undefined) return restoredAt === time;
      const isSameStream = hasMessageOf(original, backup) || isSalvageOf(original, salvagedFrom);
      const continues = endsLike(original, backup) || (isSameStream && !this.hasGrownPast(ending, original));
      return continues && findLoss(stream, original, { sample: backup, time }) === undefined;
    });
    const last = this.findLastDataPoint()?.sample;
    // A fresh queue that has passed its old sequence has no reset, but its backlog now belongs to other consumers.
    const isRefilled = last && backup && !hasLimitsRetention(last) && isRestoreOf(last, backup);
    if (repaired.length === 0 && !isRefilled) return;
    for (const ending of repaired) {
      this.resume(ending, time);
      if (merge.hasSuperseded) tracker.addSuperseded(this.findLastDataPoint(), time);
    }
    const point = this.findLastDataPoint();
    this.merged = tracker.lastPoint === point ? undefined : tracker.lastPoint;
    tracker.startFrom(point, result);
  }

  private hasGrownPast(ending: Ending, original: StreamSample): boolean {
    return hasGrownPastLoss(this.stream, original, [...this.listPointsAfter(ending), ...(this.tip ? [this.tip] : [])]);
  }

  /** Updates the content that the next backup is expected to have. */
  private trackChange({ sample, isConfirmed, isRestored, isLoaded }: StreamObservation, state: TimedState): void {
    const { tracker, tip } = this;
    if (isRestored) {
      tracker.close(state.sample, state.time);
      tracker.startFrom(this.findLastDataPoint(), state, isLoaded);
    } else if (isConfirmed && tip !== undefined) {
      if (sample === undefined || findRewind(tip.sample, state.sample) !== undefined) tracker.startFrom(undefined);
      else tracker.excuse(tip.sample, state.sample);
    }
  }

  private findLastDataPoint(): DataRestorePoint | undefined {
    return this.current.points.findLast(isDataRestorePoint);
  }

  /**
   * Returns whether an accepted state has none of the current era's messages. It still has them if the user accepted
   * only the reset of an earlier era.
   */
  private hasNoEarlierMessage({ sample, time }: TimedState): boolean {
    const last = this.tip?.sample;
    if (last === undefined || !this.current.hadMessages) return !this.current.hadMessages;
    // An acceptance records no configuration, without which a drained queue or a limit would look like a loss.
    const state = { sample: { ...sample, config: last.config, bytes: last.bytes }, time };
    return !hasMessageOf(last, sample) && findLoss(this.stream, last, state)?.kind === 'reset';
  }

  /**
   * Applies the pending observations that a run shows to be about the deployment that is backed up, and drops the others.
   *
   * @returns The dropped observations.
   */
  private decidePending(
    run: Run,
    sample: StreamSample | undefined,
    state: TimedState | undefined,
  ): StreamObservation[] {
    if (this.pending.length === 0) return [];
    const groups = Map.groupBy(this.pending, ({ target }) => target?.serverId);
    const { sample: { created } = {}, time: seenAt = Infinity } = this.witness ?? {};
    const hasNewCreationTime =
      created === undefined ? Date.parse(sample?.created ?? '') > seenAt : created !== sample?.created;
    const mayBeRestoredHere = ({ isRestored, target }: StreamObservation) =>
      isRestored && target && (hasNewCreationTime || mayBeSameDeployment(target, run.deployment));
    if (this.pending.some(mayBeRestoredHere)) this.witness = undefined;
    const isJudged = this.isJudged(run, this.tip?.time ?? this.lastSeen);
    const known = this.missingSince === undefined ? this.tip : undefined;
    const undecided: StreamObservation[] = [];
    const dropped: StreamObservation[] = [];
    for (const group of groups.values()) {
      const last = group.at(-1);
      if (last?.target === undefined) continue;
      const isProven =
        isSameDeployment(last.target, run.deployment) ||
        (state && !hasOtherOwner(last.target, run.deployment) && this.continuesResult(group, state));
      if (isProven || (!isJudged && hasRepairedQueue(group, run.deployment, known, state?.sample))) {
        for (const observation of group) this.applyObservation(observation, isJudged);
        if (!isProven) this.tracker.addUnprovenRepair(this.findLastDataPoint(), last.time);
      } else (sample !== undefined && state === undefined ? undecided : dropped).push(...group);
    }
    this.pending = undecided;
    return dropped;
  }

  /** Returns whether a state continues the result of some operations instead of the last known state. */
  private continuesResult(operations: readonly StreamObservation[], state: TimedState): boolean {
    const { stream, tip } = this;
    const result = decodeSample(operations.at(-1)?.sample ?? {});
    if (result.lastSeq === '0' || findLoss(stream, result, state)?.kind === 'reset') return false;
    if (result.messages > 0 && !hasMessageOf(result, state.sample)) return false;
    // A merge keeps the live messages, so its result also continues the last known state.
    if (operations.at(-1)?.merge && result.created !== undefined && result.created === state.sample.created)
      return true;
    const isConfirmed = operations.some((each) => each.isConfirmed);
    // Without a confirmation, only a restore that repairs a reset matters. A rehearsal must not open one.
    if (!isConfirmed && !this.endings.some((ending) => this.isRestoredBy(ending, result))) return false;
    if (tip === undefined || !hasSurvived(tip, state.sample)) return true;
    return (isConfirmed || result.messages > 0) && findLoss(stream, tip.sample, state) !== undefined;
  }

  /** Returns whether the result of a restore is the last good state before a reset that is not yet repaired. */
  private isRestoredBy({ era, restoredAt }: Ending, result: StreamSample): boolean {
    const original = restoredAt === undefined ? this.findLastGoodPoint(era)?.sample : undefined;
    return original !== undefined && endsLike(original, result);
  }

  /** Ends the current era if a state reveals a reset, and resumes an earlier era if the state has its messages again. */
  private compare(state: TimedState, run: Run, change: Change = {}): void {
    const { stream, tip } = this;
    const find = isLegacy(run) ? findLegacyLoss : findLoss;
    const { sample, time } = state;
    const restored = this.endings.findLast((ending) => this.isResumedBy(ending, state, find, change));
    // A rollback or purge records a state that is later than the last backup. Restoring that backup is the best that
    // the user can do after a loss, so it must not open a reset that asks for the same backup again.
    const backedUp = change.isRestored ? this.findLastGoodPoint(this.current)?.sample : undefined;
    const isLastBackup = backedUp !== undefined && isRestoreOf(backedUp, sample);
    const isIntended = change.isConfirmed === true || isLastBackup || this.current.isWrittenOff === true;
    const point = this.findLastDataPoint();
    const hadNothingToLose =
      !change.isMissing && !isLegacy(run) && [tip, point].every((each) => each && isEmptyCache(each.sample));
    const loss =
      isIntended || hadNothingToLose || tip === undefined
        ? undefined
        : (find(stream, tip.sample, state) ?? findReportedLoss(change.loss, tip));
    if (tip !== undefined && loss !== undefined) {
      const hasExpired = !change.isMissing && !isLegacy(run) && isExpiredCache(tip.sample, sample, time);
      const reason = change.isMissing ? missingReason : loss.reason;
      // A stream that continues the state from before a reset has been repaired, whatever it had in between.
      if ((restored !== undefined || isEmptyStreamBack(this.current.points, tip, state, run)) && !isLegacy(run))
        this.tracker.addInterim(point, time);
      else if (hasExpired)
        this.tracker.add({ lastSeen: point?.time ?? tip.time, seenAt: time, reason: expiredReason, isEstimate: true });
      else if (loss.kind === 'partialLoss')
        this.tracker.add({ lastSeen: point?.time ?? tip.time, seenAt: time, reason });
      else if (this.current.hadMessages || tip.sample.messages > 0)
        this.end(
          this.createFinding(change.isMissing && change.loss ? 'lost' : 'reset', tip.time, time, reason),
          run,
          change.loss !== undefined,
        );
    } else if (point !== undefined && (hasUnreadMessage(sample) || sample.needsPrecaution)) {
      const doubt = { lastSeen: point.time, seenAt: time, reason: unreadReason, isEstimate: true } as const;
      this.tracker.add(hasUnreadMessage(sample) ? doubt : { ...doubt, isPrecaution: true });
    }
    if (restored !== undefined) this.resume(restored, time);
  }

  /** Returns whether a state has the messages from before a reset again. */
  private isResumedBy(
    ending: Ending,
    state: TimedState,
    find: typeof findLoss,
    { isRestored, isLoaded, salvagedFrom }: Change,
  ): boolean {
    const original = ending.restoredAt === undefined ? this.findLastGoodPoint(ending.era)?.sample : undefined;
    if (original === undefined || find(this.stream, original, state)?.kind === 'reset') return false;
    const { sample } = state;
    const previous = this.tip?.sample;
    if (isRestored && this.isRestoredBy(ending, sample)) return true;
    if (isRestored && isSalvageOf(original, salvagedFrom) && !this.hasGrownPast(ending, original)) return true;
    // Loaded files can lack all messages of the backup. They are those of the missing stream, unless they were written later.
    const { kind, seenAt } = ending.findings[0];
    const isMissing = kind === 'lost' && this.missingSince !== undefined && ending === this.endings.at(-1);
    if (isLoaded && isMissing && !(Date.parse(sample.lastTime ?? '') > seenAt)) return true;
    // By accepting the reset, the user has chosen the stream in between, so its messages must not vanish without an alarm.
    if (isSameStreamAgain(original, previous, sample))
      return !this.current.hadMessages || !this.rules.isAccepted(ending);
    if (previous !== undefined && hasUndoneRewind(original, sample, previous)) return true;
    return [this.findRemnant(ending, original), previous].every((each) => hasRegainedMessages(original, sample, each));
  }

  /** Returns the first backed-up state after a reset that still had some of the earlier messages. */
  private findRemnant(ending: Ending, original: StreamSample): StreamSample | undefined {
    return this.listPointsAfter(ending).find(({ sample }) => hasMessageOf(original, sample))?.sample;
  }

  private listPointsAfter({ findings: [{ seenAt }] }: Ending): DataRestorePoint[] {
    return [...this.endings.map(({ era }) => era), this.current]
      .flatMap(({ points }) => points)
      .filter(isDataRestorePoint)
      .filter(({ time }) => time >= seenAt);
  }

  private applyFinding(finding: StreamFinding): void {
    const { kind, lastSeen, seenAt, deployment } = finding;
    this.deployment = deployment ?? this.deployment;
    if (kind === 'partialLoss') this.tracker.add(finding);
    // A reset that was seen after this finding's last good state is the same reset.
    else if (kind !== 'deleted' && this.currentSince > lastSeen) this.endings.at(-1)?.findings.push(finding);
    else if (kind !== 'deleted') this.end(finding, undefined);
    if (kind === 'lost' || kind === 'deleted') this.missingSince ??= seenAt;
  }

  private applyRestoration(finding: StreamFinding, time: number): void {
    const ending = this.endings.find(({ findings }) => findings.includes(finding));
    if (ending !== undefined) this.resume(ending, time);
  }

  /** A recorded reset is kept even without restore points, because a copy of the location may have some. */
  private end(finding: StreamFinding, seenBy: Run | undefined, isAwaited = false): void {
    if (seenBy === undefined || this.current.points.length > 0)
      this.endings.push({ era: this.current, findings: [finding], seenBy, isAwaited });
    this.current = { points: [], hadMessages: false };
    this.currentSince = finding.seenAt;
    if (seenBy !== undefined) this.tracker.addInterim(this.merged, finding.seenAt);
    this.merged = undefined;
    this.tracker.startFrom(undefined);
    this.tip = undefined;
    this.witness = undefined;
  }

  private resume(ending: Ending, time: number): void {
    if (ending.restoredAt !== undefined) return;
    ending.restoredAt = time;
    this.current = { points: [...ending.era.points], hadMessages: ending.era.hadMessages };
    this.tracker.startFrom(this.findLastDataPoint());
    this.tip = undefined;
    this.witness = undefined;
    this.markPresent(time);
  }

  private markPresent(time: number): void {
    this.lastSeen = time;
    this.missingSince = undefined;
    this.isDeletionConfirmed = false;
  }

  private isJudged({ isNew, started }: Run, previousTime: number): boolean {
    return isNew !== true && this.rules.isJudged(previousTime, started);
  }

  private createFinding(kind: StreamFinding['kind'], lastSeen: number, seenAt: number, reason: string): StreamFinding {
    return { stream: this.stream, kind, lastSeen, seenAt, reason };
  }
}

/** How a state came about, if this product changed the stream. */
type Change = Partial<StreamObservation> & { isMissing?: boolean };

const expiredReason = 'this memory stream started again, but its backed-up messages had expired anyway';
const unreadReason = 'it could not be checked for a rewind';
export const missingReason = 'it no longer exists';
