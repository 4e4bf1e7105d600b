import { hasApplyMark, isUnfinishedCreation, withoutApplyMark } from '../../../config/fields/marks';
import { toUserConfiguration } from '../../../config/text/canonicalJson';
import { dropFieldsUnknownToCluster } from '../../../config/verdict/evaluateConfiguration';
import { BackupError, isCancelled, toBackupError } from '../../../errors';
import type { ConsumerConfig, StreamConfig } from '../../../model';
import { assertMayUpdate } from '../../../nats/api/dryRun';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { AppliedChange } from '../../../results/configurationResults';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import type { Semaphore } from '../../../util/async/semaphore';
import { reportWait, type OperationContext } from '../../run/operationContext';
import { isOutage } from '../../server/outages';
import { assertStillAsPlanned, type Consent } from '../plan/assertStillAsPlanned';
import { withNeededStarts } from '../plan/obsoleteStarts';
import type { PlannedConfiguration } from '../plan/plan';
import { toStreamChange } from '../plan/planSteps';
import { readOrDescribeError } from '../../steps/awaitSettled';
import { listSteps } from '../../steps/listSteps';
import { runStep } from '../../steps/runStep';
import { isRequiredWait, replicasOf, type Step, type WaitStep } from '../../steps/step';
import { findMissingInterest } from '../../steps/updateSteps';
import { applyInDependencyOrder } from './applyInDependencyOrder';
import { assertUndisturbed } from './assertUndisturbed';
import { listRemainingFields, withStepState } from './failedSteps';
import { sendConsumer, toAppliedChange } from './sendConfiguration';

/** Time within which a wait usually ends, which the server's timers for a queue decide. */
const usualWaitSeconds = 25;

/** The services and callbacks that the streams of one apply share. */
export interface ApplyRun {
  api: JetStreamApi;
  ctx: OperationContext;
  guard: {
    consent: Consent;
    /** Runs the requests of an item, and adds the messages that they have deleted to its result. */
    track(item: PlannedConfiguration, send: () => Promise<AppliedChange>): Promise<AppliedChange>;
  };
  /** The items of the recreated streams. If a recreation has failed, each of its items has the error. */
  recreations: ReadonlyMap<PlannedConfiguration, BackupError | undefined>;
  /** Limits the concurrent requests. A stream holds no slot while it waits. */
  slots: Semaphore;
  /** Returns whether the plan creates a stream if it is missing. */
  isDeclared: (stream: string) => boolean;
  succeed: (item: PlannedConfiguration, applied: AppliedChange) => void;
  /** @param isPartlyApplied Whether steps before the failure have left a change on the server. */
  fail: (item: PlannedConfiguration, error: BackupError, isPartlyApplied?: boolean) => void;
}

/** Runs the steps of one stream and its consumers. Its methods never throw, but report each item to the run. */
export class StreamRun {
  private readonly own: PlannedConfiguration | undefined;
  /** The consumers that have no outcome yet. */
  private consumers: PlannedConfiguration[];
  private readonly failedConsumers = new Map<PlannedConfiguration, BackupError>();
  /** The steps that have not ended. */
  private steps: Step[];
  /** The configuration of the stream's latest request, and of the server's reply to it. */
  private latest: { sent: StreamConfig; returned: StreamConfig } | undefined;
  /** Whether a step has ended, so that the server may differ from the plan. */
  private hasBegun = false;
  /** Whether a change was requested for the stream or for the replicas of a consumer. */
  private hasSent = false;
  private hasWaited = false;
  private readonly warnings: string[] = [];
  /** The values that the step `limitConsumers` has set, by consumer. */
  private readonly limitedValues = new Map<string | undefined, ConsumerConfig>();
  /** The failure after which no further request is safe. */
  private blocker: BackupError | undefined;
  private preparation: Promise<boolean> | undefined;
  private endStreamSteps: () => void = () => undefined;
  private readonly streamStepsEnded = new Promise<void>((resolve) => (this.endStreamSteps = resolve));

