import {
  assessResolution,
  createRestoreAgainStep,
  describeOperation,
  describeResolution,
  dismissOperation,
  findOperations,
  parseNextSequenceOption,
  joinRestores,
  listStreamsToConfirm,
  planResolutions,
  planUnrecordedRestores,
  reopenStreams,
  resolveOperations,
  toStreamResolutions,
  messageOf,
  collectSteps,
  type ConnectionSettings,
  type NextStep,
  type UnfinishedOperation,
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

type Target = { settings: ConnectionSettings; safetyFolder: string; parallel: number; toolVersion: string };
type ResolveOutcome = Outcome & { result: { operations: { stream: string; isResolved: boolean }[] } };

/** Finishes, rolls back or dismisses the operations that a killed run left unfinished. */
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
  const request = { settings, safetyFolder, parallel: invocation.parallel, toolVersion: readVersion() };
  if (resolution === 'dismiss')
    return operations.length === 0
      ? reportNoOperation(request, problems)
      : await dismiss(invocation, request, operations, ctx);
  if (operations.length === 0) return await resolveWithoutRecord(invocation, request, problems, ctx);
  const { plans, problems: unplanned } = await planResolutions(
    { ...request, resolution, nextSequence },
    operations,
    ctx,
  );
  const { streams, exclude } = invocation;
  const unrecorded = resolution === 'finish' ? await planUnrecordedRestores({ ...request, streams, exclude }, ctx) : [];
  plans.push(...unrecorded);
  const streamCount = new Set(operations.map(({ stream }) => stream)).size + unrecorded.length;
  return await runPlans(invocation, request, { plans, streamCount, problems: [...problems, ...unplanned] }, ctx);
}

/** Reopens the streams that an operation has closed whose record is on another machine, and then finishes the restores that have left a mark. */
async function resolveWithoutRecord(
  invocation: Invocation,
  target: Target,
  problems: string[],
  ctx: OperationContext,
): Promise<Outcome> {
  const { streams, exclude } = invocation;
  const reopening = await reopenWithoutRecord(invocation, target, problems, ctx);
  const earlier = reopening?.result.operations ?? [];
  const abandoned = earlier.flatMap(({ stream, isResolved }) => (isResolved ? stream : []));
  const plans = await planUnrecordedRestores({ ...target, streams, exclude, abandoned }, ctx);
  if (plans.length === 0 || readResolution(invocation) !== 'finish') {
    const steps = plans.map(({ operation: { stream } }): NextStep => ({
      kind: 'resolve',
      stream,
      resolution: 'finish',
    }));
    return reopening ?? { ...reportNoOperation(target, problems), steps };
  }
  const outcome = await runPlans(
    invocation,
    target,
    { plans, streamCount: plans.length, problems: reopening ? [] : problems },
    ctx,
  );
  if (reopening === undefined) return outcome;
  const others = earlier.filter(({ stream }) => !plans.some(({ operation }) => operation.stream === stream));
  return {
    status: outcome.status === 'ok' ? reopening.status : outcome.status,
    details: [...reopening.details, ...outcome.details],
    summary: `${reopening.summary} ${outcome.summary}`,
    steps: collectSteps([reopening, outcome]),
    result: { operations: [...others, ...outcome.result.operations] },
  };
}

async function runPlans(
  invocation: Invocation,
  request: Target,
  { plans, streamCount, problems }: { plans: ResolutionPlan[]; streamCount: number; problems: string[] },
  ctx: OperationContext,
): Promise<ResolveOutcome> {
  const { settings } = request;
  const resolution = readResolution(invocation);
  const lines = plans
    .flatMap((plan) => describeResolution(plan, settings.servers))
    // The lines without indentation that several plans share apply to all of them.
    .filter((line, index, all) => line.startsWith(' ') || all.indexOf(line) === index);
  const countText = countOf(plans.length, 'operation');
  if (invocation.flags['dry-run']) {
    const summary = `Dry run: ${countText} would be resolved. Nothing was changed.`;
    const status = plans.length < streamCount ? 'failed' : 'ok';
    return { status, details: [...lines, ...problems], summary, result: { operations: [] } };
  }
  const destroyed = listStreamsToConfirm(plans);
  const question = `${resolution === 'finish' ? 'Finish' : 'Roll back'} ${countText}?`;
  const mayBeRunning = plans.flatMap((plan) =>
    plan.mayBeRunning && !plan.limitReset?.removesMessages ? plan.operation.stream : [],
  );
  await approvePlan(invocation, { lines, question, destroyed, mayBeRunning }, ctx.signal);

  const otherLocations = [findBackupLocation(invocation)];
  const startTime = performance.now();
  // A follower can receive the messages that need a confirmation after the plan.
  const confirmed = [...destroyed, ...(invocation.flags.confirm ?? [])];
  const outcomes = await resolveOperations({ ...request, otherLocations, confirmed }, plans, ctx);
  const results = toStreamResolutions(outcomes);
  const reports = joinRestores(results, (performance.now() - startTime) / 1000).map((result) =>
    assessResolution(settings.context, result),
  );
  const resolvedCount = results.filter(({ isResolved }) => isResolved).length;
  const { unreached } = results.find((each) => each.unreached) ?? {};
  const isComplete = problems.length === 0 && reports.every(({ status }) => status === 'ok');
  return {
    status: ctx.signal.aborted && !isComplete ? 'cancelled' : isComplete ? 'ok' : 'incomplete',
    details: [...reports.flatMap(({ details, summary }) => (summary ? [...details, summary] : details)), ...problems],
    summary: `${resolution === 'finish' ? 'Finished' : 'Rolled back'} ${resolvedCount} of ${countOf(streamCount, 'operation')}.${unreached ? ` ${unreached.text}` : ''}`,
    steps: collectSteps([...reports, ...results, unreached]),
    result: { operations: results },
  };
}

