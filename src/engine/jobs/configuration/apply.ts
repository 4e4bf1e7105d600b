import { saveConfigurations } from '../../backupSet/configuration/saveConfigurations';
import { hasPlaceholderSubject } from '../../config/names/pausedSubject';
import { effectiveSubjects } from '../../config/names/subjects';
import { compareWithServer } from '../../config/verdict/compareWithServer';
import { dropFieldsUnknownToCluster } from '../../config/verdict/evaluateConfiguration';
import { BackupError, isCancelled, messageOf, toBackupError, toPlainError } from '../../errors';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../model';
import { JetStreamApi, maxConcurrentApiRequests } from '../../nats/api/jetstreamApi';
import { assertWritable } from '../../nats/connection/readOnly';
import type {
  AppliedChange,
  FailedChange,
  RecreatedStream,
  RestoreConfigurationResult,
} from '../../results/configurationResults';
import { throwIfAborted } from '../../util/async/abort';
import { inParallel } from '../../util/async/inParallel';
import { reportProgress, type OperationContext } from '../run/operationContext';
import { StreamCountMeter } from '../run/runMeter';
import { assertSameServer } from '../server/knownServer';
import { ServerLock } from '../server/serverLock';
import { ServerWatch } from '../server/serverWatch';
import { applyRecreations, type RunRecreation } from './applyRecreations';
import { toDryRunResult } from './assessConfiguration';
import { buildUndoFields } from './describeUndo';
import { LossGuard } from './lossGuard';
import { assertStillAsPlanned, findStaleItems, formatItemLabel } from './plan/assertStillAsPlanned';
import { describeReplicaChange } from './plan/consequences';
import { listEarlyConsumers } from './plan/listEarlyConsumers';
import { withNeededStarts } from './plan/obsoleteStarts';
import {
  isSent,
  toOutgoingConfiguration,
  type ApplyRequest,
  type ConfigurationPlan,
  type PlannedConfiguration,
} from './plan/plan';
import { findPrerequisites, reservationDelta } from './plan/sendingOrder';
import { indexReceivers } from './plan/subjectHandover';

/**
 * Applies a plan's creations and updates. A failure does not stop the remaining changes, no stream or consumer is
 * deleted except for its recreation, and the current configuration of everything to be updated is saved first. If a
 * file or a configuration has changed since the plan was created, nothing is sent or saved.
 *
 * @param beforeChanges Runs after all checks and safety backups, and returns the identity that the server then has.
 * @throws BackupError if the run cannot start (for example `readOnlyContext`, or `changedMeanwhile` if the settings
 * point to a different server than the plan), or if a safety backup or the current configuration cannot be saved.
 */
export async function applyConfiguration(
  request: ApplyRequest,
  plan: ConfigurationPlan,
  ctx: OperationContext,
  recreate?: RunRecreation,
  beforeChanges?: () => Promise<ConfigurationPlan['server']>,
): Promise<RestoreConfigurationResult> {
  assertWritable(request.settings);
  const applied = new Map<PlannedConfiguration, AppliedChange>();
  const failed: FailedChange[] = [];
  const toApply = plan.items.filter(isSent);
  const fail = (item: PlannedConfiguration, error: BackupError) => {
    failed.push(toFailedChange(item, error));
    ctx.emit({ kind: 'message', level: 'error', text: error.message });
  };
  for (const item of plan.items) {
    if (item.change.action === 'refused') fail(item, rejectionError(item));
  }
  let savedFolder: string | undefined;
  const recreated: RecreatedStream[] = [];
  if (toApply.length > 0) {
    const watch = await ServerWatch.connect(request, ctx.signal, { changes: true });
    try {
      const api = await JetStreamApi.open(watch.connection);
      await assertSameServer(plan, api);
      const stale = await findStaleItems(api, plan.items, ctx.signal);
      if (stale.size > 0) return toStaleResult(plan, stale);
      const guard = await LossGuard.prepare(api, request, plan, ctx);
      const updates = toApply.filter(({ change }) => change.action === 'update');
      const undo = collectUndoConfigurations(updates);
      if (undo.streams.length > 0) savedFolder = await saveConfigurations(request.undoFolder, undo);
      const server = (await beforeChanges?.()) ?? plan.server;
      const { results, outcomes } = await applyRecreations(api, request, { ...plan, server }, recreate);
      recreated.push(...results);
      const meter = new StreamCountMeter('apply', toApply.length, (progress) => reportProgress(ctx, progress));
      const isDeclared = (stream: string) => toApply.some(({ change }) => change.stream === stream);
      const applyItem = async (item: PlannedConfiguration) => {
        try {
          const recreationError = outcomes.get(item);
          if (recreationError !== undefined) throw recreationError;
          // After a recreation, the update changes at most the subjects, and its reply shows what the server has stored.
          if (!outcomes.has(item)) {
            throwIfAborted(ctx.signal, `Applying ${formatItemLabel(item)}`);
            await assertStillAsPlanned(api, item, guard.consent);
          }
          const sent = await guard.track(item, () => applyConfigurationItem(api, item, outcomes.has(item), isDeclared));
          applied.set(item, { ...sent, ...buildUndoFields(item, sent, recreated) });
        } catch (error) {
          fail(item, toBackupError(error));
        }
        meter.recordStreamDone();
      };
      const early = new Set(await listEarlyConsumers(toApply.filter((item) => !outcomes.has(item))));
      const apply = (kind: string) =>
        applyInDependencyOrder(
          toApply.filter((item) => item.change.kind === kind && !early.has(item)),
          applyItem,
        );
      await inParallel([...early], maxConcurrentApiRequests, applyItem);
      const createsStreams = toApply.some(({ change }) => change.kind === 'stream' && change.action === 'create');
      // If the run is canceled while it waits for the lock, call `work` anyway. It then sends nothing and reports each
      // stream as canceled.
      const withServerLock = (work: () => Promise<void>) =>
        new ServerLock(api, ctx)
          .runExclusive('Creating streams', () => undefined, work)
          .catch((error: unknown) => (isCancelled(error) ? work() : Promise.reject(toBackupError(error))));
      if (createsStreams) await withServerLock(() => apply('stream'));
      else await apply('stream');
      await returnSubjects(api, toApply, applied, fail);
      await apply('consumer');
    } finally {
      await watch.close();
    }
  }
  const appliedInOrder = toApply.flatMap((item) => applied.get(item) ?? []);
  return {
    ...toDryRunResult(plan),
    applied: appliedInOrder,
    failed,
    ...(recreated.length > 0 && { recreated }),
    ...(savedFolder === undefined ? {} : { saved: savedFolder }),
  };
}

