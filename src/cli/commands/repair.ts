import {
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
import { describeNextSteps } from '../formatNextStep';
import { readVersion } from '../installation';
import { findSafetyLocation, readBackups } from '../locations';
import type { Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { readOverrides } from '../readOverrides';
import { resolveWritableSettings } from '../resolveConnection';
import { assertCanSaveOriginals } from './runRestorePlan';

export async function runRepair(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags, directory, streams, exclude, parallel } = invocation;
  const { confirm = [], existing = 'merge' } = flags;
  if (existing !== 'merge' && existing !== 'replace') throw usageError('--existing must be merge or replace.');
  const safetyFolder = findSafetyLocation(invocation);
  const reader = new CatalogReader();
  const shown = new Set<string>();
  const approve = async ({
    lines,
    restorePlan,
    streams: changed,
    toConfirm,
    merged,
    alternatives = [],
  }: RepairProposal): Promise<void> => {
    if (restorePlan) await assertCanSaveOriginals(invocation, safetyFolder, restorePlan);
    const question = `Repair ${countOf(changed.length, 'stream')} in ${request.settings.context}?`;
    const destroyed = toConfirm.filter((name) => !confirm.includes('*') || !merged.includes(name));
    await approvePlan(
      invocation,
      {
        lines: [...lines, ...(await describeNextSteps(invocation, flags.yes ? [] : alternatives, ctx.signal))],
        question,
        destroyed,
        merged,
      },
      ctx.signal,
    );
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
    readBackups: () => readBackups(invocation, { signal: ctx.signal }, reader),
    existing,
    canConfirm: (stream) => !flags.yes || confirm.includes('*') || confirm.includes(stream),
    approve,
  };
  const result = await repair(request, ctx);
  const assessment = assessRepair(request.settings.context, result);
  return { ...assessment, details: assessment.details.filter((line) => !shown.has(line)), result };
}
