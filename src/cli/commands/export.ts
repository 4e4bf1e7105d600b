import { backupConfiguration, expandStreamSelection, forwardRunEvents, assessExport } from '../../engine';
import { findDefaultConfigurationFolder } from '../locations';
import { createEventLogger, type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { resolveReadOnlySettings, unnamedServer } from '../resolveConnection';

export async function runExport(invocation: Invocation, signal: AbortSignal): Promise<Outcome> {
  const settings = await resolveReadOnlySettings(invocation, signal, invocation.source && unnamedServer);
  const directory = invocation.source ?? findDefaultConfigurationFolder(invocation, settings.context);
  const streams = await expandStreamSelection(invocation, { settings }, signal);
  const run = backupConfiguration({ settings, directory, ...(streams && { streams }) }, signal);
  const result = await forwardRunEvents(run, createEventLogger(invocation));
  return { ...assessExport(result), result };
}
