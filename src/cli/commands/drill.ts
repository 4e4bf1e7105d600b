import {
  assessDrill,
  drill,
  formatDrillReport,
  messageOf,
  type DrillRequest,
  type OperationContext,
} from '../../engine';
import { replaceFile } from '../../engine/helpers';
import { confirmOnTerminal } from '../approvePlan';
import { printLog, type Outcome } from '../output';
import { resolveLocalPath, type Invocation } from '../readArguments';
import { resolveBackupName } from '../resolveConnection';

export async function runDrill(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags, directory, streams, exclude, parallel } = invocation;
  const reportFile = flags.report && resolveLocalPath(flags.report, '--report');
  const request: DrillRequest = {
    streams,
    exclude,
    parallel,
    source: invocation.source ?? { location: directory, context: await resolveBackupName(invocation) },
    serverVersion: flags['server-version'],
    serverBinary: flags['server-binary'] && resolveLocalPath(flags['server-binary'], '--server-binary'),
    releasesUrl: process.env['JETSTREAM_BACKUP_RELEASES_URL'] || undefined,
    approveDownload: (release) => approveDownload(invocation, release, ctx),
  };
  const result = await drill(request, ctx);
  const outcome = { ...assessDrill(result), result };
  try {
    if (reportFile !== undefined) await replaceFile(reportFile, formatDrillReport(result));
    return outcome;
  } catch (error) {
    const details = [...outcome.details, `The report was not written. ${messageOf(error)}`];
    return { ...outcome, status: outcome.status === 'ok' ? 'incomplete' : outcome.status, details };
  }
}

async function approveDownload(
  invocation: Invocation,
  { version, url }: { version: string; url: string },
  ctx: OperationContext,
): Promise<boolean> {
  const isApproved =
    invocation.flags['allow-download'] === true ||
    (await confirmOnTerminal(`nats-server ${version} is not installed. Download and run ${url}?`, ctx.signal));
  if (isApproved) printLog(invocation, 'info', `Downloading ${url}`);
  else
    printLog(invocation, 'warning', `nats-server ${version} is not installed. To download it, add --allow-download.`);
  return isApproved;
}
