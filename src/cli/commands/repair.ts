import {
  assertRestoreStaysEncrypted,
  assessRepair,
  CatalogReader,
  parseNextSequenceOption,
  repair,
  type OperationContext,
  type RepairProposal,
  type RepairRequest,
} from '../../engine';
import { countOf } from '../../engine/helpers';
import { approvePlan } from '../approvePlan';
import { assertCanSaveOriginals, describeNextObstacle } from '../assertCanSaveOriginals';
import { describeNextSteps } from '../formatNextStep';
import { readVersion } from '../installation';
import { findSafetyLocation, readBackups } from '../locations';
import { isBrief, type Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { readOverrides } from '../readOverrides';
import { resolveWritableSettings } from '../resolveConnection';
import { RestoreScreen } from '../restoreScreen';

export async function runRepair(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags, directory, streams, exclude, parallel } = invocation;
  const { confirm = [], existing = 'merge' } = flags;
  if (existing !== 'merge' && existing !== 'replace') throw usageError('--existing must be merge or replace.');
  const safetyFolder = findSafetyLocation(invocation);
  const reader = new CatalogReader();
  const screen = isBrief(invocation) ? new RestoreScreen('Repair') : undefined;
  const shown = new Set<string>();
  let hasApproved = false;
  const approve = async ({
    lines,
    restorePlan,
    streams: changed,
    toConfirm,
    merged,
    omissions = [],
    alternatives = [],
  }: RepairProposal): Promise<void> => {
    if (restorePlan) {
      await assertCanSaveOriginals(invocation, request, restorePlan, ctx);
      await assertRestoreStaysEncrypted(request, restorePlan, ctx);
    }
    const { context } = request.settings;
    const question = restorePlan
      ? `Type ${context} to repair ${countOf(changed.length, 'stream')}:`
      : `Type ${context} to finish this and any other interrupted repair:`;
    const steps = await describeNextSteps(invocation, flags.yes ? [] : alternatives, ctx.signal);
    const destroyed = toConfirm.filter((name) => !confirm.includes('*') || !merged.includes(name));
    await approvePlan(
      invocation,
      {
        lines: screen && restorePlan ? screen.formatPlan(restorePlan, omissions, steps) : [...lines, ...steps],
        question,
        context,
        isAnswered: !restorePlan && hasApproved,
        destroyed,
        merged,
      },
      ctx.signal,
    );
    hasApproved = true;
    if (!flags.json) for (const line of lines) shown.add(line);
  };
  const request: RepairRequest = {
    streams,
    exclude,
    parallel,
    safetyFolder,
    otherLocations: [directory],
    overrides: await readOverrides(invocation),
    nextSequence: parseNextSequenceOption(flags['next-sequence']),
    settings: await resolveWritableSettings(invocation, ctx.signal),
    toolVersion: readVersion(),
    dryRun: flags['dry-run'],
    allowOtherAccount: flags['allow-other-account'],
    readBackups: () => readBackups(invocation, { signal: ctx.signal }, reader),
    existing,
    approve,
    formatPreview: screen && ((plan, omissions) => screen.formatPlan(plan, omissions, [])),
  };
  const result = await repair(request, ctx);
  const assessment = assessRepair(request.settings.context, result);
  const swapped = new Set(result.plan.flatMap(({ name, action }) => (action === 'restore' ? [] : name)));
  const obstacles = await describeNextObstacle(
    invocation,
    { location: safetyFolder, context: request.settings.context },
    result.streams.filter(({ name }) => swapped.has(name)),
  );
  const report =
    screen && hasApproved
      ? screen.formatResult(assessment.findings, result)
      : { details: assessment.details.filter((line) => !shown.has(line)) };
  return { ...assessment, ...report, details: [...report.details, ...obstacles], result };
}
