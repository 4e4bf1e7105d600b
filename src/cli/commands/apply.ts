import { relative, sep } from 'node:path';
import {
  applyConfiguration,
  assessApply,
  collectSteps,
  configRoot,
  ContextStore,
  describeKnownServer,
  describePlannedChanges,
  expandStreamSelection,
  identifySource,
  planConfiguration,
  undoFolderOf,
  type ConfigurationPlan,
  type OperationContext,
} from '../../engine';
import { countOf, onlyNamedStreamOf } from '../../engine/helpers';
import { approvePlan } from '../approvePlan';
import { describeNextSteps } from '../formatNextStep';
import {
  assertUsableSafetyLocation,
  createKnownBackups,
  findDefaultConfigurationSource,
  findSafetyLocation,
} from '../locations';
import { type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { readOverrides } from '../readOverrides';
import { resolveBackupName, resolveWritableSettings, unnamedServer } from '../resolveConnection';

export async function runApply(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags } = invocation;
  const overrides = await readOverrides(invocation);
  const settings = await resolveWritableSettings(invocation, ctx.signal, invocation.source && unnamedServer);
  const source = invocation.source ?? findDefaultConfigurationSource(invocation, await resolveBackupName(invocation));
  const streams = await expandStreamSelection(invocation, { source, target: settings }, ctx);
  const updateStreams = flags['update-streams'] === true;
  const request = {
    settings,
    source,
    ...(streams && { streams }),
    defaultStream: onlyNamedStreamOf(invocation),
    overrides,
    updateStreams,
    backups: createKnownBackups(invocation),
  };
  const plan = await planConfiguration(request, ctx);

  const changes = plan.items.map(({ change }) => change);
  const toApply = changes.filter(({ action }) => action === 'create' || action === 'update');
  const lines = [
    `Plan for ${plan.context} (${describeKnownServer(plan.server)}):`,
    ...(await warnOfOtherContext(source, plan.context)),
    ...describePlannedChanges(changes),
  ];
  const problemLines = plan.problems.map(({ message }) => `  cannot read: ${message}`);
  if (flags['dry-run']) return reportDryRun(plan, [...lines, ...problemLines], toApply.length);
  const location = findSafetyLocation(invocation, await identifySource(source));
  if (toApply.some(({ action }) => action === 'update')) {
    await assertUsableSafetyLocation(invocation, { location, context: settings.context }, true);
  }
  const destroyed = [...new Set(toApply.flatMap(({ stream, deletes }) => (deletes === undefined ? [] : stream)))];
  if (toApply.length > 0) {
    const question = `Apply ${countOf(toApply.length, 'change')} to ${plan.context}?`;
    const alternatives = await describeNextSteps(invocation, collectSteps(changes), ctx.signal);
    await approvePlan(
      invocation,
      { lines: [...lines, ...problemLines, ...alternatives], question, destroyed },
      ctx.signal,
    );
  }
  const confirmed = [...destroyed, ...(flags.confirm ?? [])];
  const result = await applyConfiguration(
    { settings, confirmed, undoFolder: undoFolderOf(location, settings.context) },
    plan,
    ctx,
  );
  const report = assessApply(result);
  // Without changes, no plan was printed that shows what differs.
  const differences =
    toApply.length > 0 ? [] : describePlannedChanges(changes.filter(({ action }) => action === 'differs'));
  return { ...report, details: [...differences, ...report.details], result };
}

/** Warns if the path to the files names another context, because the target may only be the selected one. */
async function warnOfOtherContext(source: string, target: string): Promise<string[]> {
  if (configRoot() === undefined) return [];
  const contexts = await new ContextStore().list().catch(() => []);
  const names = new Set([target, ...contexts.map(({ name }) => name)]);
  // The name of the current folder counts too, but not those above it.
  const owner =
    relative('..', source)
      .split(sep)
      .findLast((folder) => names.has(folder)) ?? target;
  return owner === target
    ? []
    : [`  Warning: these files are in a folder named after context ${owner}, but the target is ${target}.`];
}

function reportDryRun({ items, problems }: ConfigurationPlan, details: string[], changeCount: number): Outcome {
  const plan = items.map(({ change }) => change);
  const isComplete = problems.length === 0 && plan.every(({ action }) => action !== 'refused');
  const summary = `Dry run: ${countOf(changeCount, 'change')} would be applied. Nothing was changed.`;
  return {
    status: isComplete ? 'ok' : 'incomplete',
    details,
    summary,
    steps: collectSteps([...plan, ...problems]),
    result: { plan, problems, applied: [], failed: [] },
  };
}
