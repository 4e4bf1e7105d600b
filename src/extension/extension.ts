import { setTimeout as othersTurn } from 'node:timers/promises';
import type { ExtensionContext } from 'vscode';
import type { JetStreamBackupApi } from './api';
import type { RunningExtension } from './wire';

let runningExtension: RunningExtension | undefined;

/**
 * Loads the engine, loads the rest of the extension, and wires the services. Each step takes about a third of the
 * activation time, so this yields to other extensions between steps.
 */
export async function activate(context: ExtensionContext): Promise<JetStreamBackupApi> {
  await import('../engine/index.js');
  await othersTurn();
  const { wire } = await import('./wire.js');
  await othersTurn();
  runningExtension = wire(context);
  return runningExtension.api;
}

/** Shuts the extension down. VS Code waits up to 5 s for this when a window closes or reloads. */
export async function deactivate(): Promise<void> {
  await runningExtension?.shutDown();
}
