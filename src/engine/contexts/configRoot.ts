import { homedir, userInfo } from 'node:os';
import { join } from 'node:path';

/**
 * Returns the folder that contains `nats/context`: `$XDG_CONFIG_HOME`, or else `.config` in the home folder. This
 * matches the NATS CLI, including on Windows and macOS.
 */
export function configRoot(env: NodeJS.ProcessEnv = process.env): string {
  return env['XDG_CONFIG_HOME'] || join(homeFolder(), '.config');
}

/** Returns the home folder from the system's user database rather than `$HOME`, as the NATS CLI does. */
export function homeFolder(): string {
  try {
    return userInfo().homedir || homedir();
  } catch {
    // The user has no entry in the user database, as in some containers.
    return homedir();
  }
}
