import {
  assessRepair,
  CatalogReader,
  parseNextSequenceOption,
  repair,
  type OperationContext,
  type RepairProposal,
} from '../../engine';
import { countOf } from '../../engine/helpers';
import { approvePlan } from '../approvePlan';
import { readVersion } from '../installation';
import { findSafetyLocation, readBackups } from '../locations';
import type { Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { readOverrides } from '../readOverrides';
import { resolveWritableSettings } from '../resolveConnection';
import { assertCanSaveOriginals, listMergedNames } from './runRestorePlan';

export async function runRepair(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags, directory, streams, exclude, parallel } = invocation;
  const safetyFolder = findSafetyLocation(invocation);
  const reader = new CatalogReader();
  const shown = new Set<string>();
  const approve = async ({ lines, restorePlan, streams: changed, toConfirm }: RepairProposal): Promise<void> => {
    if (restorePlan) await assertCanSaveOriginals(invocation, safetyFolder, restorePlan);
    const question = `Repair ${countOf(changed.length, 'stream')} in ${request.settings.context}?`;
    await approvePlan(
      invocation,
      { lines, question, destroyed: toConfirm, merged: restorePlan ? listMergedNames(restorePlan) : toConfirm },
      ctx.signal,
    );
    if (!flags.json) for (const line of lines) shown.add(line);
  };
  const request = {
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
    approve,
  };
  const result = await repair(request, ctx);
  const assessment = assessRepair(request.settings.context, result);
  return { ...assessment, details: assessment.details.filter((line) => !shown.has(line)), result };
}
