// npm's "prepare" script: bundles the command-line tool when npm installs it from a git URL, or globally from a folder.
// It does nothing during "npm ci". It can run before node_modules exists, so it uses only built-in modules.
import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { root } from './launch.mjs';

const { env } = process;
const isGlobal = env['npm_config_global'] === 'true' || env['npm_config_location'] === 'global';
const isTemporaryClone = basename(root).startsWith('git-clone');
// For a git URL, npm runs this script twice: in a nested "npm install" inside the clone, then before it packs the clone.
const isNestedInstall = isTemporaryClone && realpathSync(env['INIT_CWD'] ?? root) === root;

if ((isGlobal || isTemporaryClone) && !isNestedInstall) {
  if (!existsSync(join(root, 'node_modules', 'esbuild'))) installBuildPackages();
  runNode('esbuild.mjs', '--production');
  if (isGlobal && isTemporaryClone) removeLinkToClone();
}

/** Installs the packages that the bundle needs. A global install does not provide them. */
function installBuildPackages() {
  const inThisFolder = ['--global=false', '--location=project', `--prefix=${root}`];
  runNode(env['npm_execpath'] ?? '', 'ci', ...inThisFolder, '--include=dev', '--ignore-scripts', '--no-audit');
}

/**
 * Works around a fault in npm 11. The nested install inherits `--global`, so it replaces the package's folder
 * with a link to the temporary clone. npm would then unpack the package through that link, delete the clone, and report
 * success.
 */
function removeLinkToClone() {
  const modules = process.platform === 'win32' ? 'node_modules' : join('lib', 'node_modules');
  const installed = join(env['npm_config_global_prefix'] ?? '', modules, env['npm_package_name'] ?? '');
  if (!existsSync(installed) || !lstatSync(installed).isSymbolicLink() || realpathSync(installed) !== root) return;
  unlinkSync(installed);
  mkdirSync(installed);
}

/** @param {string[]} args */
function runNode(...args) {
  execFileSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
}
