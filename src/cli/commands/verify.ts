import { basename } from 'node:path';
import {
  assessVerification,
  CatalogReader,
  contextFolderName,
  findLatestSet,
  findNewestSet,
  hasNoSoundSet,
  isSetFolderName,
  readLocation,
  suggestAsOf,
  verifyBackup,
  type OperationContext,
  type VerifyResult,
} from '../../engine';
import { countOf, parentOf } from '../../engine/helpers';
import { runForAccounts } from '../accounts/runForAccounts';
import { readBeforeTime } from '../applyAsOf';
import { readBackups } from '../locations';
import { type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { resolveBackupName } from '../resolveConnection';

export async function runVerify(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { outcome, accounts } = await runForAccounts(invocation, ctx, { success: 'Verified', run: verifyAccount });
  const locked = accounts.filter(({ own }) => own?.result.archives.some(({ notDecrypted }) => notDecrypted));
  if (invocation.selection === undefined || locked.length === 0) return outcome;
  const gap = `No private key decrypts the messages of ${countOf(locked.length, 'account')}, so only the checksums were verified.`;
  return { ...outcome, summary: `${outcome.summary} ${gap}` };
}

async function verifyAccount(
  invocation: Invocation,
  ctx: OperationContext,
): Promise<Outcome & { result: VerifyResult }> {
  const { parallel, source = await findDefaultSet(invocation, ctx.signal) } = invocation;
  const result = await verifyBackup({ source, parallel }, ctx);
  const report = assessVerification(result);
  const advice = report.status === 'damaged' ? await adviseOnEarlierVersions(source, invocation, ctx.signal) : [];
  return { ...report, details: [...report.details, ...advice], result };
}

async function findDefaultSet(invocation: Invocation, signal: AbortSignal): Promise<string> {
  const before = readBeforeTime(invocation);
  if (before === undefined) return await findNewestSet(invocation.directory, await resolveBackupName(invocation));
  return await findLatestSet(
    (options) => readBackups(invocation, { ...options, signal }, new CatalogReader()),
    undefined,
    before,
  );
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
