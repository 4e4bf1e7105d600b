import {
  BackupError,
  parseSize,
  previewBackup,
  runBackupJob,
  withJobMetrics,
  type ConnectionSettings,
  type OperationContext,
} from '../../engine';
import { withTimeout } from '../../engine/helpers';
import { runForAccounts } from '../accounts/runForAccounts';
import { findContext } from '../findContext';
import { hasConnectionFlags } from '../formatFlags';
import { readVersion } from '../installation';
import { warnOfResult, type Outcome } from '../output';
import { resolveLocalPath, usageError, type Invocation } from '../readArguments';
import { resolveBackupName, resolveReadOnlySettings } from '../resolveConnection';

type SharedOptions = Omit<Parameters<typeof runBackupJob>[0], 'context' | 'resolveSettings'> &
  Pick<Invocation, 'streams' | 'exclude'>;

const maxWindowBytes = 1024 ** 3;
/** Two accounts keep a small one from waiting for a large one. More would multiply the memory and the load of the servers. */
const task = { kind: 'backup', concurrency: 2, stallMs: 10_000 } as const;
/** Time for the pipes and programs that supply the credentials of one of several accounts. */
const credentialsTimeoutSeconds = 60;

export async function runBackup(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags } = invocation;
  const options = readOptions(invocation);
  const metricsFile = flags['metrics-file'] && resolveLocalPath(flags['metrics-file'], '--metrics-file');
  const buildRequest = async (each: Invocation) => ({ ...options, context: await resolveBackupName(each) });
  if (flags['dry-run']) {
    const run = async (each: Invocation, own: OperationContext) =>
      await previewBackup({ ...(await buildRequest(each)), settings: await resolveSettings(each, own) }, own);
    return (await runForAccounts(invocation, ctx, { ...task, success: 'Dry run: would back up', run })).outcome;
  }
  const run = async (each: Invocation, own: OperationContext) =>
    await runBackupJob({ ...(await buildRequest(each)), resolveSettings: () => resolveSettings(each, own) }, own);
  const { outcome, accounts } = await runForAccounts(invocation, ctx, { ...task, success: 'Backed up', run });
  const jobs = accounts.flatMap(({ context, isSkipped, own }) => (own && !isSkipped ? { context, job: own.job } : []));
  return metricsFile === undefined ? outcome : await withJobMetrics(outcome, metricsFile, jobs, ctx.signal);
}

function readOptions(invocation: Invocation): SharedOptions {
  const { directory, streams, exclude, data, consumers, parallel, flags } = invocation;
  const { 'window-size': windowSize } = flags;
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
  return {
    ...(windowSize !== undefined && { windowSize: readWindowSize(windowSize) }),
    backupFolder: directory,
    streams,
    exclude,
    data,
    consumers,
    parallel,
    incremental,
    memoryStreams,
    expectResets: flags['expect-resets'],
    checkMessages: flags.check === true,
    keepPartial: true,
    skipsUnused: invocation.selection !== undefined,
    isAttended: process.stdin.isTTY && process.stderr.isTTY,
    toolVersion: readVersion(),
  };
}

async function resolveSettings(
  invocation: Invocation,
  { keyring, signal }: OperationContext,
): Promise<ConnectionSettings> {
  // Read the key files here, so that an unreadable one is recorded as a failed run.
  await keyring.recipients();
  const abandoned = new AbortController();
  const reading = resolveReadOnlySettings(invocation, AbortSignal.any([signal, abandoned.signal]));
  const text = `The credentials did not arrive within ${credentialsTimeoutSeconds} s. Check the files and programs that the context names.`;
  const settings =
    invocation.account === undefined
      ? await reading
      : await withTimeout(reading, credentialsTimeoutSeconds * 1000, () => new BackupError('timeout', text)).finally(
          () => abandoned.abort(),
        );
  return {
    ...settings,
    allowsBackupConsumer: true,
    overridesContext: hasConnectionFlags(invocation.flags) && (await findContext(invocation)) !== undefined,
  };
}

function readWindowSize(text: string): number {
  const bytes = Number(/^\d+$/.test(text) ? text : parseSize(text));
  if (bytes >= 1 && bytes <= maxWindowBytes) return bytes;
  throw usageError('--window-size must be a size from 1 byte to 1GiB, such as 256KiB.');
}
