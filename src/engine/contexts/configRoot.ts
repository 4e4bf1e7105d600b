import { join } from 'node:path';
import { findHomeFolder } from '../disk/userFolders';

/**
 * Returns the folder that contains `nats/context`: `$XDG_CONFIG_HOME`, or else `.config` in the home folder. This
 * matches the NATS CLI, including on Windows and macOS. Returns undefined if the user has neither.
 */
export function configRoot(env: NodeJS.ProcessEnv = process.env): string | undefined {
  const home = findContextHome();
  return env['XDG_CONFIG_HOME'] || (home && join(home, '.config'));
}

/** Returns the home folder from the system's user database rather than `$HOME`, as the NATS CLI does. */
export function findContextHome(): string | undefined {
  return findHomeFolder('userDatabase');
}
