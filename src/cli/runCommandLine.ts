import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import {
  BackupError,
  configureStorage,
  contextFolderName,
  exitCodes,
  isSetFolderName,
  parseRecipients,
  readIdentityFile,
  readRecipientsFile,
  recipientsOf,
  reportError,
  runOperation,
  toPlainError,
  type Keyring,
  type OperationContext,
  type S3Settings,
  type StorageAccess,
  type WorkerThreads,
} from '../engine';
import { isServerSideEncryption, joinPath } from '../engine/helpers';
import { applyAsOf } from './applyAsOf';
import { runApply } from './commands/apply';
import { runAssess } from './commands/assess';
import { runBackup } from './commands/backup';
import { runDrift, runExport } from './commands/configuration';
import { runCopy } from './commands/copy';
import { runDrill } from './commands/drill';
import { runGet } from './commands/get';
import { runList } from './commands/list';
import { runPrune } from './commands/prune';
import { runRepair } from './commands/repair';
import { runRestore } from './commands/restore';
import { runSalvage } from './commands/salvage';
import { runStatus } from './commands/status';
import { runVerify } from './commands/verify';
import type { CommandName } from './commandTable';
import { withCommandLines } from './formatNextStep';
import { workerFile } from './installation';
import { createEventLogger, printOutcome, type Outcome } from './output';
import { readArguments, resolveLocalPath, usageError, type Invocation } from './readArguments';
import { resolveBackupName } from './resolveConnection';
import { needsRelaunch } from './startup/needsRelaunch';
import { relaunch } from './startup/relaunch';
import { interpretFlags } from './usage/interpretFlags';
import { suggestCorrection } from './usage/suggestCorrection';

/** Runs a command to completion. Throws a BackupError if the command cannot start. */
type CommandRunner = (invocation: Invocation, ctx: OperationContext) => Promise<Outcome>;

const runners: Record<CommandName, CommandRunner> = {
  backup: runBackup,
  restore: runRestore,
  repair: runRepair,
  list: runList,
  verify: runVerify,
  drill: runDrill,
  get: runGet,
  prune: runPrune,
  status: runStatus,
  copy: runCopy,
  export: runExport,
  drift: runDrift,
  apply: runApply,
  assess: runAssess,
  salvage: runSalvage,
};

/** Runs a command, prints its outcome and returns the exit code. */
export async function runCommandLine(args: string[], threads: WorkerThreads): Promise<number> {
  let outcome: Outcome;
  try {
    const parsed = readArguments(args);
    const signal = createTerminationSignal();
    if (needsRelaunch()) return await relaunch(signal);
    const invocation = interpretFlags(parsed);
    const { command } = invocation;
    configureStorage(createStorageAccess(invocation));
    const keyring = createKeyring(invocation, threads, signal);
    const ctx = { signal, emit: createEventLogger(invocation), threads, keyring };
    // Reject an unreadable key file before any work. A backup does so itself, because it records its failure.
    if (command !== 'backup') await ctx.keyring.recipients();
    const resolved = applyAsOf(await resolveSetName(invocation));
    const result = await runOperation(ctx, (each) => runners[command](resolved, each)).catch(toErrorOutcome);
    outcome = await withCommandLines(resolved, result, signal);
  } catch (error) {
    const nextSteps = await suggestCorrection(args);
    outcome = { ...toErrorOutcome(error), ...(nextSteps.length > 0 && { nextSteps }) };
  }
  // Check the raw arguments, so that `--json` also applies if they could not be parsed.
  printOutcome(outcome, args.includes('--json'));
  return exitCodes[outcome.status];
}

function toErrorOutcome(error: unknown): Outcome {
  return { ...reportError(error), error: toPlainError(error) };
}

/**
 * Returns a signal that aborts on SIGINT, SIGTERM or SIGHUP, so that even a closed terminal leaves no stream paused. A
 * second signal has no further effect, because `timeout` and npm send each signal twice.
 */
function createTerminationSignal(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => controller.abort());
  return controller.signal;
}

/**
 * Replaces a source that is a set's name, as `list` prints it, with the set's path in the location. A file or folder of
 * that name in the working directory takes precedence.
 *
 * @throws BackupError `invalidOption` if neither a context nor `--name` selects the backups; `fileAccess`
 */
