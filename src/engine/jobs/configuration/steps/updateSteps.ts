import {
  hasApplyMark,
  listTemporaryFields,
  withApplyMark,
  withoutApplyMark,
  type TemporaryField,
} from '../../../config/fields/applyMark';
import { effectiveFiltersOf, hasWrongReplicas } from '../../../config/fields/consumerSettings';
import { isSameValue } from '../../../config/fields/differences';
import { sourceIdOf } from '../../../config/fields/sourceId';
import { effectiveSubjects, intersectFilters } from '../../../config/names/subjects';
import { toUserConfiguration } from '../../../config/text/canonicalJson';
import { subjectConfigOf } from '../../../config/verdict/server/accountStreams';
import { toNormalForm } from '../../../config/verdict/server/normalForm';
import { findUncoveredSubjects } from '../../../config/verdict/server/subjectChecks';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../../model';
import { serverRules } from '../../../nats/api/serverRules';
import { awaitNewConsumers, dependsOnEarlierChange, inputFields, isRequiredWait, replicasOf } from './step';
import type { Step, StreamChange, UpdatePurpose } from './step';

/** The fields that decide whether a full stream removes messages. */
const sizeFields = ['max_msgs', 'max_bytes', 'max_msgs_per_subject', 'discard', 'discard_new_per_subject'];

