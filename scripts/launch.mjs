// Starts a repository script on a machine that has only git, npm and Node 20.18 or later. This file runs on that Node
// before node_modules exists, so it uses only built-in modules. It installs the packages, then starts Node 24 from the
// npm package `node`. VS Code also runs extensions on Node 24.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Root folder of the repository. */
export const root = dirname(dirname(fileURLToPath(import.meta.url)));

const isWindows = process.platform === 'win32';

/** Path of Node 24 from the npm package `node`. It exists once {@link launch} has installed the packages. */
export const node24Path = join(root, 'node_modules', 'node', 'bin', isWindows ? 'node.exe' : 'node');

/**
 * Runs `script` (relative to scripts/) on Node 24 with this process's arguments, and forwards its exit code.
 * @param {string} script
 */
export async function launch(script) {
  try {
    requireSupportedNode();
    installPackages();
    requireNode24();
    process.exitCode = await runToCompletion(join(root, 'scripts', script), process.argv.slice(2));
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  }
}

function requireSupportedNode() {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  if (major > 20 || (major === 20 && minor >= 18)) return;
  throw new Error(`Node ${process.version} is too old: install Node 20.18 or newer (https://nodejs.org).`);
}

function installPackages() {
  const modules = join(root, 'node_modules');
  if (existsSync(modules) && isInstalled(modules) && existsSync(node24Path)) return;
  if (existsSync(modules) && lstatSync(modules).isSymbolicLink()) {
    console.log(
      'packages: node_modules differs from package-lock.json, but is left unchanged because it is a symbolic link',
    );
    return;
  }
  console.log('packages: npm ci');
  // With NODE_ENV=production, npm would omit the dev dependencies that the scripts need.
  const result = spawnSync('npm', ['ci', '--include=dev'], {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
    shell: isWindows,
  });
  if (result.status === 0) return;
  const failureReason = result.error?.message ?? `exit code ${result.status}`;
  throw new Error(
    `"npm ci" failed (${failureReason}). See the output above. It needs npm and its registry (or a mirror set in .npmrc).`,
  );
}

/**
 * Returns whether node_modules matches package-lock.json, according to npm's record of the installed packages.
 * @param {string} modules
 */
function isInstalled(modules) {
  /** @typedef {{ packages: Record<string, { version?: string, optional?: boolean, devOptional?: boolean }> }} Lock */
  try {
    const lockfile = /** @type {Lock} */ (JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')));
    const installed = /** @type {Lock} */ (JSON.parse(readFileSync(join(modules, '.package-lock.json'), 'utf8')));
    return Object.entries(lockfile.packages).every(([path, entry]) => {
      if (path === '' || entry.optional || entry.devOptional) return true;
      return installed.packages[path]?.version === entry.version;
    });
  } catch {
    return false;
  }
}

/**
 * Throws if Node 24 is unavailable. An install script provides the binary, and npm may be configured to skip such
 * scripts.
 */
function requireNode24() {
  const result = existsSync(node24Path) ? spawnSync(node24Path, ['--version'], { encoding: 'utf8' }) : undefined;
  if (result?.stdout?.startsWith('v24.')) return;
  const statusText = result === undefined ? 'is missing' : `is ${result.stdout?.trim() || result.error?.message}`;
  throw new Error(
    `Node 24 (${node24Path}) ${statusText}. It comes with the install script of the npm package "node": allow install scripts\n` +
      '(npm config get ignore-scripts must print false) and run "npm ci" again.',
  );
}

/**
 * @param {string} script
 * @param {string[]} args
 * @returns {Promise<number>} the exit code
 */
function runToCompletion(script, args) {
  // Make programs that the script starts by name (npx, npm, node) resolve to the repository's own copies first.
  const path = [dirname(node24Path), join(root, 'node_modules', '.bin'), process.env['PATH']].join(delimiter);
  const env = { ...process.env, PATH: path, ...buildProxyEnv() };
  const child = spawn(node24Path, ['--enable-source-maps', script, ...args], { cwd: root, env, stdio: 'inherit' });
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) {
    // On Windows, the console also sends Ctrl-C to the child, and `kill` would terminate it before it can clean up.
    process.on(signal, () => (isWindows && signal === 'SIGINT') || child.kill(signal));
  }
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('exit', (code) => resolve(code ?? 1));
  });
}

/**
 * Returns the proxy environment variables. Node's fetch honors HTTPS_PROXY only with NODE_USE_ENV_PROXY. Localhost is
 * excluded because a proxy cannot reach the test servers.
 */
function buildProxyEnv() {
  const { env } = process;
  const noProxyHosts = [env['no_proxy'] || env['NO_PROXY'], 'localhost', '127.0.0.1'].filter(Boolean).join(',');
  const proxyFlagEnv = env['HTTPS_PROXY'] || env['https_proxy'] ? { NODE_USE_ENV_PROXY: '1' } : {};
  return { ...proxyFlagEnv, NO_PROXY: noProxyHosts, no_proxy: noProxyHosts };
}
