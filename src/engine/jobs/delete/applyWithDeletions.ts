import { readManifest } from '../../backupSet/manifest/manifestFile';
import { hasApplyMark, withoutApplyMark } from '../../config/fields/marks';
import { entityKey, entityNameOf } from '../../config/names/entityKey';
import { effectiveSubjects, filtersOverlap } from '../../config/names/subjects';
import { BackupError, fromPlainError, toPlainError } from '../../errors';
import type { JsonObject, StreamConfig } from '../../model';
import { assertWritable } from '../../nats/connection/readOnly';
import { createSafetyMergeStep, type NextStep } from '../../nextStep';
import type { AppliedDeletion, MessagesAtStake, RestoreConfigurationResult } from '../../results/configurationResults';
import { joinNames } from '../../util/text/format';
import { optionName } from '../../util/userTerms';
import { assertCanBackUpFirst, noSafetyBackupError } from '../configuration/backUpLosingStreams';
import { assertLiveConfigUnchanged } from '../configuration/plan/assertStillAsPlanned';
import { listNamesToConfirm } from '../configuration/plan/confirmations';
import { countMessagesOfDeletion, wholeStreamReason } from '../configuration/plan/messagesAtRisk';
import {
  isSent,
  listPendingDeletions,
  type ApplyRequest,
  type ConfigurationPlan,
  type DeletionItem,
} from '../configuration/plan/plan';
import { replicaFields } from '../configuration/plan/readPlanAccount';
import { createStaticCopyStep } from '../configuration/plan/recoverySteps';
import { describeName } from '../configuration/plan/requestedDeletions';
import type { OperationContext } from '../run/operationContext';
import { omitStreamFromIdentity, type KnownServer } from '../server/knownServer';
import { withApi } from '../server/withApi';
import { assertSettles } from '../steps/awaitSettled';
import { assertDeletionPermissions } from './assertDeletionPermissions';
import { removeFromStreams, type Removal } from './removeFromStreams';

/** Applies the creations and updates of a plan. It calls `beforeChanges` unless it stops before its first change. */
type ApplyChanges = (beforeChanges: () => Promise<KnownServer>) => Promise<RestoreConfigurationResult>;

/** The safety backup that serves all consumers of a stream, by stream. The other fields are from before it. */
type SharedBackups = Map<string, { savedIn: string; lastSeq: bigint; created: ReadonlyMap<string, string> }>;

/**
 * Applies a plan with its deletions. Those that a change depends on come first, and the others follow only if every change has
 * succeeded.
 *
 * @throws BackupError if nothing was changed: `confirmationRequired`, `permissionDenied`, the reason why a safety backup is impossible, or the failure
 * of a deletion that comes first.
 */
export async function applyWithDeletions(
  request: ApplyRequest,
  plan: ConfigurationPlan,
  applyChanges: ApplyChanges,
  ctx: OperationContext,
): Promise<RestoreConfigurationResult> {
  const pending = listPendingDeletions(plan);
  if (pending.length > 0) await assertMayStart(request, plan, ctx);
  const outcomes = new Map<DeletionItem, AppliedDeletion>();
  let { server } = plan;
  const backups: SharedBackups = new Map();
  const remove = async (item: DeletionItem) => {
    const outcome = await deleteItem(request, { ...plan, server }, item, backups, ctx);
    outcomes.set(item, outcome);
    if (outcome.consumer === undefined) server = omitStreamFromIdentity(server, outcome.stream);
    return outcome;
  };
  const result = await applyChanges(async () => {
    for (const item of pending.filter(({ deletion }) => deletion.isFirst)) {
      const { error } = await remove(item);
      if (error !== undefined && outcomes.size === 1) throw fromPlainError(error);
    }
    return server;
  });
  // The changes may have altered what those backups hold.
  backups.clear();
  server = omitStreamFromIdentity(server, ...(result.recreated ?? []).map(({ stream }) => stream));
  const hasSucceeded =
    result.failed.length === 0 &&
    result.applied.every(({ differences }) => differences.length === 0) &&
    [...outcomes.values()].every(({ error }) => error === undefined);
  if (hasSucceeded) for (const item of pending.filter((each) => !outcomes.has(each))) await remove(item);
  const reported = (plan.deletions ?? [])
    .filter(({ deletion }) => deletion.action !== 'absent')
    .map((item) => {
      const outcome = outcomes.get(item) ?? toWithheldDeletion(item);
      const { savedIn, deleted } = outcome;
      if (savedIn === undefined) return outcome;
      const steps =
        listRenameSteps(item, plan, result, savedIn) ??
        listRecoverySteps(item, isReplaced(item, plan, result), savedIn, deleted !== undefined);
      return { ...outcome, steps };
    });
  return reported.length === 0 ? result : { ...result, deleted: reported };
}

