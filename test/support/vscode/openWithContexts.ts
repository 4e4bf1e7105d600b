import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { writeContextFiles } from './contextFiles';
import { openVscode, type VscodeOptions } from './servedVscode';
import type { VscodePage } from './vscodePage';

/**
 * Opens VS Code on the `workspace` subfolder of a test's folder, with the test's own contexts in the `config`
 * subfolder.
 *
 * @param contexts Fields by context name. See {@link writeContextFiles}.
 */
export async function openWithContexts(
  folder: string,
  contexts: Parameters<typeof writeContextFiles>[1],
  options: Omit<VscodeOptions, 'workspace' | 'env'> = {},
): Promise<VscodePage> {
  const workspace = join(folder, 'workspace');
  const config = join(folder, 'config');
  writeContextFiles(config, contexts);
  mkdirSync(workspace, { recursive: true });
  return await openVscode({ workspace, env: { XDG_CONFIG_HOME: config }, theme: 'dark', ...options });
}