/** The steps of an existing stream. Each request differs from the previous one in only one of the cluster's slow changes. */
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
    const gainedInputs = this.holdGainedInputs();
    // An unfinished creation is closed without a temporary retention.
    const isClosed = this.temporary.includes('subjects') && !this.temporary.includes('retention');
    const gainsInterest = this.startsInterest && change.consumers.some(gainsSubjects);
    const areConsumersFirst = gainedInputs !== undefined || gainsInterest || isClosed || resets.length > 0;
    this.isMarked ||= resets.length > 0;
    if (narrow.length > 0) {
      const configs = narrow.map((config) => withApplyMark(toUserConfiguration(config), ['num_replicas']));
      steps.push({ kind: 'replicateConsumers', configs }, { kind: 'wait' });
    }
    const fields = { ...wanted, ...(this.startsInterest && pick(this.from, sizeFields)), ...gainedInputs };
    this.changeReplicas(fields, areConsumersFirst);
    const own: Step[] = change.consumers.length > 0 ? [{ kind: 'consumers' }] : [];
    if (areConsumersFirst) {
      if (this.config === this.from && this.isNeededByConsumers(fields)) this.send('prepare', fields);
      steps.push(...own);
      if (resets.length > 0) steps.push({ kind: 'resetConsumers', configs: resets });
      if (change.consumers.some(({ live }) => live === undefined)) steps.push(...awaitNewConsumers(wanted));
    }
    this.finish();
    if (!areConsumersFirst) steps.push(...own);
    if (steps.at(-1)?.kind === 'wait') steps.pop();
    return this.needsFirstWait() ? [{ kind: 'wait' }, ...steps] : steps;
  }

  /**
   * Removes replicas first and adds them last, so that the previous placement never has to admit more of them. The other
   * fields accompany the new number of replicas, so that the stream reserves either its previous or its wanted storage.
   */
  private changeReplicas(fields: StreamConfig, areConsumersFirst: boolean): void {
    const { from, wanted, scale, isMove, endsInterest } = this;
    const isRelocation = this.needsRelocation();
    if (scale < 0) this.sendAndWait('scale', fields, pick(wanted, ['num_replicas']));
    if (isRelocation) {
      this.useTemporaryValues([from, wanted].some(mayEvict) ? ['retention', 'subjects'] : ['retention']);
      this.sendAndWait('limits', this.config);
    } else if (endsInterest && (scale !== 0 || isMove))
      this.sendAndWait('limits', this.config, pick(wanted, ['retention']));
    else if (endsInterest && areConsumersFirst) this.sendAndWait('limits', fields, pick(wanted, ['retention']));
    if (isMove) this.declareSingleReplicaConsumers();
    if (isMove) this.sendAndWait('move', scale > 0 ? this.config : fields, pick(wanted, ['placement']));
    if (scale > 0) this.sendAndWait('scale', fields, pick(wanted, ['num_replicas']));
    if (wanted.retention !== 'interest' || this.startsInterest) return;
    if (this.temporary.includes('retention')) {
      this.temporary = this.temporary.filter((field) => field !== 'retention');
      this.sendAndWait('interest', this.config);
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

  /** Adds the request with the wanted configuration, unless the latest request has the same effect. */
  private finish(): void {
    const { wanted, steps } = this;
    const latest = steps.findLast((step) => step.kind === 'stream');
    if (latest !== undefined && !this.isMarked && isSameStream(latest.config, wanted)) {
      latest.config = wanted;
      return;
    }
    const changesRetention = (this.config.retention === 'interest') !== (wanted.retention === 'interest');
    const purpose = !changesRetention ? 'finish' : this.startsInterest ? 'interest' : 'limits';
    steps.push({ kind: 'stream', purpose, config: wanted });
    if (changesRetention && replicasOf(wanted) > 1) steps.push({ kind: 'wait' });
  }

  /** Sends the ordinary fields of `fields`, with the replicas, placement and retention of the latest request unless `slow` has them. */
  private send(purpose: UpdatePurpose, fields: StreamConfig, slow: JsonObject = {}): void {
    const kept = pick(this.config, ['num_replicas', 'retention', ...(this.isMove ? ['placement'] : [])]);
    this.config = { ...fields, ...kept, ...slow };
    const { subjects, sources = [] } = this.config;
    // Without any input, a stream would listen on its own name.
    if (subjects?.length === 0 && sources.length === 0 && subjects !== this.wanted.subjects) {
      this.config = { ...this.config, ...pick(this.from, inputFields) };
      this.useTemporaryValues(inputFields);
    }
    const config = this.isMarked ? withApplyMark(this.config, this.temporary) : this.config;
    this.steps.push({ kind: 'stream', purpose, config });
  }

  private useTemporaryValues(fields: readonly TemporaryField[]): void {
    this.temporary = [...new Set([...this.temporary, ...fields])];
    this.isMarked = true;
  }

  private sendAndWait(purpose: UpdatePurpose, fields: StreamConfig, slow?: JsonObject): void {
    this.send(purpose, fields, slow);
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
   * Returns the subjects and sources that the stream has until its consumers are ready for the new ones. Until then, an interest
   * stream would discard their messages, and a consumer would pass over them. Undefined if the order makes no difference.
   */
  private holdGainedInputs(): JsonObject | undefined {
    const { from, wanted, change } = this;
    const isAtRisk = ({ live, wanted: consumer }: StreamChange['consumers'][number]) =>
      live !== undefined || wanted.retention === 'interest' || (consumer['deliver_policy'] ?? 'all') !== 'all';
    // Before 2.10, the server rejects a filter that matches no subject of the stream.
    const isPossible = serverRules(change.version).supportsClosedUpload && change.canClose && !from.mirror;
    if (!isPossible || !change.consumers.some((each) => gainsSubjects(each) && isAtRisk(each))) return undefined;
    const before = effectiveSubjects(subjectConfigOf(from));
    const after = effectiveSubjects(subjectConfigOf(wanted));
    const ids = new Set(from.sources?.map(sourceIdOf));
    const gainsSource = wanted.sources?.some((source) => !ids.has(sourceIdOf(source))) === true;
    if (!gainsSource && findUncoveredSubjects(after, before).length === 0) return undefined;
    return { subjects: intersectFilters(before, after), ...(gainsSource && pick(from, ['sources'])) };
  }

  /** Returns whether the consumers need the stream's new limits, or may only drop a subject once the stream has dropped it. */
  private isNeededByConsumers(fields: StreamConfig): boolean {
    const before = toNormalForm('stream', this.from);
    const after = toNormalForm('stream', fields);
    const dropsSubjects = findUncoveredSubjects(this.from.subjects ?? [], fields.subjects ?? []).length > 0;
    return (
      (dropsSubjects && !this.temporary.includes('subjects')) ||
      ['consumer_limits', 'max_consumers'].some((field) => !isSameValue(field, before[field], after[field]))
    );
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

/** Returns whether a size limit removes old messages. Under limits retention, finished messages would then evict the backlog. */
function mayEvict(config: StreamConfig): boolean {
  const isLimited = (field: string) => Number(config[field] ?? 0) > 0;
  if (config['discard'] !== 'new') return ['max_msgs', 'max_bytes', 'max_msgs_per_subject'].some(isLimited);
  return isLimited('max_msgs_per_subject') && config['discard_new_per_subject'] !== true;
}

function gainsSubjects({ live, wanted }: StreamChange['consumers'][number]): boolean {
  return live === undefined || findUncoveredSubjects(effectiveFiltersOf(wanted), effectiveFiltersOf(live)).length > 0;
}

/** Returns whether the server selects all replicas again. Removing a placement moves nothing. */
function hasNewPlacement(live: StreamConfig, wanted: StreamConfig): boolean {
  const placementOf = ({ placement }: JsonObject) => toNormalForm('stream', { placement }).placement;
  return placementOf(wanted) !== null && !isSameValue('placement', placementOf(live), placementOf(wanted));
}

function isSameStream(one: StreamConfig, other: StreamConfig): boolean {
  return isSameValue('', toNormalForm('stream', one), toNormalForm('stream', other));
}

/** Returns some fields of a configuration. An omitted field is undefined, so that it overrides another value. */
function pick(config: JsonObject, fields: readonly string[]): JsonObject {
  return Object.fromEntries(fields.map((field) => [field, config[field]]));
}
