import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { extract } from 'tar';
import { root } from '../launch.mjs';
import { cacheFolder, fillCacheFolder } from './cache.mjs';
import { runProgram, runProgramOrThrow } from './runProgram.mjs';
import { runTimed } from './say.mjs';

/**
 * Returns the folder with the `dist` and `package.json` of a commit. The commit's own script bundles it once, with its own
 * packages.
 * @param {string} revision
 */
export async function getReleaseTool(revision) {
  const found = await runProgram('git', ['rev-parse', '--verify', '--quiet', `${revision}^{commit}`], { cwd: root });
  if (found.code !== 0)
    throw new Error(`This clone has no commit "${revision}". If it is shallow, run "git fetch --unshallow".`);
  const commit = found.output.trim();
  const folder = join(cacheFolder(), 'jetstream-backup', commit);
  if (existsSync(folder)) return folder;
  await runTimed('release', `bundling ${revision}`, () => fillCacheFolder(folder, (target) => bundle(commit, target)));
  return folder;
}

/**
 * @param {string} commit
 * @param {string} target
 */
async function bundle(commit, target) {
  const source = join(target, 'source');
  const file = join(source, 'source.tar');
  mkdirSync(source);
  await runProgramOrThrow('git', ['archive', '--output', file, commit], { cwd: root });
  await extract({ file, cwd: source });
  await runProgramOrThrow('npm', ['ci', '--include=dev', '--ignore-scripts', '--no-audit'], { cwd: source });
  await runProgramOrThrow(process.execPath, ['esbuild.mjs', '--production'], { cwd: source });
  for (const name of ['dist', 'package.json']) renameSync(join(source, name), join(target, name));
  rmSync(source, { recursive: true });
}
