import { findNewestSet, forwardRunEvents, assessVerification, verifyBackup } from '../../engine';
import { workerFile } from '../installation';
import { createEventLogger, type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { resolveBackupName } from '../resolveConnection';

export async function runVerify(invocation: Invocation, signal: AbortSignal): Promise<Outcome> {
  const { directory, parallel } = invocation;
  const source = invocation.source ?? (await findNewestSet(directory, await resolveBackupName(invocation)));
  const result = await forwardRunEvents(
    verifyBackup({ source, parallel, workerFile }, signal),
    createEventLogger(invocation),
  );
  return { ...assessVerification(result), result };
}
