import { setTimeout as othersTurn } from 'node:timers/promises';
import type { ExtensionContext } from 'vscode';
import type { JetStreamBackupApi } from './api';
import type { Wired } from './wire';

let wired: Wired | undefined;

/** Reads the engine, reads the rest, and wires. Each is about a third of the time; other extensions have their turn in between. */
export async function activate(context: ExtensionContext): Promise<JetStreamBackupApi> {
  await import('../engine/index.js');
  await othersTurn();
  const { wire } = await import('./wire.js');
  await othersTurn();
  wired = wire(context);
  return wired.api;
}

/** VS Code waits for this for 5 s when a window closes or is loaded anew. */
export async function deactivate(): Promise<void> {
  await wired?.end();
}