/** A deletion must not precede a successor that then fails for a missing confirmation or permission. */
async function assertMayStart(request: ApplyRequest, plan: ConfigurationPlan, ctx: OperationContext): Promise<void> {
  const { settings, confirmed, backUpFirst = true } = request;
  assertWritable(settings);
  const unconfirmed = listNamesToConfirm(plan).filter((name) => !confirmed.includes(name));
  if (unconfirmed.length > 0) {
    const text = `Nothing was changed, because the plan deletes streams or consumers. To confirm, specify ${joinNames(unconfirmed)} in the option ${optionName('confirm')}.`;
    throw new BackupError('confirmationRequired', text, { option: 'confirm' });
  }
  if (backUpFirst) await assertCanBackUpFirst(settings, plan, ctx);
  await assertDeletionPermissions(settings, plan, ctx);
}

/** Deletes a stream or consumer if its configuration is still the planned one. Never throws. */
async function deleteItem(
  { settings, safety, backUpFirst = true }: ApplyRequest,
  plan: ConfigurationPlan,
  item: DeletionItem,
  backups: SharedBackups,
  ctx: OperationContext,
): Promise<AppliedDeletion> {
  const name = entityNameOf(item.deletion);
  const { stream, consumer } = name;
  const { server } = plan;
  const followsReplicaChange = !item.deletion.isFirst && changesReplicas(plan, stream);
  const toComparable = (config: JsonObject = {}) =>
    followsReplicaChange ? { ...withoutApplyMark(config), num_replicas: 0 } : config;
  try {
    if (safety === undefined)
      throw new BackupError('internal', `Stream ${stream} has no folder for its safety backup.`);
    const found = await withApi({ settings, server }, ctx.signal, async (api) => {
      if (followsReplicaChange && api.clustered) await assertSettles(api, stream, { signal: ctx.signal });
      const info = await api.findStream(stream);
      const current = info && consumer !== undefined ? await api.findConsumer(stream, consumer) : info;
      if (info === undefined || current === undefined) return undefined;
      assertLiveConfigUnchanged({ change: name, live: toComparable(item.live) }, toComparable(current.config));
      const shared = consumer === undefined ? undefined : backups.get(stream);
      const { lastSeq } = info.state;
      // An interest stream drops the messages that only this consumer needs, including those that arrived after the backup.
      const hasAll = info.config.retention !== 'interest' || shared?.lastSeq === lastSeq;
      const savedIn = hasAll && shared?.created.get(consumer ?? '') === current.created ? shared.savedIn : undefined;
      const consumers = backUpFirst && consumer !== undefined && !savedIn ? await api.listConsumers(stream) : [];
      return { counted: await countMessagesOfDeletion(api, info, item, ctx.signal), savedIn, lastSeq, consumers };
    });
    // Another client has deleted it since the plan was created.
    if (found === undefined) return { ...name, warnings: [] };
    const removal: Removal = consumer === undefined ? { kind: 'stream' } : { kind: 'consumer', consumer };
    const request = {
      ...safety,
      settings,
      server,
      streams: [stream],
      removal,
      backUpFirst: backUpFirst && !found.savedIn,
    };
    const {
      outcome,
      savedIn = found.savedIn,
      warnings = [],
      error,
    } = (await removeFromStreams(request, ctx)).streams[0]!;
    if (error !== undefined) {
      const hasBackupFailed = backUpFirst && outcome === 'failed' && savedIn === undefined;
      return {
        ...name,
        warnings,
        error: hasBackupFailed ? toPlainError(noSafetyBackupError(fromPlainError(error))) : error,
      };
    }
    if (savedIn !== undefined && found.consumers.length > 0)
      backups.set(stream, {
        savedIn,
        lastSeq: found.lastSeq,
        created: new Map(found.consumers.map((each) => [each.name, each.created])),
      });
    const deleted = consumer === undefined && savedIn ? await countSaved(savedIn, found.counted) : found.counted;
    return { ...name, ...(deleted && { deleted }), ...(savedIn && { savedIn }), warnings };
  } catch (thrown) {
    const error = toPlainError(thrown);
    return {
      ...name,
      warnings: [],
      error: { ...error, message: `Did not delete ${describeName(name)}. ${error.message}` },
    };
  }
}

