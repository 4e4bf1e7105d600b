import { basename } from 'node:path';
import {
  assessVerification,
  contextFolderName,
  findNewestSet,
  hasNoSoundSet,
  isSetFolderName,
  readLocation,
  suggestAsOf,
  verifyBackup,
  type OperationContext,
} from '../../engine';
import { parentOf } from '../../engine/helpers';
import { type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { resolveBackupName } from '../resolveConnection';

export async function runVerify(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { directory, parallel } = invocation;
  const source = invocation.source ?? (await findNewestSet(directory, await resolveBackupName(invocation)));
  const result = await verifyBackup({ source, parallel }, ctx);
  const report = assessVerification(result);
  const advice = report.status === 'damaged' ? await adviseOnEarlierVersions(source, invocation, ctx.signal) : [];
  return { ...report, details: [...report.details, ...advice], result };
}

/** Suggests `--as-of` if a damaged set is in a bucket that has no sound set of the same name. Never throws. */
async function adviseOnEarlierVersions(set: string, invocation: Invocation, signal: AbortSignal): Promise<string[]> {
  const advice = suggestAsOf(set).trim();
  if (advice === '' || !isSetFolderName(basename(set))) return [];
  const folder = parentOf(set);
  const names = [await resolveBackupName(invocation).catch(() => undefined), basename(folder)];
  const name = names.find((each) => each !== undefined && contextFolderName(each) === basename(folder));
  if (name === undefined || parentOf(folder) === folder) return [];
  const isLost = await readLocation(parentOf(folder), name, { signal }).then(hasNoSoundSet, () => false);
  return isLost ? [advice] : [];
}
