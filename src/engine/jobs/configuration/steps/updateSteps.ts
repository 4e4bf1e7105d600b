import {
  hasApplyMark,
  listTemporaryFields,
  previousValuesOf,
  withApplyMark,
  withoutApplyMark,
  type TemporaryField,
} from '../../../config/fields/applyMark';
import { hasWrongReplicas } from '../../../config/fields/consumerSettings';
import { isSameValue } from '../../../config/fields/differences';
import { sourceIdOf } from '../../../config/fields/sourceId';
import { effectiveSubjects, intersectFilters } from '../../../config/names/subjects';
import { toUserConfiguration } from '../../../config/text/canonicalJson';
import { subjectConfigOf } from '../../../config/verdict/server/accountStreams';
import { toNormalForm } from '../../../config/verdict/server/normalForm';
import { findUncoveredSubjects, gainsSubjects } from '../../../config/verdict/server/subjectChecks';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../../model';
import { serverRules } from '../../../nats/api/serverRules';
import { joinNames } from '../../../util/text/format';
import { awaitNewConsumers, dependsOnEarlierChange, isRequiredWait, replicasOf } from './step';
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
    // An unfinished creation is closed without a temporary retention.
    const isClosed = this.temporary.includes('subjects') && !this.temporary.includes('retention');
    const gainsInterest = this.startsInterest && change.consumers.some(gainsSubjects);
    const areConsumersFirst = this.gainsInputForConsumers() || gainsInterest || isClosed || resets.length > 0;
    this.isMarked ||= resets.length > 0;
    if (narrow.length > 0) {
      const configs = narrow.map((config) => withApplyMark(toUserConfiguration(config), ['num_replicas']));
      steps.push({ kind: 'replicateConsumers', configs }, { kind: 'wait' });
    }
    this.changeReplicas();
    const own: Step[] = change.consumers.length > 0 ? [{ kind: 'consumers' }] : [];
    if (areConsumersFirst) {
      this.prepareForConsumers();
      steps.push(...own);
      if (resets.length > 0) steps.push({ kind: 'resetConsumers', configs: resets });
      if (change.consumers.some(({ live }) => live === undefined)) steps.push(...awaitNewConsumers(wanted));
    }
    this.finish();
    if (!areConsumersFirst) steps.push(...own);
    if (steps.at(-1)?.kind === 'wait') steps.pop();
    return this.needsFirstWait() ? [{ kind: 'wait' }, ...steps] : steps;
  }

  /** Removes replicas first and adds them last, so that the previous placement never has to admit more of them. */
  private changeReplicas(): void {
    const { from, wanted, scale, isMove } = this;
    const isRelocation = this.needsRelocation();
    if (scale < 0) this.sendAndWait('scale', ['num_replicas']);
    if (isRelocation) {
      this.useTemporaryValues([from, wanted].some(mayEvict) ? ['retention', 'subjects'] : ['retention']);
      this.sendAndWait('limits', []);
    }
    if (this.endsInterest) this.sendAndWait('limits', ['retention']);
    if (isMove) {
      this.declareSingleReplicaConsumers();
      this.sendAndWait('move', ['placement']);
    }
    if (scale > 0) this.sendAndWait('scale', ['num_replicas', 'placement']);
    if (wanted.retention !== 'interest' || this.startsInterest) return;
    if (this.temporary.includes('retention')) {
      this.temporary = this.temporary.filter((field) => field !== 'retention');
      this.sendAndWait('interest', []);
    }
    if (isRelocation || hasApplyMark(this.live)) this.steps.push({ kind: 'sweep' });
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
    const { wanted, steps, startsInterest } = this;
    const latest = steps.findLast(({ kind }) => kind !== 'wait');
    if (latest?.kind === 'stream' && !this.isMarked && !startsInterest) latest.config = wanted;
    else steps.push({ kind: 'stream', purpose: startsInterest ? 'interest' : 'finish', config: wanted });
    if (startsInterest && this.change.clustered && replicasOf(wanted) > 1) steps.push({ kind: 'wait' });
  }

  /** Adds a request that gives some fields their wanted value. */
  private send(purpose: UpdatePurpose, fields: readonly string[]): void {
    this.config = { ...this.config, ...Object.fromEntries(fields.map((field) => [field, this.wanted[field]])) };
    const config = this.isMarked
      ? withApplyMark(this.config, this.temporary, previousValuesOf(this.live))
      : this.config;
    this.steps.push({ kind: 'stream', purpose, config });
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
    // A stream that already has several replicas gains more without a loss.
    const isAtRisk = hasInterestRetention && (isMove || (scale > 0 && replicasOf(from) === 1));
    // An older server would leave an ephemeral consumer with one replica, which is the greater risk there.
    const keepsConsumers = rules.retentionUpdateScalesConsumers || !change.hasEphemeralConsumers;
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
  return live === undefined || gainsInput(withoutApplyMark(live), wanted)
    ? `It would discard the messages of its new subjects or sources, so it needs these consumers: ${joinNames(names)}.`
    : undefined;
}

/** Returns whether a size limit removes old messages. Under limits retention, finished messages would then evict the backlog. */
function mayEvict(config: StreamConfig): boolean {
  const isLimited = (field: string) => Number(config[field] ?? 0) > 0;
  if (config['discard'] !== 'new') return ['max_msgs', 'max_bytes', 'max_msgs_per_subject'].some(isLimited);
  return isLimited('max_msgs_per_subject') && config['discard_new_per_subject'] !== true;
}

function losesSubjects({ live, wanted }: StreamChange['consumers'][number]): boolean {
  return live !== undefined && gainsSubjects({ live: wanted, wanted: live });
}

/** Returns whether the server selects all replicas again. Removing a placement moves nothing. */
function hasNewPlacement(live: StreamConfig, wanted: StreamConfig): boolean {
  const placementOf = ({ placement }: JsonObject) => toNormalForm('stream', { placement }).placement;
  return placementOf(wanted) !== null && !isSameValue('placement', placementOf(live), placementOf(wanted));
}
