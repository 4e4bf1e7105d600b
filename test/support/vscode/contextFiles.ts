import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Writes context files in the format of the NATS CLI.
 *
 * @param configHome Value of `XDG_CONFIG_HOME`.
 * @param contexts Fields by context name. A string is written verbatim, even if it is invalid.
 */
export function writeContextFiles(configHome: string, contexts: Record<string, object | string>): void {
  const folder = join(configHome, 'nats', 'context');
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const [name, fields] of Object.entries(contexts)) {
    const text = typeof fields === 'string' ? fields : JSON.stringify(fields);
    writeFileSync(join(folder, `${name}.json`), text, { mode: 0o600 });
  }
}
