import { checkStatus, type OperationContext } from '../../engine';
import { summarizeStatus } from '../brief/summarizeStatus';
import { findSafetyLocation } from '../locations';
import { isBrief, printLog, type Outcome } from '../output';
import { readDuration, resolveLocalPath, type Invocation } from '../readArguments';
import { describeBackupNames, resolveBackupName } from '../resolveConnection';

export async function runStatus(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { directory: location, streams, exclude, flags } = invocation;
  const { 'max-age': maxAge, 'metrics-file': metricsFile, 'accept-reset': acceptResets } = flags;
  const request = {
    location,
    safetyFolder: findSafetyLocation(invocation),
    streams,
    exclude,
    acceptResets,
    maxAgeMs: maxAge === undefined ? undefined : readDuration('max-age', maxAge),
    metricsFile: metricsFile && resolveLocalPath(metricsFile, '--metrics-file'),
    context: await resolveBackupName(invocation),
  };
  const checked = await checkStatus(request, ctx.signal);
  if (!('result' in checked)) return checked;
  const { result } = checked;
  const outcome = { ...(isBrief(invocation) ? summarizeStatus(checked) : checked), result };
  for (const text of result.warnings) printLog(invocation, 'warning', text);
  const isEmpty = result.streams.length === 0;
  const names = isEmpty ? (await describeBackupNames(location, request.context)).trim() : '';
  return names === '' ? outcome : { ...outcome, details: [...outcome.details, names] };
}
