import {
  applyConfiguration,
  describeKnownServer,
  describePlannedChanges,
  expandStreamSelection,
  forwardRunEvents,
  identifySource,
  planConfiguration,
  assessApply,
  undoFolderOf,
  type ConfigurationPlan,
} from '../../engine';
import { countOf } from '../../engine/helpers';
import { approvePlan } from '../approvePlan';
import { workerFile } from '../installation';
import { assertUsableSafetyLocation, findDefaultConfigurationSource, findSafetyLocation } from '../locations';
import { createEventLogger, type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { readOverrides } from '../readOverrides';
import { resolveBackupName, resolveWritableSettings, unnamedServer } from '../resolveConnection';

export async function runApply(invocation: Invocation, signal: AbortSignal): Promise<Outcome> {
  const { flags } = invocation;
  const overrides = await readOverrides(invocation);
  const settings = await resolveWritableSettings(invocation, signal, invocation.source && unnamedServer);
  const source = invocation.source ?? findDefaultConfigurationSource(invocation, await resolveBackupName(invocation));
  const streams = await expandStreamSelection(invocation, { source }, signal);
  const updateStreams = flags['update-streams'] === true;
  const log = createEventLogger(invocation);
  const request = { settings, source, ...(streams && { streams }), overrides, updateStreams, workerFile };
  const plan = await forwardRunEvents(planConfiguration(request, signal), log);

  const changes = plan.items.map(({ change }) => change);
  const toApply = changes.filter(({ action }) => action === 'create' || action === 'update');
  const lines = [`Plan for ${plan.context} (${describeKnownServer(plan.server)}):`, ...describePlannedChanges(changes)];
  const problemLines = plan.problems.map(({ message }) => `  cannot read: ${message}`);
  if (flags['dry-run']) return reportDryRun(plan, [...lines, ...problemLines], toApply.length);
  const location = findSafetyLocation(invocation, await identifySource(source));
  if (toApply.some(({ action }) => action === 'update')) {
    await assertUsableSafetyLocation(invocation, { location, context: settings.context }, true);
  }
  const destroyed = [...new Set(toApply.flatMap(({ stream, deletes }) => (deletes === undefined ? [] : stream)))];
  if (toApply.length > 0) {
    const question = `Apply ${countOf(toApply.length, 'change')} to ${plan.context}?`;
    await approvePlan(invocation, { lines: [...lines, ...problemLines], question, destroyed }, signal);
  }
  const confirmed = [...destroyed, ...(flags.confirm ?? [])];
  const run = applyConfiguration(
    { settings, confirmed, undoFolder: undoFolderOf(location, settings.context) },
    plan,
    signal,
  );
  const result = await forwardRunEvents(run, log);
  const report = assessApply(result);
  // Without changes, no plan was printed that shows what differs.
  const differences =
    toApply.length > 0 ? [] : describePlannedChanges(changes.filter(({ action }) => action === 'differs'));
  return { ...report, details: [...differences, ...report.details], result };
}

function reportDryRun({ items, problems }: ConfigurationPlan, details: string[], changeCount: number): Outcome {
  const plan = items.map(({ change }) => change);
  const isComplete = problems.length === 0 && plan.every(({ action }) => action !== 'refused');
  const summary = `Dry run: ${countOf(changeCount, 'change')} would be applied. Nothing was changed.`;
  return {
    status: isComplete ? 'ok' : 'incomplete',
    details,
    summary,
    result: { plan, problems, applied: [], failed: [] },
  };
}
