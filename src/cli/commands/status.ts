import {
  addCoverage,
  checkCoverage,
  checkStatus,
  withStatusMetrics,
  type CheckedStatus,
  type OperationContext,
} from '../../engine';
import { runForAccounts } from '../accounts/runForAccounts';
import { summarizeStatus } from '../brief/summarizeStatus';
import { findSafetyLocation } from '../locations';
import { isBrief, printLog, toErrorOutcome, type Outcome } from '../output';
import { readDuration, resolveLocalPath, usageError, type Invocation } from '../readArguments';
import { describeBackupNames, resolveBackupName, resolveOtherContext } from '../resolveConnection';

type AccountOutcome = Outcome & { result?: CheckedStatus['result'] };

export async function runStatus(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { directory: location, streams, exclude, flags } = invocation;
  const { 'max-age': maxAge, 'system-context': systemContext, 'exclude-account': excludedAccounts = [] } = flags;
  if (excludedAccounts.length > 0 && systemContext === undefined)
    throw usageError('--exclude-account applies only with --system-context.');
  const maxAgeMs = maxAge === undefined ? undefined : readDuration('max-age', maxAge);
  const metricsFile = flags['metrics-file'] && resolveLocalPath(flags['metrics-file'], '--metrics-file');
  const { outcome: checked, accounts } = await runForAccounts(invocation, ctx, {
    kind: 'status',
    success: 'The backups are good for',
    concurrency: 4,
    maxSkipAgeMs: maxAgeMs,
    run: (each, { signal }) => checkAccount(each, maxAgeMs, signal),
  }).catch((error: unknown) => {
    // A location that cannot be listed must reach the metrics too.
    const outcome = toErrorOutcome(error);
    if (outcome.status === 'invalid') throw error;
    return { outcome, accounts: [] };
  });
  const coverage =
    systemContext === undefined || checked.result === undefined
      ? undefined
      : await checkCoverage(
          {
            location,
            streams,
            exclude,
            maxAgeMs,
            excludedAccounts,
            checked: accounts.map(({ context }) => context),
            resolveSettings: () => resolveOtherContext(systemContext, invocation, ctx.signal),
          },
          ctx.signal,
        );
  const outcome =
    coverage && checked.result
      ? addCoverage({ ...checked, result: { ...checked.result, coverage } }, coverage)
      : checked;
  if (metricsFile === undefined) return outcome;
  const names = accounts.flatMap(({ isSkipped, own, ...account }) =>
    isSkipped ? [] : { ...account, result: own?.result },
  );
  return await withStatusMetrics(outcome, metricsFile, names, coverage);
}

async function checkAccount(
  invocation: Invocation,
  maxAgeMs: number | undefined,
  signal: AbortSignal,
): Promise<AccountOutcome> {
  const { directory: location, streams, exclude, flags, account } = invocation;
  const request = {
    location,
    safetyFolder: findSafetyLocation(invocation),
    streams,
    exclude,
    acceptResets: flags['accept-reset'],
    maxAgeMs,
    context: await resolveBackupName(invocation),
  };
  const checked = await checkStatus(request, signal);
  if (!('result' in checked)) return checked;
  const { result } = checked;
  const outcome = { ...(isBrief(invocation) ? summarizeStatus(checked, account === undefined) : checked), result };
  for (const text of result.warnings) printLog(invocation, 'warning', text);
  const isEmpty = result.streams.length === 0 && account === undefined;
  const names = isEmpty ? (await describeBackupNames(location, request.context)).trim() : '';
  return names === '' ? outcome : { ...outcome, details: [...outcome.details, names] };
}
