import {
  assertRestoreStaysEncrypted,
  assessRestore,
  assessRestorePlan,
  collectSteps,
  createRepairStep,
  describeSafetyBackups,
  isMissingAfterOutage,
  listConfirmations,
  recountPlan,
  restore,
  textOfWarning,
  undoFolderOf,
  type AnnotatedPlan,
  type NextStep,
  type OperationContext,
  type PlannedStream,
  type RestorePlan,
  type RestoreRequest,
  type RestoreResult,
  type RunReport,
} from '../../engine';
import { countOf } from '../../engine/helpers';
import { approvePlan } from '../approvePlan';
import { assertCanSaveOriginals, describeNextObstacle } from '../assertCanSaveOriginals';
import { describeNextSteps } from '../formatNextStep';
import { readVersion } from '../installation';
import type { Invocation } from '../readArguments';
import { isBrief } from '../output';
import { RestoreScreen } from '../restoreScreen';

/** The target and options of a restore, without its source. */
export type TargetRequest = Omit<RestoreRequest, 'source' | 'streams'> & {
  safetyFolder: string;
  otherLocations: readonly string[];
};

const existingStreamHint =
  'Choose what happens to an existing stream with --existing, or use --rename-to. With --existing merge, it keeps its messages.';

const emptyStreamHint = 'To replace the streams that have never held a message, use --existing replace-empty.';

const expiryHint =
  'To change max_age, pass --config a file that contains {"max_age": 0}, and add --stream and --existing replace.';

/** Prints a restore plan, and runs it if the user approves. */
export async function runRestorePlan(
  invocation: Invocation,
  request: TargetRequest,
  { plan, notes, gaps, steps = [] }: AnnotatedPlan,
  ctx: OperationContext,
): Promise<RunReport & { result: RestoreResult & { plan: object[] } }> {
  const { flags } = invocation;
  const { configuration } = plan;
  const { status, lines, advice, destroyed } = assessRestorePlan({ plan, notes, gaps });
  if (configuration) lines.push(...describeSafetyBackups(configuration, request.backUpFirst !== false));
  const changed = listChangedStreams(plan);
  const summarizedPlan = plan.streams.map(summarizePlannedStream);
  await assertCanSaveOriginals(invocation, request, plan, ctx);
  const isSwap = request.existing === 'replace' || request.existing === 'merge';
  const target = { location: request.safetyFolder, context: plan.context };
  const obstacles = await describeNextObstacle(invocation, target, isSwap ? plan.streams : []);
  // The table has no place for the fields that an update changes.
  const screen = isBrief(invocation) && changed.length > 0 && !configuration ? new RestoreScreen('Restore') : undefined;
  if (flags['dry-run']) {
    const summary = `Dry run: ${countOf(changed.length, 'stream')} of ${plan.streams.length} would be restored. Nothing was changed.`;
    return {
      status,
      details: [...(screen?.formatPlan(plan, [...notes, ...gaps], []) ?? lines), ...obstacles],
      steps: [...advice, ...steps],
      summary,
      result: { plan: summarizedPlan, streams: [], seconds: 0 },
    };
  }
  await assertRestoreStaysEncrypted(request, plan, ctx);
  if (changed.length > 0) {
    const question = `Restore ${countOf(changed.length, 'stream')} into ${plan.context}?`;
    const commands = await describeNextSteps(invocation, advice, ctx.signal);
    const shown = screen?.formatPlan(plan, [...notes, ...gaps], commands) ?? [...lines, ...commands];
    const confirmations = configuration && listConfirmations(configuration);
    const recount =
      configuration && (async () => listConfirmations(await recountPlan(request.settings, configuration, ctx)));
    await approvePlan(
      invocation,
      { lines: shown, question, destroyed, merged: listMergedNames(plan), confirmations, recount },
      ctx.signal,
    );
  }
  const approved = {
    ...request,
    source: plan.source,
    confirmedDeletions: [...request.confirmedDeletions, ...destroyed],
    toolVersion: readVersion(),
    undoFolder: undoFolderOf(request.safetyFolder, plan.context),
  };
  const result = await restore(approved, plan, ctx);
  const assessment = assessRestore(plan.context, result, { gaps });
  const report = { ...assessment, ...screen?.formatResult(assessment.findings, result) };
  const hasExistingStreams =
    result.streams.some(({ error }) => error?.code === 'streamExists') && request.existing === 'fail';
  const mayHaveEmptyStreams = plan.streams.some(
    ({ error, skipWarning, shortfall }) =>
      (skipWarning !== undefined && !shortfall) || (hasExistingStreams && error?.code === 'streamExists'),
  );
  const details = [
    // With `--json`, and if nothing needed approval, the notes have not been printed with the plan.
    ...(flags.json || changed.length === 0
      ? [...notes, ...plan.streams.flatMap(({ unfinished = [] }) => unfinished)]
      : []),
    ...report.details,
    ...obstacles,
    ...(result.streams.some(({ expired }) => expired !== undefined) ? [expiryHint] : []),
    ...(hasExistingStreams ? [existingStreamHint] : []),
    ...(mayHaveEmptyStreams ? [emptyStreamHint] : []),
  ];
  const hasUsedStreams =
    result.streams.some(({ error }) => error?.code === 'streamNotEmpty') && request.existing === 'replace-empty';
  // A repair chooses its own backups, and restores them as they are.
  const isDefault = [invocation.source, flags.before, request.filter, request.renameTo].every(
    (each) => each === undefined,
  );
  const otherSteps = plan.isOtherAccount
    ? [createReplaceStep(invocation)]
    : isDefault
      ? [createRepairStep(invocation)]
      : [];
  return {
    ...report,
    details,
    steps: collectSteps([
      ...plan.streams.filter((stream) => !changed.includes(stream)),
      { steps: hasExistingStreams || hasUsedStreams ? otherSteps : [] },
      report,
      { steps: listRemainderSteps(invocation, request, plan, result) },
      { steps },
    ]),
    result: { plan: summarizedPlan, ...result },
  };
}

