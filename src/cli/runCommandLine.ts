import { existsSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import {
  BackupError,
  configureStorage,
  contextFolderName,
  exitCodes,
  isSetFolderName,
  reportError,
  runOperation,
  toPlainError,
  type OperationContext,
  type WorkerThreads,
} from '../engine';
import { joinPath } from '../engine/helpers';
import { applyAsOf } from './applyAsOf';
import { runApply } from './commands/apply';
import { runAssess } from './commands/assess';
import { runBackup } from './commands/backup';
import { runDrift, runExport } from './commands/configuration';
import { runCopy } from './commands/copy';
import { runDrill } from './commands/drill';
import { runGet } from './commands/get';
import { runList } from './commands/list';
import { runMessages } from './commands/messages';
import { runPrune } from './commands/prune';
import { runRepair } from './commands/repair';
import { runRestore } from './commands/restore';
import { runSalvage } from './commands/salvage';
import { runStatus } from './commands/status';
import { runVerify } from './commands/verify';
import type { CommandName } from './commandTable';
import { createKeyring } from './createKeyring';
import { createStorageAccess } from './createStorageAccess';
import { withCommandLines } from './formatNextStep';
import { createEventLogger, printOutcome, type Outcome } from './output';
import { readArguments, type Invocation } from './readArguments';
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
  messages: runMessages,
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
