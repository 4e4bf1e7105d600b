import { parseSize, runBackupJob } from '../../engine';
import { readVersion, workerFile } from '../installation';
import { loadKeys } from '../loadKeys';
import { createEventLogger, type Outcome } from '../output';
import { resolveLocalPath, type Invocation } from '../readArguments';
import { resolveBackupName, resolveReadOnlySettings } from '../resolveConnection';
import { usageError } from '../usageError';

const maxWindowBytes = 1024 ** 3;

export async function runBackup(invocation: Invocation, signal: AbortSignal): Promise<Outcome> {
  const { directory, streams, exclude, data, consumers, parallel, flags } = invocation;
  const { 'window-size': windowSize, 'metrics-file': metricsFile } = flags;
  const [incremental, memoryStreams] = [flags.incremental === true, flags['memory-streams'] === true];
  if (!data && (incremental || memoryStreams))
    throw usageError(
      `--${incremental ? 'incremental' : 'memory-streams'} saves messages, so it cannot be combined with --no-data.`,
    );
  const resolveSettings = async () => {
    await loadKeys(invocation);
    return {
      ...(await resolveReadOnlySettings(invocation, signal)),
      allowsBackupConsumer: incremental || memoryStreams,
    };
  };
  const request = {
    ...(windowSize !== undefined && { windowSize: readWindowSize(windowSize) }),
    metricsFile: metricsFile && resolveLocalPath(metricsFile, 'write', '--metrics-file'),
    context: await resolveBackupName(invocation),
    backupFolder: directory,
    ...{ streams, exclude, data, consumers, parallel, incremental, memoryStreams, resolveSettings, workerFile },
    expectResets: flags['expect-resets'],
    checkMessages: flags.check === true,
    keepPartial: true,
    toolVersion: readVersion(),
  };
  return await runBackupJob(request, createEventLogger(invocation), signal);
}

function readWindowSize(text: string): number {
  const bytes = Number(/^\d+$/.test(text) ? text : parseSize(text));
  if (bytes >= 1 && bytes <= maxWindowBytes) return bytes;
  throw usageError('--window-size must be a size from 1 byte to 1GiB, such as 256KiB.');
}