  constructor(
    private readonly stream: string,
    private readonly items: readonly PlannedConfiguration[],
    private readonly run: ApplyRun,
  ) {
    this.own = items.find(({ change }) => change.kind === 'stream');
    this.consumers = items.filter((item) => item !== this.own);
    const facts = items[0]?.facts;
    // After a recreation, the update changes at most the subjects, and its reply shows what the server has stored.
    const update: Step[] = this.own
      ? [{ kind: 'stream', purpose: 'finish', config: this.own.wanted as StreamConfig }]
      : [];
    this.steps = facts ? listSteps(toStreamChange(items, facts)) : [...update, { kind: 'consumers' }];
    if (this.own === undefined) this.endStreamSteps();
  }

  /** Runs the steps before the stream's last request, once. They take no subject of another stream. Returns whether they have succeeded. */
  prepareStream(): Promise<boolean> {
    return (this.preparation ??= this.runForStream(async (own) => {
      const recreationError = this.run.recreations.get(own);
      if (recreationError !== undefined) throw recreationError;
      const last = this.steps.findLast(({ kind }) => kind === 'stream');
      const [first] = this.steps;
      // The protection of consumers has several requests, and hides the messages that they would delete.
      const isProtected = first?.kind === 'stream' && first.protectsConsumers === true;
      if (first !== last || isProtected) await this.run.slots.run(() => this.assertCanFinish(own));
      this.hasBegun = isProtected;
      while (this.steps[0] !== last) {
        await this.runNextStep();
        this.assertHasInterest(own);
      }
    }));
  }

  /** Sends the stream's last request, after which other streams can take its subjects and its capacity. */
  async finishStream(): Promise<void> {
    const { succeed, guard } = this.run;
    if (await this.prepareStream())
      await this.runForStream(async (own) => succeed(own, await guard.track(own, () => this.sendLastRequest(own))));
    this.endStreamSteps();
  }

  /** Runs the steps that follow those of {@link finishStream}. */
  async applyRest(): Promise<void> {
    await this.streamStepsEnded;
    try {
      if (this.blocker !== undefined) throw this.blocker;
      while (this.steps.length > 0) await this.runNextStep();
    } catch (thrown) {
      for (const item of this.consumers) this.run.fail(item, toBackupError(thrown));
    }
  }

  private async runForStream(work: (own: PlannedConfiguration) => Promise<void>): Promise<boolean> {
    const { own } = this;
    if (own === undefined) return false;
    try {
      await work(own);
      return true;
    } catch (thrown) {
      await this.abandon(own, toBackupError(thrown));
      return false;
    }
  }

  private async sendLastRequest(own: PlannedConfiguration): Promise<AppliedChange> {
    const last = this.steps[0]?.kind === 'stream' ? this.steps[0] : undefined;
    await this.runNextStep();
    const applied = toAppliedChange(own, this.latest?.returned ?? own.wanted);
    const gainsReplicas = replicasOf(own.wanted as StreamConfig) > replicasOf((own.live ?? own.wanted) as StreamConfig);
    const isStarted = last?.purpose === 'move' || (last?.purpose === 'scale' && gainsReplicas);
    const warning = [applied.warning ?? [], this.warnings].flat().join(' ');
    return {
      ...applied,
      ...(warning && { warning }),
      ...(isStarted && !this.steps.some(isRequiredWait) && { isInProgress: true }),
    };
  }

  /** Checks the plan, the confirmations and the permissions before the first of several steps. */
  private async assertCanFinish(own: PlannedConfiguration): Promise<void> {
    const { api, ctx, guard } = this.run;
    throwIfAborted(ctx.signal, `Applying stream ${this.stream}`);
    await assertStillAsPlanned(api, own, guard.consent);
    await assertMayUpdate(api, this.stream);
    const consumers = this.steps.flatMap((step) => ('configs' in step ? step.configs : []));
    const names = [...new Set(consumers.map(({ durable_name: name }) => name))];
    await inParallel(names, maxConcurrentApiRequests, (name) => assertMayUpdate(api, this.stream, name));
  }

  private assertHasInterest({ live, wanted }: PlannedConfiguration): void {
    const [cause] = this.failedConsumers.values();
    const change = { live: live as StreamConfig | undefined, wanted: wanted as StreamConfig };
    const obstacle = findMissingInterest(change, [...this.failedConsumers.keys()]);
    if (cause && obstacle)
      throw new BackupError(cause.code, `Stream ${this.stream} was not ${live ? 'updated' : 'opened'}. ${obstacle}`);
  }

  private async runNextStep(): Promise<void> {
    const [step] = this.steps;
    if (step === undefined) return;
    await this.runStep(step);
    this.hasBegun = true;
    this.steps.shift();
  }