async function resolveSetName(invocation: Invocation): Promise<Invocation> {
  const { command, source, directory } = invocation;
  if (command === 'export' || command === 'salvage' || source === undefined || existsSync(source)) return invocation;
  if (dirname(source) !== process.cwd()) return invocation;
  const name = basename(source);
  const findSet = async () => joinPath(directory, contextFolderName(await resolveBackupName(invocation)), name);
  if (isSetFolderName(name)) return { ...invocation, source: await findSet() };
  // Any other name is either a renamed set or a mistyped path.
  const renamed = await findSet().catch(() => undefined);
  if (renamed !== undefined && existsSync(renamed)) return { ...invocation, source: renamed };
  // In restic, this word selects the newest snapshot.
  if (name === 'latest' && ['restore', 'verify', 'drill'].includes(command))
    throw new BackupError('fileAccess', `${source} does not exist. To ${command} the latest backup, omit the source.`);
  return invocation;
}

/**
 * Returns the access to object storage that the flags describe. It applies to every bucket of the command.
 *
 * @throws BackupError `invalidOption`
 */
function createStorageAccess({ flags, allowPrograms }: Invocation): StorageAccess {
  if (flags['s3-path-style'] && flags['no-s3-path-style'])
    throw usageError('Use either --s3-path-style or --no-s3-path-style.');
  const { 's3-sse': serverSideEncryption, 's3-sse-kms-key-id': kmsKeyId } = flags;
  if (serverSideEncryption !== undefined && !isServerSideEncryption(serverSideEncryption))
    throw usageError('--s3-sse must be AES256 or aws:kms.');
  if (serverSideEncryption === 'AES256' && kmsKeyId !== undefined)
    throw usageError('--s3-sse-kms-key-id needs --s3-sse aws:kms, not AES256.');
  const settings: S3Settings = {
    endpoint: flags['s3-endpoint'],
    region: flags['s3-region'],
    profile: flags['s3-profile'],
    pathStyle: flags['no-s3-path-style'] ? false : flags['s3-path-style'],
    usesInstanceMetadata: flags['s3-instance-metadata'],
    serverSideEncryption,
    kmsKeyId,
  };
  // The command is not quoted, because its arguments may contain secrets.
  const refusal = 'The AWS profile gets its credentials from a program. To allow it, pass --allow-programs.';
  return {
    workerFile,
    settingsOf: () => Promise.resolve(settings),
    approveProgram: () =>
      allowPrograms ? Promise.resolve() : Promise.reject(new BackupError('storageDenied', refusal)),
  };
}

interface Keys {
  identities: string[];
  recipients: string[];
}

/**
 * Creates the keyring that the flags specify. Its first use reads all key files, and fails if any is unreadable. No file
 * is read again, so each can be a pipe.
 */
function createKeyring(invocation: Invocation, threads: WorkerThreads, signal: AbortSignal): Keyring {
  let keys: Promise<Keys> | undefined;
  let ownRecipients: Promise<string[]> | undefined;
  const load = () => (keys ??= readKeys(invocation, signal));
  return {
    recipients: async () => (await load()).recipients,
    identities: async () => (await load()).identities,
    ownRecipients: () => (ownRecipients ??= load().then(({ identities }) => recipientsOf(threads, identities))),
    missingKeyHint: "Specify a matching private key with --identity. The set's manifest.json lists its public keys.",
  };
}

/** @throws BackupError `invalidOption`, `fileAccess`, `limitExceeded`, `cancelled` */
async function readKeys({ flags }: Invocation, signal: AbortSignal): Promise<Keys> {
  const readFiles = async (flag: 'identity' | 'recipients-file', read: typeof readIdentityFile) => {
    const keys: string[][] = [];
    // One at a time, so that a pipe that is still open cannot keep the process alive after another file has failed.
    for (const path of flags[flag] ?? [])
      keys.push(await read(resolveLocalPath(path, 'read', `--${flag}`), { allowPipes: true, signal }));
    return keys.flat();
  };
  return {
    identities: await readFiles('identity', readIdentityFile),
    recipients: [
      ...(flags.recipient ?? []).flatMap((text) => parseRecipients(text, '--recipient')),
      ...(await readFiles('recipients-file', readRecipientsFile)),
    ],
  };
}
