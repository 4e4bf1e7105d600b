import {
  hasApplyMark,
  isUnfinishedCreation,
  listTemporaryFields,
  previousValuesOf,
  withApplyMark,
  withoutApplyMark,
  type TemporaryField,
} from '../../config/fields/marks';
import { hasWrongReplicas } from '../../config/fields/consumerSettings';
import { isSameValue } from '../../config/fields/differences';
import { sourceIdOf } from '../../config/fields/sourceId';
import { mirrorAndSourcesOf } from '../../config/names/origins';
import { effectiveSubjects, intersectFilters } from '../../config/names/subjects';
import { toUserConfiguration } from '../../config/text/canonicalJson';
import { subjectConfigOf } from '../../config/verdict/server/accountStreams';
import { toNormalForm } from '../../config/verdict/server/normalForm';
import { findUncoveredSubjects, gainsSubjects } from '../../config/verdict/server/subjectChecks';
import type { ConsumerConfig, StreamConfig } from '../../model';
import { serverRules } from '../../nats/api/serverRules';
import { joinNames } from '../../util/text/format';
import { findLimitedValues } from './findLimitedValues';
import { createInterestStep, createSweepStep, needsInterestStep } from './interestSteps';
import {
  changesReplay,
  hasNewPlacement,
  listLiftableLimits,
  listSizeLimits,
  mayEvict,
  withRoomForSweep,
} from './sizeLimits';
import {
  awaitNewConsumers,
  dependsOnEarlierChange,
  endangersEphemeralConsumers,
  isRequiredWait,
  replicasOf,
} from './step';
import type { Step, StreamChange, UpdatePurpose } from './step';

/**
 * The steps of an existing stream. Each request makes only one of the cluster's slow changes. The other fields go with the last
 * request, so that a failed step has deleted no message, and has released no subject.
 */
export class UpdateSteps {
  private readonly steps: Step[] = [];
  /** The user's configuration before the change. */
  private readonly from: StreamConfig;
  /** The user's configuration as of the latest request. */
  private config: StreamConfig;
  private temporary: TemporaryField[];
  /** Whether the requests carry the mark, because a later apply would not otherwise know that steps remain. */
  private isMarked: boolean;
  /** The configuration from which new replicas must not differ until they are ready. Undefined if they replay no log. */
  private replayed: StreamConfig | undefined;
  private readonly scale: number;
  private readonly isMove: boolean;
  private readonly endsInterest: boolean;
  private readonly startsInterest: boolean;

  constructor(
    private readonly change: StreamChange,
    private readonly live: StreamConfig,
    private readonly wanted: StreamConfig,
  ) {
    this.config = this.from = withoutApplyMark(toUserConfiguration(live));
    this.temporary = listTemporaryFields(live);
    this.isMarked = hasApplyMark(live);
    const hasInterest = [this.from, wanted].map(({ retention }) => retention === 'interest');
    this.endsInterest = hasInterest[0] === true && !hasInterest[1];
    this.startsInterest = !hasInterest[0] && hasInterest[1] === true;
    this.scale = change.clustered ? replicasOf(wanted) - replicasOf(this.from) : 0;
    this.isMove = change.clustered && hasNewPlacement(this.from, wanted);
  }

  list(): Step[] {
    const { change, wanted, steps } = this;
    const narrow = this.listNarrowConsumers();
    const resets = this.listConsumerResets(narrow);
    const isCreation = isUnfinishedCreation(this.live);
    // An unfinished creation is closed without a temporary retention.
    const isClosed = this.temporary.includes('subjects') && !this.temporary.includes('retention');
    const gainsInterest = this.startsInterest && change.consumers.some(gainsSubjects);
    const areConsumersFirst =
      this.gainsInputForConsumers() || gainsInterest || isClosed || isCreation || resets.length > 0;
    this.isMarked ||= resets.length > 0;
    const limited = change.consumers.flatMap(({ live, wanted: consumer }) => {
      const values = live?.durable_name && findLimitedValues(live, consumer, wanted);
      return values ? { durable_name: live.durable_name!, ...values } : [];
    });
    if (limited.length > 0) steps.push({ kind: 'limitConsumers', configs: limited });
    if (narrow.length > 0) {
      const configs = narrow.map((config) => withApplyMark(toUserConfiguration(config), ['num_replicas']));
      steps.push({ kind: 'replicateConsumers', configs }, { kind: 'wait' });
    }
    this.changeReplicas();
    if (!isCreation) this.returnToInterest();
    const own: Step[] = change.consumers.length > 0 ? [{ kind: 'consumers' }] : [];
    if (areConsumersFirst) {
      this.prepareForConsumers();
      steps.push(...own);
      if (resets.length > 0) steps.push({ kind: 'resetConsumers', configs: resets });
      if (isCreation && this.temporary.includes('retention') && replicasOf(wanted) > 1)
        steps.push({ kind: 'wait', until: 'consumers' });
      else if (change.consumers.some(({ live }) => live === undefined)) steps.push(...awaitNewConsumers(wanted));
    }
    if (isCreation) this.returnToInterest();
    this.finish();
    if (!areConsumersFirst) steps.push(...own);
    if (steps.at(-1)?.kind === 'wait') steps.pop();
    return this.needsFirstWait() ? [{ kind: 'wait' }, ...steps] : steps;
  }

