import { parseSize, previewBackup, runBackupJob, type OperationContext } from '../../engine';
import { findContext } from '../findContext';
import { hasConnectionFlags } from '../formatFlags';
import { readVersion } from '../installation';
import { warnOfResult, type Outcome } from '../output';
import { resolveLocalPath, usageError, type Invocation } from '../readArguments';
import { resolveBackupName, resolveReadOnlySettings } from '../resolveConnection';

const maxWindowBytes = 1024 ** 3;

export async function runBackup(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { directory, streams, exclude, data, consumers, parallel, flags } = invocation;
  const { 'window-size': windowSize, 'metrics-file': metricsFile } = flags;
  const incremental = flags.incremental === true;
  if (flags['memory-streams'] && flags['no-memory-streams'])
    throw usageError('--memory-streams cannot be combined with --no-memory-streams.');
  const memoryStreams = flags['no-memory-streams'] ? false : flags['memory-streams'];
  if (!data && (incremental || memoryStreams))
    throw usageError(
      `--${incremental ? 'incremental' : 'memory-streams'} saves messages, so it cannot be combined with --no-data.`,
    );
  if (!data && flags.check === true)
    warnOfResult(invocation, '--check has no effect with --no-data, which reads no messages.');
  const resolveSettings = async () => {
    // Read the key files here, so that an unreadable one is recorded as a failed run.
    await ctx.keyring.recipients();
    return {
      ...(await resolveReadOnlySettings(invocation, ctx.signal)),
      allowsBackupConsumer: true,
      overridesContext: hasConnectionFlags(flags) && (await findContext(invocation)) !== undefined,
    };
  };
  const request = {
    ...(windowSize !== undefined && { windowSize: readWindowSize(windowSize) }),
    metricsFile: metricsFile && resolveLocalPath(metricsFile, '--metrics-file'),
    context: await resolveBackupName(invocation),
    backupFolder: directory,
    streams,
    exclude,
    data,
    consumers,
    parallel,
    incremental,
    memoryStreams,
    resolveSettings,
    expectResets: flags['expect-resets'],
    checkMessages: flags.check === true,
    keepPartial: true,
    isAttended: process.stdin.isTTY && process.stderr.isTTY,
    toolVersion: readVersion(),
  };
  if (flags['dry-run']) return await previewBackup({ ...request, settings: await resolveSettings() }, ctx);
  return await runBackupJob(request, ctx);
}

function readWindowSize(text: string): number {
  const bytes = Number(/^\d+$/.test(text) ? text : parseSize(text));
  if (bytes >= 1 && bytes <= maxWindowBytes) return bytes;
  throw usageError('--window-size must be a size from 1 byte to 1GiB, such as 256KiB.');
}
