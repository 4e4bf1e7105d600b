import { startsAfterPosition } from '../../config/fields/consumerSettings';
import { diffConfigurations } from '../../config/fields/differences';
import { isUsersDurableConsumer } from '../../config/names/serverOwned';
import { withoutServerMetadata } from '../../config/text/canonicalJson';
import { BackupError } from '../../errors';
import type { ConnectionSettings, ConsumerConfig, ConsumerSnapshot, StreamConfig } from '../../model';
import type { ServerRules } from '../../nats/api/serverRules';
import { countOf } from '../../util/text/format';
import type { Recreation } from '../configuration/plan/recreations';
import { describeConsumerStarts } from '../restore/plan/effects/consumerRecreation';
import { withPlanningBackup } from '../restore/plan/merge/withPlanningBackup';
import { listDurableConsumers } from '../restore/plan/planClosedSwap';
import { planRestore } from '../restore/plan/planRestore';
import {
  discardRestorePlan,
  type PlannedStream,
  type PlannedUpload,
  type RestorePlan,
} from '../restore/plan/restorePlan';
import { DeclinedReplacementError } from '../restore/replace/replaceStream';
import type { OperationContext } from '../run/operationContext';
import { canStopIntake } from '../safety/intakeWarnings';
import { withApi } from '../server/withApi';

const pauseWarning =
  'The stream is paused, backed up and recreated. Meanwhile, publishers get errors, and messages that are published without JetStream are dropped. ' +
  'Afterward, restart its clients.';

/**
 * Tries a recreation on a temporary backup, and returns its warnings. Changes nothing on the server.
 *
 * @throws BackupError if the stream cannot be recreated.
 */
export async function checkRecreation(
  settings: ConnectionSettings,
  recreation: Recreation,
  ctx: OperationContext,
): Promise<string[]> {
  const { live } = recreation;
  if (!(await withApi({ settings }, ctx.signal, (api) => canStopIntake(api, live))))
    throw refusalOf(
      recreation,
      "Its publishers cannot be paused, because the server or the user's permissions forbid the update.",
    );
  const refuse = (cause: string) => refusalOf(recreation, `It cannot be backed up. ${cause}`);
  return await withPlanningBackup({ settings, stream: live.name, refuse }, ctx, async (source) => {
    const { plan, planned, upload } = await planRecreation(settings, recreation, source, ctx);
    await discardRestorePlan(plan);
    return [pauseWarning, ...describeRedeliveries(listDurableConsumers(upload)), ...planned.warnings];
  });
}

/**
 * Plans the replace of a stream with its backup in `source`, under the new configurations. The caller must run or discard the plan.
 *
 * @throws DeclinedReplacementError if the result cannot exist, or would not keep a consumer's position.
 */
export async function planRecreation(
  settings: ConnectionSettings,
  recreation: Recreation,
  source: string,
  ctx: OperationContext,
): Promise<{ plan: RestorePlan; planned: PlannedStream; upload: PlannedUpload }> {
  const { live, config } = recreation;
  const { rules, consumers } = await withApi({ settings }, ctx.signal, async (api) => ({
    rules: api.rules,
    consumers: addUnchanged(recreation.consumers, await api.listConsumers(live.name)),
  }));
  const cleared = Object.fromEntries(Object.keys(live).map((field) => [field, null]));
  const request = {
    settings,
    source,
    consumers,
    streams: [live.name],
    overrides: { config: { ...cleared, ...config } },
    confirmedDeletions: [],
    parallel: 1,
  };
  const plan = await planRestore({ ...request, existing: 'replace', isRollback: true, isRecreation: true }, ctx);
  const planned = plan.streams[0]!;
  const { upload, error, action } = planned;
  const obstacle =
    error?.message ?? (upload && (findConcurrentUpdate(live, upload) ?? findConsumerObstacle(upload, rules)));
  if (obstacle === undefined && upload !== undefined && action === 'replace') return { plan, planned, upload };
  await discardRestorePlan(plan);
  // A declined replacement discards its safety backup, which may now be the only copy.
  if (obstacle === undefined || action === 'restore')
    throw new BackupError('streamNotFound', `Stream ${live.name} was deleted after it was read.`);
  throw refusalOf(recreation, obstacle);
}

function findConcurrentUpdate(live: StreamConfig, { source }: PlannedUpload): string | undefined {
  const [change] = diffConfigurations(withoutServerMetadata(live), withoutServerMetadata(source.config));
  return change && `Its ${change.field} has changed since the plan was created. Create the plan again.`;
}

/** Adds the other durable consumers. Their storage determines the archive's format, and a work queue must not omit them. */
function addUnchanged(changed: readonly ConsumerConfig[], live: readonly ConsumerSnapshot[]): ConsumerConfig[] {
  const names = new Set(changed.map((each) => each.durable_name));
  const others = live.filter(({ name, config }) => isUsersDurableConsumer(config) && !names.has(name));
  return [...changed, ...others.map(({ config }) => withoutServerMetadata(config))];
}

/** Returns sentences about a consumer that would not get its new configuration at its present position. */
function findConsumerObstacle(upload: PlannedUpload, rules: ServerRules): string | undefined {
  const { summary, rewritten } = upload;
  const kept = new Map(summary.consumers.map((each) => [each.name, each]));
  const inMemory = new Set(
    rewritten?.changes.consumers?.flatMap((each) => (each.mem_storage ? each.durable_name : [])),
  );
  for (const saved of rewritten?.original.consumers ?? []) {
    const { name, position } = saved;
    const consumer = kept.get(name);
    if (consumer === undefined) return `Consumer ${name} overlaps another one, which a work queue does not allow.`;
    if ((consumer.config['ack_policy'] ?? 'none') === 'none' && position.ackPending > 0)
      return `Consumer ${name} has ${countOf(position.ackPending, 'unacknowledged message')}, which ack_policy "none" would drop. Let its clients finish, and stop them.`;
    if (startsAfterPosition(consumer) && !startsAfterPosition(saved))
      return `Consumer ${name} has reached only sequence ${position.delivered.stream}, so its opt_start_seq would skip messages.`;
    if (summary.format === 'v1' && inMemory.has(name))
      return `Consumer ${name} cannot keep its position in memory storage before nats-server 2.15.`;
  }
  return describeConsumerStarts(upload, rules)[0];
}

/** A cluster can also deliver the acknowledged messages above an ack floor again. */
function describeRedeliveries(consumers: readonly ConsumerSnapshot[]): string[] {
  const count = consumers.reduce(
    (sum, { position: { delivered, ackFloor, ackPending } }) =>
      sum + (ackPending > 0 ? Math.max(ackPending, Number(delivered.consumer - ackFloor.consumer)) : 0),
    0,
  );
  const late = 'that are acknowledged after the safety backup are delivered again.';
  if (consumers.length === 0) return [];
  return [count === 0 ? `Only messages ${late}` : `Up to ${countOf(count, 'message')} in progress and any ${late}`];
}

function refusalOf({ live }: Recreation, cause: string): BackupError {
  return new DeclinedReplacementError('notSupported', `Stream ${live.name} cannot be recreated. ${cause}`);
}