  /** Removes replicas first and adds them last, so that the previous placement never has to admit more of them. */
  private changeReplicas(): void {
    const { from, wanted, scale, isMove } = this;
    if (scale < 0) this.sendAndWait('scale', ['num_replicas']);
    const hasLog = replicasOf(this.config) > 1;
    const removedLimits = listSizeLimits(from).filter((field) => !listSizeLimits(wanted).includes(field));
    // New replicas must replay the log under the retention with which it was written, unless they would drop its messages.
    const scalesFirst = this.endsInterest && scale > 0 && !isMove && hasLog;
    if (scalesFirst) this.scaleUp();
    if (this.needsRelocation()) {
      this.take(removedLimits);
      this.useTemporaryValues(['retention', ...this.listBacklogProtection()]);
      this.sendAndWait('limits', []);
    }
    if (this.endsInterest) this.sendAndWait('limits', ['retention', ...removedLimits]);
    if (isMove) {
      this.declareSingleReplicaConsumers();
      this.sendAndWait('move', ['placement']);
    }
    if (scale > 0 && !scalesFirst) this.scaleUp();
    if (hasLog && (isMove || (scale > 0 && !scalesFirst))) this.replayed = this.config;
  }

  /** On 2.15.4, the new replicas of an interest stream that goes from two to four drop its whole backlog. They keep it by way of three. */
  private scaleUp(): void {
    const { config, wanted, change } = this;
    const hasInterest = config.retention === 'interest' && !this.temporary.includes('retention');
    const isAtRisk = hasInterest && serverRules(change.version).newReplicasDropInterestMessages;
    if (isAtRisk && replicasOf(config) === 2 && replicasOf(wanted) > 3) {
      this.config = { ...config, num_replicas: 3 };
      this.sendAndWait('scale', ['placement']);
    }
    this.sendAndWait('scale', ['num_replicas', 'placement']);
  }

  /** Returns the temporary values that keep finished messages from evicting the backlog under limits retention. */
  private listBacklogProtection(): TemporaryField[] {
    const { config, wanted, change } = this;
    if (![config, wanted].some(mayEvict)) return [];
    // After a kill, an application that declares its stream would set lifted limits back too early. A pause has no such risk.
    if (mirrorAndSourcesOf(config).length === 0) return ['subjects'];
    const lifted = mayEvict(config) ? listLiftableLimits(config, change.isMaxBytesRequired) : [];
    return mayEvict(withApplyMark(config, lifted)) ? ['subjects'] : withRoomForSweep(lifted, config, change);
  }

  private returnToInterest(): void {
    const { live, wanted, change, steps, temporary } = this;
    if (wanted.retention !== 'interest' || this.startsInterest) return;
    const isRelaxed = temporary.includes('retention');
    const marked = this.mark(isRelaxed ? temporary : [...temporary, 'retention']);
    if (isRelaxed || needsInterestStep(live, change)) {
      steps.push(createInterestStep(marked, change));
      if (change.clustered) steps.push({ kind: 'wait' });
    }
    this.temporary = temporary.filter((field) => field !== 'retention');
    if (isRelaxed || hasApplyMark(live)) steps.push(createSweepStep(marked));
  }

  /**
   * Before 2.15, a consumer that an update has scaled up keeps the flag `ScaleUp` until its next update. If it then moves with
   * one replica, it never elects a leader, and the move never ends.
   */
  private declareSingleReplicaConsumers(): void {
    const { version, liveConsumers: configs } = this.change;
    const { coordinatesReplicaChanges, scaleUpKeepsPositions } = serverRules(version);
    if (scaleUpKeepsPositions && !coordinatesReplicaChanges && replicasOf(this.config) === 1 && configs.length > 0)
      this.steps.push({ kind: 'declareConsumers', configs });
  }