  private async runStep(step: Step): Promise<void> {
    if (step.kind === 'consumers') return await this.applyConsumers();
    throwIfAborted(this.run.ctx.signal, `Applying stream ${this.stream}`);
    switch (step.kind) {
      case 'replicateConsumers':
      case 'resetConsumers':
        return await this.updateConsumers(step.configs, ['num_replicas', 'metadata']);
      case 'declareConsumers':
        return await this.updateConsumers(step.configs, []);
      case 'limitConsumers':
        return await this.limitConsumers(step.configs);
      case 'wait':
        return await this.wait(step);
      case 'stream':
      case 'sweep':
        return await this.runOnStream(step);
    }
  }

  private async runOnStream(step: Parameters<typeof runStep>[0]): Promise<void> {
    const { api, ctx, slots } = this.run;
    const { warnings, keepsHolder } = await runStep(step, {
      api,
      stream: this.stream,
      signal: ctx.signal,
      canHold: this.items[0]?.facts?.canHold === true,
      durable: this.items.flatMap(({ change, wanted }) => (wanted['durable_name'] && change.consumer) || []),
      read: (send) => slots.run(() => readOrDescribeError(send)),
      send: (config) => slots.run(() => this.sendStream(config)),
    });
    if (keepsHolder) throw new BackupError('timeout', warnings.join(' '));
    this.warnings.push(...warnings);
  }

  private async wait(step: WaitStep): Promise<void> {
    const wait = { stream: this.stream, reason: 'replicas' as const, usualSeconds: usualWaitSeconds };
    this.hasWaited ||= !step.isOptional;
    await reportWait(this.run.ctx, wait, this.runOnStream(step)).catch((error: unknown) => {
      if (!step.isOptional || isCancelled(error)) throw error;
    });
  }

  private async sendStream(config: StreamConfig): Promise<void> {
    const { api, ctx, guard, recreations, isDeclared } = this.run;
    const own = this.own!;
    throwIfAborted(ctx.signal, `Applying stream ${this.stream}`);
    if (!recreations.has(own)) await assertStillAsPlanned(api, await this.toCheckedItem(own, config), guard.consent);
    const sent = dropFieldsUnknownToCluster('stream', config, own.server);
    const isCreation = own.live === undefined && this.latest === undefined;
    const request = isCreation ? sent : await withNeededStarts(api, sent, isDeclared);
    this.hasSent = true;
    const info = await (isCreation ? api.createStream(request) : api.updateStream(request));
    this.latest = { sent, returned: info.config };
  }

  /**
   * Returns the item with which a request is checked. After the first step, the stream must still be as the latest request
   * has left it. Its file may be edited by then, and its retention was counted before the first step.
   */
  private async toCheckedItem(own: PlannedConfiguration, config: StreamConfig): Promise<PlannedConfiguration> {
    const expected = this.latest?.sent ?? own.live;
    if (!this.hasBegun || expected === undefined) return own;
    const info = await this.run.api.streamInfo(this.stream);
    const { config: live } = info;
    await assertUndisturbed(this.run.api, own, info, expected);
    const source = { ...own.source };
    delete source.sha256;
    return { ...own, source, live, wanted: { ...config, retention: withoutApplyMark(live).retention } };
  }

  /** Changes only some fields of consumers, which an application may have updated or deleted since the plan. */
  private async updateConsumers(configs: readonly ConsumerConfig[], fields: readonly string[]): Promise<void> {
    const { api, slots } = this.run;
    const update = async (config: ConsumerConfig) => {
      const live = await api.findConsumer(this.stream, config.durable_name ?? '');
      if (live === undefined) return;
      this.hasSent = true;
      const changes = Object.fromEntries(fields.map((field) => [field, config[field]]));
      await api.updateConsumer(this.stream, { ...toUserConfiguration(live.config), ...changes });
    };
    await inParallel(configs, maxConcurrentApiRequests, (config) => slots.run(() => update(config)));
  }

  private async limitConsumers(configs: readonly ConsumerConfig[]): Promise<void> {
    const { api, slots, guard } = this.run;
    await inParallel(configs, maxConcurrentApiRequests, async (values) => {
      const item = this.consumers.find(({ change }) => change.consumer === values.durable_name)!;
      await slots.run(() => assertStillAsPlanned(api, item, guard.consent));
      await this.updateConsumers([values], Object.keys(values));
      this.limitedValues.set(values.durable_name, values);
    });
  }

