import { readManifest } from '../../backupSet/manifest/manifestFile';
import { entityNameOf } from '../../config/names/entityKey';
import { BackupError, fromPlainError, toPlainError } from '../../errors';
import type { StreamConfig } from '../../model';
import { assertWritable } from '../../nats/connection/readOnly';
import { createSafetyMergeStep, type NextStep } from '../../nextStep';
import type { AppliedDeletion, MessagesAtStake, RestoreConfigurationResult } from '../../results/configurationResults';
import { joinNames } from '../../util/text/format';
import { optionName } from '../../util/userTerms';
import { assertCanBackUpFirst, noSafetyBackupError } from '../configuration/backUpLosingStreams';
import { createStaticCopyStep } from '../configuration/describeUndo';
import { assertLiveConfigUnchanged } from '../configuration/plan/assertStillAsPlanned';
import { listNamesToConfirm } from '../configuration/plan/confirmations';
import { countMessagesOfDeletion, wholeStreamReason } from '../configuration/plan/messagesAtRisk';
import {
  listPendingDeletions,
  type ApplyRequest,
  type ConfigurationPlan,
  type DeletionItem,
} from '../configuration/plan/plan';
import { describeName } from '../configuration/plan/requestedDeletions';
import type { OperationContext } from '../run/operationContext';
import { omitStreamFromIdentity, type KnownServer } from '../server/knownServer';
import { withApi } from '../server/withApi';
import { removeFromStreams, type Removal } from './removeFromStreams';

/** Applies the creations and updates of a plan. It calls `beforeChanges` unless it stops before its first change. */
type ApplyChanges = (beforeChanges: () => Promise<KnownServer>) => Promise<RestoreConfigurationResult>;

/**
 * Applies a plan with its deletions. Those that a change depends on come first, and the others follow only if every change has
 * succeeded.
 *
 * @throws BackupError if nothing was changed: `confirmationRequired`, the reason why a safety backup is impossible, or the failure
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
  const remove = async (item: DeletionItem) => {
    const outcome = await deleteItem(request, server, item, ctx);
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
  server = omitStreamFromIdentity(server, ...(result.recreated ?? []).map(({ stream }) => stream));
  const hasSucceeded =
    result.failed.length === 0 &&
    result.applied.every(({ differences }) => differences.length === 0) &&
    [...outcomes.values()].every(({ error }) => error === undefined);
  if (hasSucceeded) for (const item of pending.filter((each) => !outcomes.has(each))) await remove(item);
  const deleted = (plan.deletions ?? [])
    .filter(({ deletion }) => deletion.action !== 'absent')
    .map((item) => outcomes.get(item) ?? toWithheldDeletion(item));
  return deleted.length === 0 ? result : { ...result, deleted };
}

/** A deletion must not precede a successor that then fails for a missing confirmation. */
async function assertMayStart(request: ApplyRequest, plan: ConfigurationPlan, ctx: OperationContext): Promise<void> {
  const { settings, confirmed, backUpFirst = true } = request;
  assertWritable(settings);
  const unconfirmed = listNamesToConfirm(plan).filter((name) => !confirmed.includes(name));
  if (unconfirmed.length > 0) {
    const text = `Nothing was changed, because the plan deletes streams or consumers. To confirm, specify ${joinNames(unconfirmed)} in the option ${optionName('confirm')}.`;
    throw new BackupError('confirmationRequired', text, { option: 'confirm' });
  }
  if (backUpFirst) await assertCanBackUpFirst(settings, plan, ctx);
}

/** Deletes a stream or consumer if its configuration is still the planned one. Never throws. */
async function deleteItem(
  { settings, safety, backUpFirst = true }: ApplyRequest,
  server: KnownServer,
  item: DeletionItem,
  ctx: OperationContext,
): Promise<AppliedDeletion> {
  const name = entityNameOf(item.deletion);
  const { stream, consumer } = name;
  try {
    if (safety === undefined)
      throw new BackupError('internal', `Stream ${stream} has no folder for its safety backup.`);
    const found = await withApi({ settings, server }, ctx.signal, async (api) => {
      const info = await api.findStream(stream);
      const current = info && consumer !== undefined ? await api.findConsumer(stream, consumer) : info;
      if (info === undefined || current === undefined) return undefined;
      assertLiveConfigUnchanged({ change: name, live: item.live }, current.config);
      return { config: info.config, counted: await countMessagesOfDeletion(api, info, item, ctx.signal) };
    });
    // Another client has deleted it since the plan was created.
    if (found === undefined) return { ...name, warnings: [] };
    const removal: Removal = consumer === undefined ? { kind: 'stream' } : { kind: 'consumer', consumer };
    const request = { ...safety, settings, server, streams: [stream], removal, backUpFirst };
    const { outcome, savedIn, warnings = [], error } = (await removeFromStreams(request, ctx)).streams[0]!;
    if (error !== undefined) {
      const hasBackupFailed = backUpFirst && outcome === 'failed' && savedIn === undefined;
      return {
        ...name,
        warnings,
        error: hasBackupFailed ? toPlainError(noSafetyBackupError(fromPlainError(error))) : error,
      };
    }
    const deleted = consumer === undefined && savedIn ? await countSaved(savedIn, found.counted) : found.counted;
    const steps = savedIn && listRecoverySteps(item, found.config, savedIn, deleted !== undefined);
    return { ...name, ...(deleted && { deleted }), ...(savedIn && steps && { savedIn, steps }), warnings };
  } catch (thrown) {
    const error = toPlainError(thrown);
    return {
      ...name,
      warnings: [],
      error: { ...error, message: `Did not delete ${describeName(name)}. ${error.message}` },
    };
  }
}

/** Returns the messages of a deleted stream. Its safety backup also has those that arrived after they were counted. */
async function countSaved(backup: string, counted: MessagesAtStake | undefined): Promise<MessagesAtStake | undefined> {
  const messages = (await readManifest(backup).catch(() => undefined))?.streams[0]?.messages;
  return messages ? { messages, exact: true, reason: wholeStreamReason } : counted;
}

/** Returns the steps that bring back a deleted stream or consumer. A successor that has taken its place would prevent them. */
function listRecoverySteps(
  { deletion: { stream, consumer, isFirst } }: DeletionItem,
  config: StreamConfig,
  source: string,
  hasLostMessages: boolean,
): NextStep[] {
  if (consumer === undefined && isFirst) return hasLostMessages ? [createStaticCopyStep(config, source)] : [];
  if (consumer === undefined)
    return [{ kind: 'restore', source, streams: [stream], goal: `bring back stream ${stream}` }];
  if (isFirst) return [];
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