  /** Sends the limits that the consumers need, and removes the subjects that one of them is about to drop. */
  private prepareForConsumers(): void {
    const { config, wanted, change } = this;
    const limits = ['consumer_limits', 'max_consumers'];
    const before = toNormalForm('stream', config);
    const after = toNormalForm('stream', wanted);
    const { subjects: current = [], sources = [] } = config;
    const subjects = intersectFilters(current, effectiveSubjects(subjectConfigOf(wanted)));
    // Without any input, a stream would listen on its own name.
    const mustClose = subjects.length + sources.length === 0;
    const dropsSubjects =
      findUncoveredSubjects(current, subjects).length > 0 &&
      change.consumers.some(losesSubjects) &&
      (change.canClose || !mustClose);
    if (dropsSubjects && mustClose) this.useTemporaryValues(['subjects']);
    else if (dropsSubjects) this.config = { ...config, subjects };
    if (dropsSubjects || limits.some((field) => !isSameValue(field, before[field], after[field])))
      this.send('prepare', limits);
  }

  /** Sends the wanted configuration, with the latest request if nothing has to come between the two. */
  private finish(): void {
    const { wanted, change, steps, startsInterest, replayed } = this;
    const latest = steps.findLast(({ kind }) => kind !== 'wait');
    const mustWait = this.isMarked || startsInterest || (replayed !== undefined && changesReplay(replayed, wanted));
    if (latest?.kind === 'stream' && !mustWait) latest.config = wanted;
    else if (!startsInterest) steps.push({ kind: 'stream', purpose: 'finish', config: wanted });
    else {
      const protects = change.hasEphemeralConsumers && change.canHold && endangersEphemeralConsumers(wanted, change);
      // The protection takes seconds, and a subject that moves between two streams must not wait for it.
      const isSplit = protects && (gainsInput(this.config, wanted) || gainsInput(wanted, this.config));
      this.take(['retention']);
      const config = isSplit ? this.configToSend() : wanted;
      steps.push({ kind: 'stream', purpose: 'interest', config, ...(protects && { protectsConsumers: true }) });
      if (isSplit) steps.push({ kind: 'stream', purpose: 'finish', config: wanted });
      if (change.clustered && replicasOf(wanted) > 1) steps.push({ kind: 'wait' });
    }
  }

  /** Adds a request that gives some fields their wanted value. */
  private send(purpose: UpdatePurpose, fields: readonly string[]): void {
    this.take(fields);
    this.steps.push({ kind: 'stream', purpose, config: this.configToSend() });
  }

  private configToSend(): StreamConfig {
    return this.isMarked ? this.mark(this.temporary) : this.config;
  }

  /** Gives some fields their wanted value in the next request. */
  private take(fields: readonly string[]): void {
    this.config = { ...this.config, ...Object.fromEntries(fields.map((field) => [field, this.wanted[field]])) };
  }

  private mark(fields: readonly TemporaryField[]): StreamConfig {
    const { live } = this;
    return withApplyMark(this.config, fields, isUnfinishedCreation(live) ? undefined : previousValuesOf(live));
  }

  private useTemporaryValues(fields: readonly TemporaryField[]): void {
    this.temporary = [...new Set([...this.temporary, ...fields])];
    this.isMarked = true;
  }

  private sendAndWait(purpose: UpdatePurpose, fields: readonly string[]): void {
    this.send(purpose, fields);
    if (this.change.clustered) this.steps.push({ kind: 'wait' });
  }

  /** Returns whether the new replicas of an interest stream would drop its messages, unless it has limits retention meanwhile. */
  private needsRelocation(): boolean {
    const { from, wanted, change, isMove, scale } = this;
    const rules = serverRules(change.version);
    const hasInterestRetention = from.retention === 'interest' && wanted.retention === 'interest';
    // See `scaleUp` for a stream that already has several replicas.
    const isAtRisk = hasInterestRetention && (isMove || (scale > 0 && replicasOf(from) === 1));
    // Without the hold, an older server would leave an ephemeral consumer with one replica, which is the greater risk there.
    const keepsConsumers = rules.retentionUpdateScalesConsumers || !change.hasEphemeralConsumers || !!change.canHold;
    return isAtRisk && rules.limitsRetentionProtectsReplicas && keepsConsumers;
  }

