import {
  assessResolution,
  describeKnownServer,
  describeOperation,
  describeRestorePlan,
  findOperations,
  parseNextSequenceOption,
  planResolution,
  resolveOperation,
  type OperationContext,
  type Resolution,
  type ResolutionPlan,
} from '../../engine';
import { countOf, isStreamSelected } from '../../engine/helpers';
import { approvePlan } from '../approvePlan';
import { readVersion } from '../installation';
import { findBackupLocation, findSafetyLocation } from '../locations';
import { warnOfResult, type Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { resolveWritableSettings } from '../resolveConnection';

/** Finishes or rolls back the operations that a killed run left unfinished. */
export async function runResolve(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const resolution = readResolution(invocation);
  const nextSequence = parseNextSequenceOption(invocation.flags['next-sequence']);
  const settings = await resolveWritableSettings(invocation, ctx.signal);
  const safetyFolder = findSafetyLocation(invocation);
  const found = await findOperations(safetyFolder);
  const problems = found.problems.map(({ message }) => message);
  const own = found.operations.filter(({ context }) => context === settings.context);
  for (const pattern of invocation.exclude ?? []) {
    if (!own.some(({ stream }) => isStreamSelected(stream, { streams: [pattern] })))
      warnOfResult(invocation, `--exclude ${pattern} matches no stream with an unfinished operation.`);
  }
  const operations = own.filter(({ stream }) => isStreamSelected(stream, invocation));
  if (operations.length === 0) {
    const summary = `${safetyFolder} has no unfinished operation of ${settings.context}.`;
    return { status: 'failed', details: problems, summary, result: { operations: [] } };
  }
  const request = { settings, safetyFolder, parallel: invocation.parallel, toolVersion: readVersion() };
  const plans: ResolutionPlan[] = [];
  for (const { folder } of operations) {
    plans.push(await planResolution({ ...request, folder, resolution, nextSequence }, ctx));
  }
  const lines = plans.flatMap((plan) => describeResolution(plan, settings.servers));
  const countText = countOf(plans.length, 'operation');
  if (invocation.flags['dry-run']) {
    const summary = `Dry run: ${countText} would be resolved. Nothing was changed.`;
    return { status: 'ok', details: [...lines, ...problems], summary, result: { operations: [] } };
  }
  const destroyed = plans.flatMap(({ deletesStream, limitReset, operation }) =>
    deletesStream || limitReset?.removesMessages ? operation.stream : [],
  );
  const question = `${resolution === 'finish' ? 'Finish' : 'Roll back'} ${countText}?`;
  await approvePlan(invocation, { lines, question, destroyed }, ctx.signal);

  const otherLocations = [findBackupLocation(invocation)];
  const results = [];
  for (const plan of plans) {
    const result = await resolveOperation({ ...request, otherLocations, confirmed: destroyed }, plan, ctx);
    results.push({ stream: plan.operation.stream, ...result });
  }
  const reports = results.map((result) => assessResolution(settings.context, result));
  const resolvedCount = results.filter(({ isResolved }) => isResolved).length;
  const isComplete = problems.length === 0 && reports.every(({ status }) => status === 'ok');
  return {
    status: ctx.signal.aborted && !isComplete ? 'cancelled' : isComplete ? 'ok' : 'incomplete',
    details: [...reports.flatMap(({ details, summary }) => (summary ? [...details, summary] : details)), ...problems],
    summary: `${resolution === 'finish' ? 'Finished' : 'Rolled back'} ${resolvedCount} of ${countText}.`,
    result: { operations: results },
  };
}

function readResolution({ flags }: Invocation): Resolution {
  if (flags.resolve === 'finish') return 'finish';
  if (flags.resolve === 'roll-back') return 'rollBack';
  throw usageError('--resolve must be finish or roll-back.');
}

function describeResolution(
  { operation, original, restore, limitReset, deletesStream, merges, warnings }: ResolutionPlan,
  addresses: string[],
): string[] {
  // The server and the account must be those of the record, but their address may have changed.
  const server = { ...operation.server, addresses, isUnlisted: true as const };
  const shown = restore?.plan?.streams.flatMap((stream) => stream.warnings) ?? [];
  return [
    describeOperation(operation),
    ...(restore?.plan === undefined ? [`Plan for ${operation.context} (${describeKnownServer(server)}):`] : []),
    ...(original?.isPaused ? [`  give ${operation.stream} its own subjects again`] : []),
    ...(limitReset?.limits ?? []).map(({ field, planned }) => `  set ${field} of ${operation.stream} to ${planned}`),
    ...(restore?.plan === undefined ? [] : describeRestorePlan(restore.plan)),
    ...(deletesStream && restore?.plan === undefined && !merges
      ? [`  delete the existing stream ${operation.stream}`]
      : []),
    ...(restore !== undefined && restore.plan === undefined
      ? [`  restore ${operation.stream} from ${restore.request.source}`]
      : []),
    ...warnings.filter((warning) => !shown.includes(warning)).map((warning) => `    ${warning}`),
  ];
}
