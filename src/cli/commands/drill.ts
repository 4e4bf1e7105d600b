import * as http from 'node:http';
import {
  assessDrill,
  BackupError,
  drill,
  formatDrillReport,
  messageOf,
  type DrillRequest,
  type DrillResult,
  type OperationContext,
} from '../../engine';
import { describeInvalidProxy, escapeMarkdown, readProxySetting, replaceFile } from '../../engine/helpers';
import { runForAccounts } from '../accounts/runForAccounts';
import { readBeforeTime } from '../applyAsOf';
import { confirmOnTerminal } from '../approvePlan';
import { readVersion } from '../installation';
import { printLog, type Outcome } from '../output';
import { resolveLocalPath, type Invocation } from '../readArguments';
import { resolveBackupName } from '../resolveConnection';

export async function runDrill(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { report } = invocation.flags;
  const reportFile = report && resolveLocalPath(report, '--report');
  const { outcome, accounts } = await runForAccounts(invocation, ctx, {
    success: 'The drill passed for',
    run: drillAccount,
  });
  if (reportFile === undefined) return outcome;
  const reports = accounts.flatMap(({ own, context }) =>
    own ? formatDrillReport(own.result, invocation.selection && context) : [],
  );
  // The drill of an account may not have started, and only the summary names it.
  const heading = invocation.selection ? [`# Restore drills\n\n**${escapeMarkdown(outcome.summary)}**\n`] : [];
  try {
    await replaceFile(reportFile, [...heading, ...reports].join('\n'));
    return outcome;
  } catch (error) {
    const details = [...outcome.details, `The report was not written. ${messageOf(error)}`];
    return { ...outcome, status: outcome.status === 'ok' ? 'incomplete' : outcome.status, details };
  }
}

async function drillAccount(invocation: Invocation, ctx: OperationContext): Promise<Outcome & { result: DrillResult }> {
  const { flags, directory, streams, exclude, parallel } = invocation;
  const request: DrillRequest = {
    streams,
    exclude,
    parallel,
    source: invocation.source ?? {
      location: directory,
      context: await resolveBackupName(invocation),
      before: readBeforeTime(invocation),
    },
    toolVersion: readVersion(),
    serverVersion: flags['server-version'],
    serverBinary: flags['server-binary'] && resolveLocalPath(flags['server-binary'], '--server-binary'),
    releasesUrl: process.env['JETSTREAM_BACKUP_RELEASES_URL'] || undefined,
    approveDownload: (release) => approveDownload(invocation, release, ctx),
  };
  const result = await drill(request, ctx);
  return { ...assessDrill(result), result };
}

async function approveDownload(
  invocation: Invocation,
  { version, url }: { version: string; url: string },
  ctx: OperationContext,
): Promise<boolean> {
  const isApproved =
    invocation.flags['allow-download'] === true ||
    (await confirmOnTerminal(`nats-server ${version} is not installed. Download and run ${url}?`, ctx.signal));
  if (!isApproved) {
    printLog(invocation, 'warning', `nats-server ${version} is not installed. To download it, add --allow-download.`);
    return false;
  }
  routeFetchThroughProxy();
  printLog(invocation, 'info', `Downloading ${url}`);
  return true;
}

/**
 * Makes `fetch` use the proxy of the environment. VS Code does that for the extension.
 *
 * @throws BackupError `invalidOption`
 */
function routeFetchThroughProxy(): void {
  const setting = readProxySetting();
  if (setting === undefined) return;
  if (setting.url === undefined) throw new BackupError('invalidOption', describeInvalidProxy(setting));
  // The typings are those of Node.js 22, on which the extension runs.
  const { setGlobalProxyFromEnv } = http as unknown as { setGlobalProxyFromEnv: (env: NodeJS.ProcessEnv) => void };
  setGlobalProxyFromEnv({ https_proxy: setting.url.href, no_proxy: setting.exceptions });
}