  /**
   * Returns the consumers that must first get all replicas of the stream. An older server gives such a consumer a peer that
   * lacks its state if the stream loses replicas, and rejects interest retention only after it has stored that change.
   */
  private listNarrowConsumers(): ConsumerConfig[] {
    const { change, from, wanted, scale, startsInterest } = this;
    const rules = serverRules(change.version);
    if (!change.clustered || rules.coordinatesReplicaChanges) return [];
    const needed = Math.max(
      scale < 0 && rules.scaleUpKeepsPositions ? replicasOf(from) : 0,
      startsInterest || this.needsRelocation() ? replicasOf(wanted) : 0,
    );
    return change.liveConsumers.filter(({ num_replicas: own = 0 }) => Number(own) > 0 && Number(own) < needed);
  }

  /** Returns the own configurations of the consumers that have or get temporary replicas, unless the change updates them anyway. */
  private listConsumerResets(narrow: readonly ConsumerConfig[]): ConsumerConfig[] {
    const { consumers, liveConsumers } = this.change;
    const updated = new Set(consumers.map(({ wanted }) => wanted.durable_name));
    return [...new Set([...narrow, ...liveConsumers.filter(hasApplyMark)])]
      .filter(({ durable_name: name }) => !updated.has(name))
      .map((config) => withoutApplyMark(toUserConfiguration(config)))
      .map((config) => (hasWrongReplicas(config, this.wanted) ? { ...config, num_replicas: 0 } : config));
  }

  /**
   * Returns whether the stream gains a subject or a source for which its consumers must be ready. Until then, an interest stream
   * would discard those messages, and a consumer would pass over them.
   */
  private gainsInputForConsumers(): boolean {
    const { from, wanted, change } = this;
    const isAtRisk = ({ live, wanted: consumer }: StreamChange['consumers'][number]) =>
      live !== undefined || wanted.retention === 'interest' || (consumer['deliver_policy'] ?? 'all') !== 'all';
    // Before 2.10, the server rejects a filter that matches no subject of the stream.
    if (!serverRules(change.version).supportsClosedUpload) return false;
    return change.consumers.some((each) => gainsSubjects(each) && isAtRisk(each)) && gainsInput(from, wanted);
  }

  /** Returns whether the first request needs the end of an earlier change, or should not be sent if a later wait would fail. */
  private needsFirstWait(): boolean {
    const { change, scale, isMove, startsInterest, endsInterest, steps } = this;
    const { unsettled, hasDownServer } = change;
    const [first] = steps;
    // Removing replicas is a way to drop a server that is down.
    const dropsReplicasFirst = first?.kind === 'stream' && first.purpose === 'scale' && scale < 0;
    if (!dropsReplicasFirst && steps.some(isRequiredWait)) return true;
    if (unsettled === undefined) return false;
    if (startsInterest && unsettled === 'changing') return true;
    const isBlocked = isMove || startsInterest || (unsettled === 'changing' && (scale !== 0 || endsInterest));
    return (isBlocked && !hasDownServer) || dependsOnEarlierChange(change);
  }
}

function gainsInput(from: StreamConfig, wanted: StreamConfig): boolean {
  const before = effectiveSubjects(subjectConfigOf(from));
  const after = effectiveSubjects(subjectConfigOf(wanted));
  const ids = new Set(from.sources?.map(sourceIdOf));
  const gainsSource = wanted.sources?.some((source) => !ids.has(sourceIdOf(source))) === true;
  return gainsSource || findUncoveredSubjects(after, before).length > 0;
}

/** Returns why an interest stream must not be opened, or gain a subject or a source, if that may be meant for a consumer that is not applied. */
export function findMissingInterest(
  { live, wanted }: Pick<StreamChange, 'live' | 'wanted'>,
  unapplied: StreamChange['consumers'],
): string | undefined {
  const names = unapplied.filter(gainsSubjects).map((each) => each.wanted.durable_name ?? '');
  if (names.length === 0 || wanted?.retention !== 'interest') return undefined;
  return live === undefined || isUnfinishedCreation(live) || gainsInput(withoutApplyMark(live), wanted)
    ? `It would discard ${wanted.mirror ? 'the messages that it copies' : 'the messages of its new subjects or sources'}, so it needs these consumers: ${joinNames(names)}.`
    : undefined;
}

function losesSubjects({ live, wanted }: StreamChange['consumers'][number]): boolean {
  return live !== undefined && gainsSubjects({ live: wanted, wanted: live });
}