/** Returns the step that refreshes the streams of another account, such as one for staging. It has lost nothing to repair. */
function createReplaceStep({ source, flags: { before } }: Invocation): NextStep {
  const goal = 'replace the existing streams, after a safety backup';
  return {
    kind: 'restore',
    ...(source && { source }),
    ...(before && { before }),
    existing: 'replace',
    isAlternative: true,
    goal,
  };
}

/** Returns the step that continues a restore. The same command would fail for the restored streams, or replace them again. */
function listRemainderSteps(
  { source, flags }: Invocation,
  { existing }: TargetRequest,
  plan: RestorePlan,
  result: RestoreResult,
): NextStep[] {
  const has = (outcome: string) => result.streams.some((each) => each.outcome === outcome);
  // A canceled repair is finished by the same command.
  const isCanceledMidway = !plan.isRepair && has('cancelled') && has('restored');
  if (flags['from-mirror'] !== undefined || !(isCanceledMidway || result.streams.some(isMissingAfterOutage))) return [];
  // No step completes the leftover of a renamed stream, and the same command would fail because of it.
  if (flags['rename-to'] !== undefined && result.streams.some(({ leftBehind }) => leftBehind !== 'nothing')) return [];
  const backups = { ...(source && { source }), ...(flags.before && { before: flags.before }) };
  const step = { kind: 'restore', ...backups, isAlternative: true, goal: 'restore the remaining streams' } as const;
  if (existing === 'fail' || existing === 'skip') return [{ ...step, existing: 'skip' }];
  const approved = new Set(listChangedStreams(plan).map(({ name }) => name));
  const streams = result.streams.flatMap((each) => {
    const remains =
      isMissingAfterOutage(each) ||
      (each.outcome !== 'restored' && each.error !== undefined && each.steps === undefined);
    return remains && approved.has(each.restoredAs) ? each.name : [];
  });
  return streams.length === 0 ? [] : [{ ...step, existing, streams }];
}

function listMergedNames({ streams }: RestorePlan): string[] {
  return streams.flatMap(({ name, action }) => (action === 'merge' ? name : []));
}

export function listChangedStreams({ streams }: RestorePlan): PlannedStream[] {
  return streams.filter(({ action }) => action !== 'skip' && action !== 'refused');
}

function summarizePlannedStream({
  name,
  renamedFrom,
  action,
  expected,
  filtered,
  warnings,
  consumersInUse,
  skipWarning,
  error,
  upload,
  merge,
  seriesReport,
}: PlannedStream): object {
  return {
    name: renamedFrom ?? name,
    restoredAs: name,
    action,
    source: (merge ?? upload)?.source.folder,
    merged: seriesReport ?? merge?.report,
    expected,
    filtered,
    consumersInUse,
    warnings: (skipWarning === undefined ? warnings : [...warnings, skipWarning]).map(textOfWarning),
    error,
  };
}
