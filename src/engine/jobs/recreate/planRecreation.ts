import { textOfWarning } from '../run/planNotes';
import { isUsersDurableConsumer } from '../../config/names/serverOwned';
import { withoutServerMetadata } from '../../config/text/canonicalJson';
import { BackupError } from '../../errors';
import type { ConnectionSettings, ConsumerConfig, ConsumerSnapshot } from '../../model';
import { readOriginLink } from '../../nats/api/mirrorState';
import { countOf } from '../../util/text/format';
import type { Recreation } from '../configuration/plan/recreations';
import { withPlanningBackup } from '../restore/plan/merge/withPlanningBackup';
import { planRestore } from '../restore/plan/planRestore';
import {
  discardRestorePlan,
  listDurableConsumers,
  type PlannedStream,
  type PlannedUpload,
  type RestorePlan,
} from '../restore/plan/restorePlan';
import { DeclinedReplacementError } from '../restore/replace/replaceStream';
import type { OperationContext } from '../run/operationContext';
import { canStopIntake } from '../safety/intakeWarnings';
import { withApi, type ServerTarget } from '../server/withApi';
import { findFollowerObstacle, findRecreationObstacle } from './recreationObstacles';

const pauseWarning =
  'The stream is paused, backed up and recreated. During that time, publishers get errors, and messages that are published without JetStream are dropped. ' +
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
    const obstacle = await withApi({ settings }, ctx.signal, (api) => findFollowerObstacle(api, planned, upload));
    if (obstacle !== undefined) throw refusalOf(recreation, obstacle);
    return [
      pauseWarning,
      ...describeRedeliveries(listDurableConsumers(upload)),
      ...planned.warnings.map(textOfWarning),
    ];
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
    consumers: await api.listConsumers(live.name),
  }));
  const cleared = Object.fromEntries(Object.keys(live).map((field) => [field, null]));
  const request = {
    settings,
    source,
    consumers: addUnchanged(recreation.consumers, consumers),
    streams: [live.name],
    overrides: { config: { ...cleared, ...config } },
    nextSequence: 'backup' as const,
    confirmedDeletions: [],
    parallel: 1,
  };
  const plan = await planRestore({ ...request, existing: 'replace', hasCurrentSource: true, isRecreation: true }, ctx);
  const planned = plan.streams[0]!;
  const { upload, error, action } = planned;
  const obstacle = error?.message ?? (upload && findRecreationObstacle(recreation, upload, consumers, rules));
  if (obstacle === undefined && upload !== undefined && action === 'replace') return { plan, planned, upload };
  await discardRestorePlan(plan);
  // A declined replacement discards its safety backup, which may now be the only copy.
  if (obstacle === undefined || action === 'restore')
    throw new BackupError('streamNotFound', `Stream ${live.name} was deleted after it was read.`);
  throw refusalOf(recreation, obstacle);
}

/** @throws DeclinedReplacementError if a follower has yet to copy messages that the recreated queue would not keep for it. */
export async function assertFollowersCurrent(
  target: ServerTarget,
  recreation: Recreation,
  { name, awaitedFollowers = [] }: PlannedStream,
  { signal }: OperationContext,
): Promise<void> {
  for (const follower of awaitedFollowers) {
    const { isLagging } = await withApi(target, signal, (api) => readOriginLink(api, follower, name));
    if (isLagging)
      throw refusalOf(
        recreation,
        `${follower} would miss the messages that it has not copied yet. Let it catch up, then try again.`,
      );
  }
}

/** Adds the other durable consumers. Their storage determines the archive's format, and a work queue must not omit them. */
function addUnchanged(changed: readonly ConsumerConfig[], live: readonly ConsumerSnapshot[]): ConsumerConfig[] {
  const names = new Set(changed.map((each) => each.durable_name));
  const others = live.filter(({ name, config }) => isUsersDurableConsumer(config) && !names.has(name));
  return [...changed, ...others.map(({ config }) => withoutServerMetadata(config))];
}

/** A cluster can also deliver the acknowledged messages above an ack floor again. */
function describeRedeliveries(consumers: readonly ConsumerSnapshot[]): string[] {
  const count = consumers.reduce(
    (sum, { position: { delivered, ackFloor, ackPending } }) =>
      sum + (ackPending > 0 ? Math.max(ackPending, Number(delivered.consumer - ackFloor.consumer)) : 0),
    0,
  );
  if (consumers.length === 0) return [];
  return [
    count === 0
      ? 'Messages that are acknowledged after the safety backup are delivered again.'
      : `Up to ${countOf(count, 'message')} in progress and any that are acknowledged after the safety backup are delivered again.`,
  ];
}

function refusalOf({ live }: Recreation, cause: string): BackupError {
  return new DeclinedReplacementError('notSupported', `Stream ${live.name} cannot be recreated. ${cause}`);
}