function toFailedChange({ change }: PlannedConfiguration, error: BackupError): FailedChange {
  const { kind, stream, consumer, action } = change;
  return { kind, stream, ...(consumer === undefined ? {} : { consumer }), action, error: toPlainError(error) };
}

/** Reports the stale items as failed, followed by all other changes, because none of them was sent. */
function toStaleResult(
  plan: ConfigurationPlan,
  stale: ReadonlyMap<PlannedConfiguration, BackupError>,
): RestoreConfigurationResult {
  const withheld = new BackupError(
    'changedMeanwhile',
    'No configuration was sent, because a part of the plan is out of date.',
  );
  const others = plan.items.filter((item) => !stale.has(item));
  const failed = [
    ...[...stale].map(([item, error]) => toFailedChange(item, error)),
    ...others.filter(isSent).map((item) => toFailedChange(item, withheld)),
    ...others
      .filter(({ change }) => change.action === 'refused')
      .map((item) => toFailedChange(item, rejectionError(item))),
  ];
  return { ...toDryRunResult(plan), failed };
}

/** Returns each moved subject to its previous stream if the receiving stream has failed, even after a cancellation. */
async function returnSubjects(
  api: JetStreamApi,
  items: readonly PlannedConfiguration[],
  applied: ReadonlyMap<PlannedConfiguration, AppliedChange>,
  fail: (item: PlannedConfiguration, error: BackupError) => void,
): Promise<void> {
  const streams = items.filter(({ change }) => change.kind === 'stream');
  const unapplied = streams.filter((item) => !applied.has(item));
  if (unapplied.length === 0) return;
  const findReceivers = await indexReceivers(unapplied);
  await inParallel(
    streams.filter((item) => applied.has(item)),
    maxConcurrentApiRequests,
    async (item) => {
      const { stream } = item.change;
      for (const { stream: receiver, subjects } of findReceivers(item)) {
        const list = subjects.join(', ');
        try {
          const { config } = await api.streamInfo(stream);
          await api.updateStream({ ...config, subjects: [...effectiveSubjects(config), ...subjects] });
          const text = `Stream ${stream} was updated but keeps ${list}, because stream ${receiver} was not applied.`;
          fail(item, new BackupError('changedMeanwhile', text));
        } catch (error) {
          const text = `Messages on ${list} may no longer be stored, because stream ${receiver} was not applied and stream ${stream} could not take the subjects back. ${messageOf(error)}`;
          fail(item, new BackupError(toBackupError(error).code, text));
        }
      }
    },
  );
}

/**
 * Applies items concurrently, except that an item that needs subjects or capacity released by an earlier item waits for
 * it.
 */