  private async applyConsumers(): Promise<void> {
    const { slots, succeed, fail } = this.run;
    await applyInDependencyOrder(this.consumers.splice(0), maxConcurrentApiRequests, (item) =>
      slots
        .run(() => this.applyConsumer(item))
        .then(
          (applied) => succeed(item, applied),
          (thrown: unknown) => {
            const error = toBackupError(thrown);
            this.failedConsumers.set(item, error);
            fail(item, error);
          },
        ),
    );
  }

  private async applyConsumer(item: PlannedConfiguration): Promise<AppliedChange> {
    const { api, ctx, guard, recreations } = this.run;
    const recreationError = recreations.get(item);
    if (recreationError !== undefined) throw recreationError;
    if (!recreations.has(item)) {
      throwIfAborted(ctx.signal, `Applying consumer ${item.change.consumer} of stream ${this.stream}`);
      await assertStillAsPlanned(api, await this.withEffectsOfSteps(item), guard.consent);
    }
    return await guard.track(item, async () =>
      toAppliedChange(item, await sendConsumer(api, item, recreations.has(item))),
    );
  }

  /** The steps, and the server during them, can have changed the limits, the replicas and the mark of a consumer. */
  private async withEffectsOfSteps(item: PlannedConfiguration): Promise<PlannedConfiguration> {
    if (item.live === undefined) return item;
    const { consumer = '' } = item.change;
    const live = { ...item.live, ...this.limitedValues.get(consumer) };
    const config = this.hasWaited ? (await this.run.api.findConsumer(this.stream, consumer))?.config : undefined;
    if (config === undefined) return { ...item, live };
    const metadata = hasApplyMark(config) ? config['metadata'] : live['metadata'];
    return { ...item, live: { ...live, num_replicas: config.num_replicas ?? 0, metadata } };
  }

  /**
   * Ends the stream's steps after a failure, and reports it. If the server has only rejected a request, the
   * temporary values are set back, and the consumers are still sent. Setting them back could lose messages after a failed wait or
   * sweep, and in a new stream, which may lack a consumer.
   */
  private async abandon(own: PlannedConfiguration, error: BackupError): Promise<void> {
    const [step] = this.steps;
    const current = this.latest?.sent ?? own.live ?? {};
    const isUnsafe =
      (step?.kind === 'wait' && this.hasWaited) || step?.kind === 'sweep' || isUnfinishedCreation(current);
    const isInSteps =
      this.hasWaited || (this.hasBegun && isUnfinishedCreation(current)) || hasApplyMark(this.latest?.sent ?? {});
    const isUnclear = isOutage(error) || isCancelled(error) || error.code === 'changedMeanwhile';
    let isSettled = !isInSteps;
    if (isInSteps && !isUnsafe && !isUnclear) isSettled = await this.undoTemporaryValues().catch(() => false);
    this.steps = [{ kind: 'consumers' }];
    const remaining = this.latest ? listRemainingFields(own, this.latest.sent) : [];
    const unfinished = isSettled ? undefined : (this.latest?.sent ?? current);
    const reported = withStepState(error, { stream: this.stream, remaining, unfinished });
    // The consumers get the short form, because each of them repeats it.
    if (!isSettled)
      this.blocker = new BackupError(
        error.code,
        `The consumers of ${this.stream} were not applied, because its steps have not ended.`,
      );
    this.run.fail(own, reported, remaining.length > 0 || (!isSettled && (this.hasSent || hasApplyMark(current))));
  }

  /** Runs the steps with which an apply of the stream's current configuration would finish. */
  private async undoTemporaryValues(): Promise<boolean> {
    const { api } = this.run;
    const facts = this.items[0]?.facts;
    const { config: live } = await api.streamInfo(this.stream);
    const liveConsumers = (await api.listConsumers(this.stream)).map(({ config }) => config);
    if (facts === undefined || ![live, ...liveConsumers].some(hasApplyMark)) return true;
    const wanted = withoutApplyMark(toUserConfiguration(live));
    this.steps = listSteps({ ...facts, live, wanted, consumers: [], liveConsumers, unsettled: undefined });
    while (this.steps.length > 0) await this.runNextStep();
    return true;
  }
}