/** Returns whether a plan makes a change for which its steps or the server can rewrite the replicas of a stream's consumers. */
function changesReplicas({ items }: ConfigurationPlan, stream: string): boolean {
  const own = items.find((item) => isSent(item) && item.change.kind === 'stream' && item.change.stream === stream);
  const fields = own?.change.changes.map(({ field }) => field) ?? [];
  return hasApplyMark(own?.live ?? {}) || replicaFields.some((field) => fields.includes(field));
}

/** Returns whether a successor has taken the place of an early deletion. After a failure, that takes an applied item in its place. */
function isReplaced(
  { deletion: { stream, consumer, isFirst }, liveStream }: DeletionItem,
  { items }: ConfigurationPlan,
  { applied, failed }: RestoreConfigurationResult,
): boolean {
  if (!isFirst || failed.length === 0) return isFirst === true;
  if (consumer !== undefined) return applied.some((each) => each.kind === 'consumer' && each.stream === stream);
  const appliedKeys = new Set(applied.map(entityKey));
  return items.some(
    ({ change, wanted }) =>
      change.kind === 'stream' &&
      appliedKeys.has(change.stream) &&
      filtersOverlap(effectiveSubjects(wanted as StreamConfig), effectiveSubjects(liveStream!)),
  );
}

/** Returns the messages of a deleted stream. Its safety backup also has those that arrived after they were counted. */
async function countSaved(backup: string, counted: MessagesAtStake | undefined): Promise<MessagesAtStake | undefined> {
  const messages = (await readManifest(backup).catch(() => undefined))?.streams[0]?.messages;
  return messages ? { messages, exact: true, reason: wholeStreamReason } : counted;
}

/** Returns the steps that move a deleted stream's messages and positions to the new stream that has taken its subjects. */
function listRenameSteps(
  { deletion: { stream }, successor }: DeletionItem,
  { sources: [source] }: ConfigurationPlan,
  { applied }: RestoreConfigurationResult,
  savedIn: string,
): NextStep[] | undefined {
  if (successor === undefined || source === undefined || !applied.some((each) => entityKey(each) === successor))
    return undefined;
  return [
    {
      kind: 'restore',
      source: savedIn,
      streams: [stream],
      renameTo: successor,
      existing: 'replace-empty',
      keepsOutputs: true,
      goal: `move the messages and consumer positions of ${stream} to ${successor}, before your application uses it`,
    },
    {
      kind: 'applyPlan',
      source: source.path,
      confirm: [],
      goal: `give ${successor} the settings of its files after that`,
    },
  ];
}

/** Returns the steps that bring back a deleted stream or consumer. A successor that has taken its place would prevent them. */
function listRecoverySteps(
  { deletion: { stream, consumer }, liveStream }: DeletionItem,
  hasSuccessor: boolean,
  source: string,
  hasLostMessages: boolean,
): NextStep[] {
  if (consumer === undefined && hasSuccessor) return hasLostMessages ? [createStaticCopyStep(liveStream!, source)] : [];
  if (consumer === undefined)
    return [{ kind: 'restore', source, streams: [stream], goal: `bring back stream ${stream}` }];
  if (hasSuccessor) return [];
  const goal = `bring back the messages of ${stream} after you have restored consumer ${consumer}`;
  return [
    { kind: 'restoreConsumer', stream, consumer, source, needsStartSequence: true },
    ...(hasLostMessages ? [{ ...createSafetyMergeStep(stream, source), goal }] : []),
  ];
}

function toWithheldDeletion({ deletion }: DeletionItem): AppliedDeletion {
  const advice = deletion.action === 'refused' ? deletion.warnings : [];
  const text = [`Did not delete ${describeName(deletion)}, because another change was not applied.`, ...advice].join(
    ' ',
  );
  return {
    ...entityNameOf(deletion),
    warnings: [],
    isWithheld: true,
    error: toPlainError(new BackupError('notSupported', text)),
  };
}
