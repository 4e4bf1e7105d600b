import {
  backup,
  compareConfiguration,
  configurationFolderOf,
  forwardRunEvents,
  newestSetOf,
  reportBackup,
  reportDrift,
  reportVerification,
  verifyBackup,
} from '../engine';
import { resolveContextName, resolveReadOnlySettings } from './resolveContextName';
import { readVersion, workerFile } from './installation';
import { createLog, type Outcome } from './output';
import type { Invocation } from './readArguments';

/**
 * Runs a command to completion.
 *
 * @throws BackupError if the command cannot start.
 */
export function runCommand(invocation: Invocation, signal: AbortSignal): Promise<Outcome> {
  return { backup: backUp, verify, drift: checkDrift }[invocation.command](invocation, signal);
}

async function backUp(invocation: Invocation, signal: AbortSignal): Promise<Outcome> {
  const { directory, streams, data, consumers, parallel, quiet } = invocation;
  const request = {
    settings: await resolveReadOnlySettings(invocation, signal),
    backupFolder: directory,
    ...(streams && { streams }),
    data,
    consumers,
    checkMessages: false,
    keepPartial: true,
    parallel,
    workerFile,
    toolVersion: readVersion(),
  };
  const result = await forwardRunEvents(backup(request, signal), createLog(quiet));
  return { ...reportBackup(result), result };
}

async function verify(invocation: Invocation, signal: AbortSignal): Promise<Outcome> {
  const { directory, parallel, quiet } = invocation;
  const source = invocation.source ?? (await newestSetOf(directory, await resolveContextName(invocation)));
  const result = await forwardRunEvents(verifyBackup({ source, parallel, workerFile }, signal), createLog(quiet));
  return { ...reportVerification(result), result };
}

async function checkDrift(invocation: Invocation, signal: AbortSignal): Promise<Outcome> {
  const { directory, streams, quiet } = invocation;
  const settings = await resolveReadOnlySettings(invocation, signal);
  const source = invocation.source ?? configurationFolderOf(directory, settings.context);
  const request = { settings, source, ...(streams && { streams }), workerFile };
  const { pairs, problems } = await forwardRunEvents(compareConfiguration(request, signal), createLog(quiet));
  const result = { compared: pairs.map(({ compared }) => compared), problems };
  return { ...reportDrift(result, streams), result };
}
