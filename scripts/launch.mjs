// Starts a repository script on a machine that has only git, npm and Node.js. This file runs before node_modules exists, so
// it uses only built-in modules. It installs the packages, then starts the script.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Root folder of the repository. */
export const root = dirname(dirname(fileURLToPath(import.meta.url)));

const isWindows = process.platform === 'win32';

const minNodeVersion = 26;

/**
 * Runs `script` (relative to scripts/) with this process's arguments, and forwards its exit code.
 * @param {string} script
 */
export async function launch(script) {
  try {
    requireSupportedNode();
    installPackages();
    process.exitCode = await runToCompletion(join(root, 'scripts', script), process.argv.slice(2));
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  }
}

function requireSupportedNode() {
  if (Number.parseInt(process.versions.node) >= minNodeVersion) return;
  throw new Error(
    `Node.js ${process.version} is too old: install Node.js ${minNodeVersion} or later (https://nodejs.org).`,
  );
}

function installPackages() {
  const modules = join(root, 'node_modules');
  if (existsSync(modules) && isInstalled(modules)) return;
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
 * @param {string} script
 * @param {string[]} args
 * @returns {Promise<number>} the exit code
 */
function runToCompletion(script, args) {
  // Make programs that the script starts by name resolve to this Node.js and the repository's own copies first.
  const path = [dirname(process.execPath), join(root, 'node_modules', '.bin'), process.env['PATH']].join(delimiter);
  const env = { ...process.env, PATH: path, ...buildProxyEnv() };
  const child = spawn(process.execPath, ['--enable-source-maps', script, ...args], {
    cwd: root,
    env,
    stdio: 'inherit',
  });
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
