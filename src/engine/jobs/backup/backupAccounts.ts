import {
  ContextError,
  isCancelled,
  toBackupError,
  toPlainError,
  type BackupError,
  type PlainError,
} from '../../errors';
import { type Emit, type RunEvent } from '../../progress';
import type { AccountBackup, BackupResult } from '../../results/runResults';
import type { OperationContext } from '../run/operationContext';
import { backup } from './backup';
import type { BackupRequest } from './backupRequest';

/**
 * Backs up accounts sequentially, each into its own set, as one run with one result. An account that fails is reported
 * in the result and does not stop the others. Cancellation ends the entire run.
 */
export async function backupAccounts(requests: readonly BackupRequest[], ctx: OperationContext): Promise<BackupResult> {
  const startTime = performance.now();
  const streams: BackupResult['streams'] = [];
  const accounts: AccountBackup[] = [];
  for (const request of requests) {
    const { context } = request.settings;
    try {
      const emit: Emit = (event) => ctx.emit(labelEvent(context, event));
      const result = await backup(request, { ...ctx, emit });
      streams.push(...result.streams.map((stream) => ({ ...stream, context })));
      accounts.push(toAccountBackup(context, result));
    } catch (thrown) {
      const error = labelError(context, toBackupError(thrown));
      accounts.push({ context, error });
      if (!isCancelled(thrown)) ctx.emit({ kind: 'message', level: 'error', text: error.message });
    }
  }
  return { streams, accounts, seconds: (performance.now() - startTime) / 1000 };
}

function toAccountBackup(context: string, result: BackupResult): AccountBackup {
  const account: AccountBackup & Partial<BackupResult> = { context, ...result };
  delete account.streams;
  delete account.seconds;
  return account;
}

function labelError(context: string, error: BackupError): PlainError {
  const namesContext = error instanceof ContextError || error.context !== undefined;
  return { ...toPlainError(error), ...(!namesContext && { message: `${context}: ${error.message}` }) };
}

/** Adds the context name to a message or progress event. */
function labelEvent(context: string, event: RunEvent): RunEvent {
  if (event.kind === 'message') return { ...event, text: `${context}: ${event.text}` };
  const active = event.progress.active.map((stream) => `${stream} in ${context}`);
  return { ...event, progress: { ...event.progress, active } };
}
