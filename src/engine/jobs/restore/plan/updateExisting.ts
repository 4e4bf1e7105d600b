import type { SourceStream } from '../../../backupSet/read/source';
import { BackupError, toPlainError } from '../../../errors';
import { toStreamState } from '../../../nats/api/replies';
import { stepsFieldOf } from '../../../nextStep';
import type { RestoreConfigurationResult } from '../../../results/configurationResults';
import type { StreamRestoreResult } from '../../../results/runResults';
import { rejectionError } from '../../configuration/apply';
import { describeUndo } from '../../configuration/describeUndo';
import type { ConfigurationPlan } from '../../configuration/plan/plan';
import { planConfiguration } from '../../configuration/plan/planSource';
import type { OperationContext } from '../../run/operationContext';
import { statisticsOfState, emptyStatistics } from '../../sets/verify/archiveStatistics';
import { rejectPlannedStream, type PlannedStream, type RestoreRequest } from './restorePlan';

/**
 * Plans configuration-only restores of existing streams. The result is the same as a configuration restore plan with
 * `updateStreams` enabled.
 */
export async function planUpdates(
  request: RestoreRequest,
  streams: readonly SourceStream[],
  ctx: OperationContext,
): Promise<{ configuration: ConfigurationPlan; planned: PlannedStream[] }> {
  const { settings, source, overrides, safetyFolder, askServer = true } = request;
  const names = streams.map(({ name }) => name);
  const planRequest = { settings, source, streams: names, overrides, safetyFolder, askServer, updateStreams: true };
  const configuration = await planConfiguration(planRequest, ctx);
  const planned = streams.map((stream) => buildPlannedUpdate(stream, configuration));
  const rejected = new Set(planned.flatMap(({ name, action }) => (action === 'refused' ? name : [])));
  const items = configuration.items.filter(({ change }) => !rejected.has(change.stream));
  return { configuration: { ...configuration, items }, planned };
}

function buildPlannedUpdate({ name, state }: SourceStream, { items }: ConfigurationPlan): PlannedStream {
  const streamChanges = items.map(({ change }) => change).filter(({ stream }) => stream === name);
  const rejected = items.filter(({ change }) => change.stream === name && change.action === 'refused');
  const changed = streamChanges.filter(({ action }) => action === 'create' || action === 'update');
  const warnings = streamChanges.flatMap(({ consumer, deletes, warnings: consequences, procedure }) => [
    ...(deletes === undefined ? [] : [`deletes messages: ${deletes.reason}`]),
    ...consequences.map((text) => (consumer === undefined ? text : `Consumer ${consumer}: ${text}`)),
    ...(procedure ? [`It is updated in steps. ${procedure.join(' ')}`] : []),
  ]);
  const isUnchanged = changed.length === 0 && rejected.length === 0;
  const planned: PlannedStream = {
    name,
    action: isUnchanged ? 'skip' : 'update',
    exists: true,
    trimmed: false,
    expected: state === undefined ? emptyStatistics : statisticsOfState(toStreamState(state)),
    warnings: isUnchanged ? ['its configuration already matches the backup'] : warnings,
  };
  const errors = rejected.map(rejectionError);
  const [first] = errors;
  if (first === undefined || changed.length > 0) return planned;
  const text = [...new Set(errors.map(({ message }) => message))].join(' ');
  const details = { ...toPlainError(first), ...stepsFieldOf([...streamChanges, ...errors]) };
  return rejectPlannedStream(planned, new BackupError(first.code, text, details));
}

/** Returns the restore result of a stream whose configuration was to be updated. */
export function buildUpdateResult(
  planned: PlannedStream,
  applyResult: RestoreConfigurationResult,
): StreamRestoreResult {
  const { name, expected } = planned;
  const applied = applyResult.applied.filter(({ stream }) => stream === name);
  const failed = applyResult.failed.filter(({ stream }) => stream === name);
  const [first] = failed;
  const differences = applied.flatMap((change) =>
    change.differences.map(({ field, sent, returned }) => ({
      kind: 'configuration' as const,
      what: change.consumer === undefined ? field : `consumer ${change.consumer}: ${field}`,
      expected: JSON.stringify(sent),
      actual: JSON.stringify(returned),
    })),
  );
  const isPartlyApplied = failed.some((each) => each.isPartlyApplied);
  const cancelled = first?.error.code === 'cancelled' && applied.length === 0 && !isPartlyApplied;
  const losses = applied.some(({ deleted }) => deleted) ? describeUndo({ ...applyResult, applied, failed }) : [];
  return {
    name,
    restoredAs: name,
    outcome: first === undefined ? 'updated' : cancelled ? 'cancelled' : 'failed',
    expected,
    ...(applied.length === 0
      ? {
          compared: 'notCompared' as const,
          notComparedBecause: isPartlyApplied ? 'Its update did not end.' : 'Nothing was changed.',
        }
      : { compared: differences.length === 0 ? ('equal' as const) : ('differs' as const) }),
    differences,
    explained: [],
    leftBehind: 'nothing',
    ...(losses.length > 0 && { advice: losses.map(({ text, steps }) => ({ text, ...(steps && { steps }) })) }),
    ...(first === undefined ? {} : { error: first.error }),
  };
}
