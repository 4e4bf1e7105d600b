// Provides VS Code Server, the browser-based build inside the npm package `code-server`. It is used for click tests,
// and on machines that cannot reach the download host of desktop VS Code.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { extract } from 'tar';
import versions from '../versions.json' with { type: 'json' };
import { alone } from './alone.mjs';
import { cacheFolder, fillCacheFolder } from './cache.mjs';
import { runProgram, runProgramOrThrow } from './runProgram.mjs';
import { logStatus, runTimed } from './say.mjs';

const logTopic = `VS Code server (code-server ${versions.codeServer})`;

/**
 * Returns the folder of VS Code Server, and installs it into the cache if necessary.
 * @returns {Promise<string>}
 */
export async function getVscodeServer() {
  const folder = join(cacheFolder(), 'code-server', versions.codeServer);
  const server = join(folder, 'lib', 'vscode');
  const serverExists = () => existsSync(join(server, 'out', 'server-main.js'));
  const installIfMissing = async () => {
    // Another process may have installed VS Code Server while this process waited for the lock.
    if (!serverExists()) await fillCacheFolder(folder, install);
  };
  if (!serverExists())
    await runTimed(logTopic, 'downloading from the npm registry', () => alone('code-server', installIfMissing));
  return server;
}

/** @param {string} folder */
async function install(folder) {
  const unpacked = join(folder, 'lib', 'vscode');
  await mkdir(unpacked, { recursive: true });
  const packArgs = ['pack', `code-server@${versions.codeServer}`, '--pack-destination', folder];
  await runProgramOrThrow('npm', packArgs, { cwd: folder });
  const archive = join(folder, `code-server-${versions.codeServer}.tgz`);
  const hash = createHash('sha512').update(readFileSync(archive)).digest('base64');
  if (`sha512-${hash}` !== versions.codeServerIntegrity) {
    throw new Error(
      `code-server ${versions.codeServer} from the npm registry does not match the hash in versions.json`,
    );
  }
  await extract({ file: archive, cwd: dirname(dirname(unpacked)), strip: 1, filter: isVscodeEntry });
  rmSync(archive);
  // The package's shrinkwrap file pins its dependencies, but npm 12 reads it only under the name of a lockfile.
  renameSync(join(unpacked, 'npm-shrinkwrap.json'), join(unpacked, 'package-lock.json'));
  const installArgs = ['install', '--omit=dev', '--ignore-scripts', '--no-audit', '--no-fund'];
  // The package allows the build script of one version of its logger. npm 12 reads that version from the lockfile's URL.
  const keepUrls = '--omit-lockfile-registry-resolved=false';
  await runProgramOrThrow('npm', [...installArgs, keepUrls], { cwd: unpacked });
  await compileLogger(unpacked);
}

/** @param {string} path Path inside the package. */
function isVscodeEntry(path) {
  return path.startsWith('package/lib/vscode/');
}

/**
 * Compiles the native logger module if a compiler is available. Without it, every output channel is blank. No other
 * native module is compiled.
 * @param {string} server
 */
async function compileLogger(server) {
  // The module uses only the stable Node-API, so headers from any Node version work. If none are installed, they are
  // downloaded.
  const headers = ['/usr', '/usr/local'].find((prefix) => existsSync(join(prefix, 'include', 'node', 'node_api.h')));
  const env = {
    JOBS: 'max',
    npm_config_ignore_scripts: 'false',
    ...(headers === undefined ? {} : { npm_config_nodedir: headers }),
  };
  const { code } = await runProgram('npm', ['rebuild', '@vscode/spdlog'], { cwd: server, env });
  const native = join(server, 'node_modules', '@vscode', 'spdlog', 'build', 'Release', 'spdlog.node');
  if (code === 0 && existsSync(native)) return;
  const requirementsHint = 'this requires a C++ compiler, make, Python and the Node.js headers';
  logStatus(logTopic, `could not compile its file logger (${requirementsHint}), so output channels will be blank`);
}
