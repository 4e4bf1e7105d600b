import { assessVerification, findNewestSet, verifyBackup, type OperationContext } from '../../engine';
import { type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { resolveBackupName } from '../resolveConnection';

export async function runVerify(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { directory, parallel } = invocation;
  const source = invocation.source ?? (await findNewestSet(directory, await resolveBackupName(invocation)));
  const result = await verifyBackup({ source, parallel }, ctx);
  return { ...assessVerification(result), result };
}