/** Returns undefined if no selected stream has a fence. */
async function reopenWithoutRecord(
  invocation: Invocation,
  target: Target,
  problems: string[],
  ctx: OperationContext,
): Promise<ResolveOutcome | undefined> {
  const preview: string[] = [];
  const approve = async (lines: string[], streams: string[]) => {
    if (invocation.flags['dry-run']) preview.push(...lines);
    else await approvePlan(invocation, { lines, question: `End ${countOf(streams.length, 'operation')}?` }, ctx.signal);
    return preview.length === 0;
  };
  const { streams, exclude } = invocation;
  const isRollback = readResolution(invocation) === 'rollBack';
  const found = await reopenStreams({ ...target, streams, exclude, isRollback, approve }, ctx);
  if (found.length === 0) return undefined;
  const attempted = found.filter(({ outcome }) => outcome !== 'planned');
  const operations = attempted.map(({ stream, outcome }) => ({
    stream,
    isResolved: outcome === 'reopened' || outcome === 'discarded',
  }));
  const reserved = found.flatMap(({ stream, outcome }) => (outcome === 'reserved' ? stream : []));
  const discarded = found.flatMap(({ stream, outcome }) => (outcome === 'discarded' ? stream : []));
  const steps: NextStep[] = [];
  if (discarded.length > 0) steps.push(createRestoreAgainStep(discarded));
  if (reserved.length > 0) steps.push({ kind: 'repair', streams: reserved });
  const resolvedCount = operations.filter(({ isResolved }) => isResolved).length;
  const isComplete = resolvedCount === operations.length && !found.some(({ isIncomplete }) => isIncomplete);
  return {
    status: isComplete && problems.length === 0 ? 'ok' : 'incomplete',
    details: [...preview, ...attempted.map(({ text }) => text), ...problems],
    summary:
      resolvedCount + reserved.length === 0
        ? 'Nothing was changed.'
        : `Ended ${resolvedCount} of ${countOf(found.length, 'operation')}.`,
    steps,
    result: { operations },
  };
}

async function dismiss(
  invocation: Invocation,
  { settings }: Target,
  operations: UnfinishedOperation[],
  ctx: OperationContext,
): Promise<Outcome> {
  const countText = countOf(operations.length, 'operation');
  const lines = [
    ...operations.map(describeOperation),
    'Dismissing restores nothing, and lets prune delete the safety backups.',
  ];
  if (invocation.flags['dry-run']) {
    const summary = `Dry run: ${countText} would be dismissed. Nothing was changed.`;
    return { status: 'ok', details: lines, summary, result: { operations: [] } };
  }
  await approvePlan(invocation, { lines, question: `Dismiss ${countText}?` }, ctx.signal);
  const details: string[] = [];
  const results: { stream: string; isResolved: boolean }[] = [];
  for (const { stream, folder } of operations) {
    try {
      details.push(...(await dismissOperation({ folder, settings }, ctx)));
      results.push({ stream, isResolved: true });
    } catch (error) {
      if (results.length === 0) throw error;
      details.push(messageOf(error));
      results.push({ stream, isResolved: false });
    }
  }
  const { length } = results.filter(({ isResolved }) => isResolved);
  const status = length === results.length ? 'ok' : 'incomplete';
  return { status, details, summary: `Dismissed ${length} of ${countText}.`, result: { operations: results } };
}

function reportNoOperation({ safetyFolder, settings }: Target, problems: string[]): Outcome {
  const summary = `${safetyFolder} has no unfinished operation of ${settings.context}.`;
  return { status: 'failed', details: problems, summary, result: { operations: [] } };
}

function readResolution({ flags }: Invocation): Resolution | 'dismiss' {
  if (flags.resolve === 'finish' || flags.resolve === 'dismiss') return flags.resolve;
  if (flags.resolve === 'roll-back') return 'rollBack';
  throw usageError('--resolve must be finish, roll-back or dismiss.');
}
