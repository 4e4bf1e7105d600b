import { findIntendedField } from '../../config/fields/findIntendedField';
import { isUndoable } from '../../config/fields/marks';
import { BackupError, toPlainError } from '../../errors';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { assertWritable } from '../../nats/connection/readOnly';
import type {
  AppliedChange,
  FailedChange,
  RecreatedStream,
  RestoreConfigurationResult,
} from '../../results/configurationResults';
import { reportProgress, type OperationContext } from '../run/operationContext';
import { StreamCountMeter } from '../run/runMeter';
import { assertSameServer } from '../server/knownServer';
import { ServerWatch } from '../server/serverWatch';
import { applyRecreations, type RunRecreation } from './applyRecreations';
import { formatRejectedPlace, toDryRunResult } from './assessConfiguration';
import { buildUndoFields } from './describeUndo';
import { LossGuard } from './lossGuard';
import { findStaleItems, formatItemLabel } from './plan/assertStillAsPlanned';
import { isSent, type ApplyRequest, type ConfigurationPlan, type PlannedConfiguration } from './plan/plan';
import { applyItems } from './send/applyItems';
import { returnSubjects } from './send/returnSubjects';
import { UndoFolder } from './undoFolder';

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
  const fail = (item: PlannedConfiguration, error: BackupError, isPartlyApplied = false) => {
    failed.push({ ...toFailedChange(item, error), ...(isPartlyApplied && { isPartlyApplied }) });
    ctx.emit({ kind: 'message', level: 'error', text: error.message });
  };
  for (const item of plan.items) {
    if (item.change.action === 'refused') fail(item, rejectionError(item), isLeftUnfinished(item));
  }
  const unfinished = plan.items.filter(isLeftUnfinished);
  let undo: UndoFolder | undefined;
  // A plan that sends nothing must also work without a writable folder.
  if (toApply.length === 0) undo = await UndoFolder.create(request.undoFolder, plan, unfinished).catch(() => undefined);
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
      undo = await UndoFolder.create(request.undoFolder, plan, [...updates, ...unfinished], guard.listExpectedLosses());
      const server = (await beforeChanges?.()) ?? plan.server;
      const { results, outcomes } = await applyRecreations(api, request, { ...plan, server }, recreate);
      recreated.push(...results);
      const meter = new StreamCountMeter('apply', toApply.length, (progress) => reportProgress(ctx, progress));
      await applyItems(toApply, {
        api,
        ctx,
        guard,
        recreations: outcomes,
        succeed: (item, sent) => {
          applied.set(item, { ...sent, ...buildUndoFields(item, sent, recreated) });
          meter.recordStreamDone();
        },
        fail: (...failure) => {
          fail(...failure);
          meter.recordStreamDone();
        },
      });
      await returnSubjects(api, toApply, applied, fail);
    } finally {
      await watch.close();
    }
  }
  const appliedInOrder = toApply.flatMap((item) => applied.get(item) ?? []);
  await undo?.complete(appliedInOrder, failed, recreated);
  return {
    ...toDryRunResult(plan),
    applied: appliedInOrder,
    failed,
    ...(recreated.length > 0 && { recreated }),
    ...(undo && { saved: undo.path }),
    ...(plan.undo && plan.undo.advice.length > 0 && failed.length === 0 && { afterUndo: plan.undo.advice }),
  };
}

/** Returns whether a plan cannot finish the steps of an earlier apply, which can still be undone. */
function isLeftUnfinished({ change: { kind, action }, live = {} }: PlannedConfiguration): boolean {
  return kind === 'stream' && action === 'refused' && isUndoable(live);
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

export function rejectionError(item: PlannedConfiguration): BackupError {
  const { error, changes } = item.change;
  const place = formatRejectedPlace(item.change);
  const reference = place === undefined ? '' : ` See ${place}`;
  const rejected = changes.filter(({ verdict }) => verdict === 'refused');
  const reasons = rejected
    .map(({ field, reason }) => ` ${field}: ${reason ?? 'The server rejects this value.'}`)
    .join('');
  const isMisspelled = rejected.length > 0 && rejected.every(({ field }) => findIntendedField(item.change.kind, field));
  if (error !== undefined)
    return new BackupError(error.code, error.message + (item.errorFields ? reasons : '') + reference, error);
  return new BackupError(
    'notSupported',
    `${formatItemLabel(item)} was not sent, because ${isMisspelled ? 'it has a misspelled field' : 'the server would reject it'}.${reasons}${reference}`,
  );
}