async function applyInDependencyOrder(
  items: readonly PlannedConfiguration[],
  applyItem: (item: PlannedConfiguration) => Promise<void>,
): Promise<void> {
  const sent = items.map(toOutgoingConfiguration);
  const prerequisites = await findPrerequisites(sent);
  const completions: Promise<void>[] = [];
  let capacityReleased: Promise<unknown> = Promise.resolve();
  // An item waits only for earlier items, which have already been started.
  await inParallel(items, maxConcurrentApiRequests, (item, index) => {
    const reservationChange = sent[index] === undefined ? 0n : reservationDelta(sent[index]);
    const prerequisiteCompletions: Promise<unknown>[] = (prerequisites[index] ?? []).flatMap(
      (other) => completions[other] ?? [],
    );
    const completion = Promise.all(
      reservationChange > 0n ? [...prerequisiteCompletions, capacityReleased] : prerequisiteCompletions,
    ).then(() => applyItem(item));
    if (reservationChange < 0n) capacityReleased = Promise.all([capacityReleased, completion]);
    return (completions[index] = completion);
  });
}

async function applyConfigurationItem(
  api: JetStreamApi,
  item: PlannedConfiguration,
  isRecreation: boolean,
  isDeclared: (stream: string) => boolean,
): Promise<AppliedChange> {
  const { change, live, server } = item;
  const { kind, stream, consumer, action } = change;
  const warning = describeReplicaChange(item, isRecreation);
  const toApply = dropFieldsUnknownToCluster(kind, item.wanted, server);
  let returned: JsonObject;
  if (kind === 'stream') {
    const config = toApply as StreamConfig;
    const info =
      live === undefined
        ? await api.createStream(config)
        : await api.updateStream(await withNeededStarts(api, config, isDeclared));
    returned = info.config;
  } else {
    const config = toApply as ConsumerConfig;
    // A recreation has normally configured the consumer already. Before 2.14, a standalone server would reject the update
    // if the work queue has a follower.
    const recreated = isRecreation ? await api.findConsumer(stream, consumer ?? '') : undefined;
    const send = () => ((live ?? recreated) ? api.updateConsumer(stream, config) : api.createConsumer(stream, config));
    const info = recreated && responseDifferences(item, recreated.config).length === 0 ? recreated : await send();
    returned = info.config;
    // After a restart or a restore, the server's first reply contains the configuration that the consumer was loaded
    // with, although the update was stored.
    if (responseDifferences(item, returned).length > 0)
      returned = (await api.findConsumer(stream, info.name).catch(() => undefined))?.config ?? returned;
  }
  return {
    kind,
    stream,
    ...(consumer === undefined ? {} : { consumer }),
    action: action === 'create' ? 'create' : 'update',
    differences: responseDifferences(item, returned),
    ...(warning && { warning }),
  };
}

/**
 * Returns the fields in which the server's response differs from the request. Defaults that the server fills in, and
 * values that it is known to override, are not reported.
 */
function responseDifferences(
  { change, wanted: toApply, server }: PlannedConfiguration,
  returned: JsonObject,
): AppliedChange['differences'] {
  return compareWithServer(change.kind, returned, toApply, server).drift.map(({ field, from, to }) => ({
    field,
    sent: to,
    returned: from,
  }));
}

function rejectionError(item: PlannedConfiguration): BackupError {
  const { error, changes } = item.change;
  if (error !== undefined) return new BackupError(error.code, error.message, error);
  const rejected = changes.filter(({ verdict }) => verdict === 'refused');
  const reasons = rejected
    .map(({ field, reason }) => `${field}: ${reason ?? 'The server rejects this value.'}`)
    .join(' ');
  return new BackupError(
    'notSupported',
    `${formatItemLabel(item)} was not sent, because the server would reject it. ${reasons}`,
  );
}

/**
 * Collects the configurations to save for undo. A consumer is saved with its stream, because the stream's file
 * identifies the consumer's stream.
 */
function collectUndoConfigurations(items: PlannedConfiguration[]): {
  streams: StreamConfig[];
  consumers: Map<string, ConsumerConfig[]>;
} {
  const streams = new Map<string, StreamConfig>();
  const consumers = new Map<string, ConsumerConfig[]>();
  for (const { change, live, liveStream } of items) {
    if (liveStream !== undefined) streams.set(change.stream, liveStream);
    if (live === undefined) continue;
    if (change.kind === 'stream') streams.set(change.stream, live as StreamConfig);
    else consumers.set(change.stream, [...(consumers.get(change.stream) ?? []), live]);
  }
  // An undo must not restore the placeholder subject of an interrupted replace.
  return { streams: [...streams.values()].filter((config) => !hasPlaceholderSubject(config)), consumers };
}
