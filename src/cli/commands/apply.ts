import { relative, sep } from 'node:path';
import {
  applyConfiguration,
  assertDeletionPermissions,
  assessApply,
  assessDryRun,
  collectSteps,
  configRoot,
  ContextStore,
  countChanges,
  describeKnownServer,
  describePlan,
  expandStreamSelection,
  identifySource,
  isSent,
  listConfirmations,
  listNamesToConfirm,
  offerRecreation,
  planConfiguration,
  recountPlan,
  toDryRunResult,
  toPlainError,
  undoFolderOf,
  type NextStep,
  type OperationContext,
  type RestoreConfigurationResult,
} from '../../engine';
import { countOf, joinNames, onlyNamedStreamOf, traitsOf } from '../../engine/helpers';
import { approvePlan } from '../approvePlan';
import { checkSafetyBackups, readBackUpFirst } from '../checkSafetyBackups';
import { describeNextSteps } from '../formatNextStep';
import { readVersion } from '../installation';
import {
  assertUsableSafetyLocation,
  createKnownBackups,
  findDefaultConfigurationSource,
  findSafetyLocation,
} from '../locations';
import { isBrief, type Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { readOverrides } from '../readOverrides';
import { resolveBackupName, resolveWritableSettings, unnamedServer } from '../resolveConnection';

type CheckFailure = Pick<Outcome, 'status' | 'summary' | 'steps'>;

export async function runApply(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags } = invocation;
  if (flags.recreate && !flags['update-streams']) throw usageError('--recreate needs --update-streams.');
  if (flags.check && !flags['dry-run']) throw usageError('--check needs --dry-run.');
  const backUpFirst = readBackUpFirst(invocation);
  const overrides = await readOverrides(invocation);
  const settings = await resolveWritableSettings(invocation, ctx.signal, invocation.source && unnamedServer);
  const source = invocation.source ?? findDefaultConfigurationSource(invocation, await resolveBackupName(invocation));
  const streams = await expandStreamSelection(invocation, { source, target: settings }, ctx);
  const updateStreams = flags['update-streams'] === true;
  const location = findSafetyLocation(invocation, await identifySource(source));
  const request = {
    settings,
    source,
    ...(streams && { streams }),
    defaultStream: onlyNamedStreamOf(invocation),
    excludeConsumers: flags['exclude-consumer'],
    overrides,
    updateStreams,
    recreate: flags.recreate === true,
    backups: createKnownBackups(invocation, location),
    safetyFolder: location,
    delete: flags.delete,
    selection: { streams: invocation.streams, exclude: invocation.exclude },
  };
  const plan = await planConfiguration(request, ctx);

  const toApply = plan.items.filter(isSent).map(({ change }) => change);
  const changeCount = countChanges(plan);
  const destroyed = listNamesToConfirm(plan);
  const dryRun = assessDryRun(plan, source, backUpFirst);
  const lines = [
    `Plan for ${plan.context} (${describeKnownServer(plan.server)}):`,
    ...(await warnOfOtherContext(source, plan.context)),
    ...dryRun.details,
    ...describePlan(plan, backUpFirst, isBrief(invocation)),
  ];
  const checkSafety = async () => {
    if (toApply.some(({ action }) => action === 'update'))
      await assertUsableSafetyLocation(invocation, { location, context: settings.context }, true);
    await checkSafetyBackups(invocation, { settings, location }, plan, ctx);
  };
  if (flags['dry-run']) {
    const check = () => checkSafety().then(() => assertDeletionPermissions(settings, plan, ctx));
    const failure = flags.check && (findUnconfirmed(invocation, destroyed) ?? (await findObstacle(check)));
    return { ...dryRun, details: lines, ...failure, result: toDryRunResult(plan) };
  }
  if (changeCount > 0) {
    const question = `Apply ${countOf(changeCount, 'change')} to ${plan.context}?`;
    const alternatives = await describeNextSteps(invocation, collectSteps(toApply), ctx.signal);
    const confirmations = listConfirmations(plan);
    const recount = async () => listConfirmations(await recountPlan(settings, plan, ctx));
    await approvePlan(
      invocation,
      { lines: [...lines, ...alternatives], question, destroyed, confirmations, recount, check: checkSafety },
      ctx.signal,
    );
  }
  const applyRequest = {
    settings,
    confirmed: [...destroyed, ...(flags.confirm ?? [])],
    undoFolder: undoFolderOf(location, settings.context),
    backUpFirst,
    safety: {
      safetyFolder: location,
      otherLocations: [invocation.directory],
      parallel: invocation.parallel,
      toolVersion: readVersion(),
    },
  };
  const result = await applyConfiguration(applyRequest, plan, ctx);
  const report = assessApply(result);
  const details = isBrief(invocation)
    ? new Set(report.findings.map(({ brief, text }) => brief ?? text).filter((line) => line !== ''))
    : report.details;
  // Without changes, no plan was printed. The report has the reasons for refused items.
  const items = plan.items.filter(({ change }) => change.action !== 'refused');
  const deletions = (plan.deletions ?? []).filter(({ deletion }) => deletion.action !== 'refused');
  const remarks = changeCount > 0 ? [] : describePlan({ ...plan, items, deletions }, false, isBrief(invocation));
  // A JSON result is read without the plan, so it keeps the plan's warnings.
  const printed = new Set(
    changeCount === 0 || flags.json
      ? []
      : [
          ...toApply.flatMap(({ warnings }) => warnings),
          ...[...(plan.warnings ?? []), ...(plan.undo?.advice ?? [])].map(({ text }) => text),
        ],
  );
  return {
    ...report,
    details: [...remarks, ...[...details].filter((line) => !printed.has(line))],
    steps: [...(report.steps ?? []), ...offerRecreation(plan, source), ...offerCopies(invocation, result)],
    result,
  };
}

/** The safety backup of a deleted stream is its last state, but a safety backup is never written to a bucket. */
function offerCopies({ directory }: Invocation, { deleted = [] }: RestoreConfigurationResult): NextStep[] {
  if (traitsOf(directory).isOnDisk) return [];
  return deleted.flatMap(({ stream, consumer, savedIn, error }) =>
    savedIn === undefined || (consumer ?? error) !== undefined
      ? []
      : { kind: 'copyBackup', source: savedIn, goal: `keep the last state of ${stream} with your other backups` },
  );
}

/** Returns the failure of `--check` if the same command without `--dry-run` would stop for a missing confirmation. */
function findUnconfirmed({ flags }: Invocation, streams: readonly string[]): CheckFailure | undefined {
  const unconfirmed = streams.filter((name) => !flags.confirm?.includes(name));
  if (unconfirmed.length === 0) return undefined;
  return {
    status: 'invalid',
    summary: `The check failed, because the plan needs --confirm for ${joinNames(unconfirmed)}. Nothing was changed.`,
  };
}

/** Returns the failure of `--check` if the same command without `--dry-run` could not start. */
async function findObstacle(check: () => Promise<void>): Promise<CheckFailure | undefined> {
  try {
    await check();
    return undefined;
  } catch (thrown) {
    const { code, message, steps = [] } = toPlainError(thrown);
    if (code === 'cancelled') throw thrown;
    return { status: 'invalid', summary: `The check failed. ${message}`, steps };
  }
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
