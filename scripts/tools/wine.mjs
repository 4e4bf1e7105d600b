// Wine and Windows builds of Node.js, with which test/windows runs the product's Windows code on Linux.
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import versions from '../versions.json' with { type: 'json' };
import { alone } from './alone.mjs';
import { UnavailableError } from './binary.mjs';
import { cacheFolder, fillCacheFolder } from './cache.mjs';
import { condaForgeSources } from './sources/condaForge.mjs';
import { installDebianPackages } from './sources/debian.mjs';
import { downloadProgram } from './sources/download.mjs';
import { findOnPath } from './onPath.mjs';
import { runProgramOrThrow } from './runProgram.mjs';
import { logStatus, messageOf, runTimed } from './say.mjs';

export const canRunWine = process.platform === 'linux' && process.arch === 'x64';

/**
 * Returns the environment variables for test/windows, and installs the programs if necessary. Throws
 * `UnavailableError`.
 * @returns {Promise<NodeJS.ProcessEnv>} See test/windows/wine.ts.
 */
export async function getWindowsPrograms() {
  if (!canRunWine)
    throw new UnavailableError(`The Wine tests need Linux on x64, but this is ${process.platform} on ${process.arch}.`);
  const wine = await getWine();
  /** @type {NodeJS.ProcessEnv} */
  const env = { WINE: wine, JETSTREAM_TEST_WINE_PREFIX: await getPrefix(wine) };
  for (const version of versions.windowsNode) env[windowsNodeVariable(version)] = await getWindowsNode(version);
  return env;
}

/** Returns the path of Wine. Sources, in order: the WINE variable, PATH and, as root, Debian's packages. */
async function getWine() {
  await installDebianPackages('Wine', ['wine', 'wine64'], findWine);
  const wine = findWine();
  if (wine !== undefined) return wine;
  throw new UnavailableError(
    'Wine was not found. Install it (Debian: apt-get install wine wine64), or set WINE to its path.',
  );
}

function findWine() {
  return process.env['WINE'] || findOnPath('wine')[0];
}

/**
 * Returns the path of a Wine prefix that reports Windows 10, because Node.js does not start on Wine's default version.
 * @param {string} wine
 */
async function getPrefix(wine) {
  const folder = join(cacheFolder(), 'wine', 'windows-10');
  const create = async (/** @type {string} */ prefix) => {
    // The overrides keep Wine from offering to download Mono and Gecko, and from adding entries to the user's menus.
    const overrides = 'mscoree,mshtml,winemenubuilder.exe=';
    const env = { WINEPREFIX: prefix, WINEDEBUG: '-all', WINEDLLOVERRIDES: overrides, DISPLAY: '' };
    await runProgramOrThrow(wine, ['winecfg', '-v', 'win10'], { env });
    // The Wine server writes the registry when it exits.
    await runProgramOrThrow(join(wine, '..', 'wineserver'), ['--wait'], { env });
  };
  await alone('wine', async () => {
    if (!existsSync(folder)) await runTimed('Wine', 'creating a prefix', () => fillCacheFolder(folder, create));
  }).catch((error) => {
    throw new UnavailableError(`Could not create a Wine prefix: ${messageOf(error)}`, { cause: error });
  });
  return folder;
}

/** @param {string} version */
function windowsNodeVariable(version) {
  return `WINDOWS_NODE_${version.replaceAll('.', '_')}`;
}

/**
 * Returns the path of node.exe. Sources, in order: its environment variable, the cache, conda-forge if micromamba is on
 * PATH, and the official release.
 * @param {string} version
 */
async function getWindowsNode(version) {
  const variable = windowsNodeVariable(version);
  const overridePath = process.env[variable];
  if (overridePath) return overridePath;
  const topic = `Node.js ${version} for Windows`;
  const folder = join(cacheFolder(), 'windows-node', version);
  for (const { label, install } of listNodeSources(version)) {
    await alone('windows-node', async () => {
      if (!existsSync(folder)) await runTimed(topic, `trying ${label}`, () => fillCacheFolder(folder, install));
    }).catch((error) => logStatus(topic, `failed: ${messageOf(error)}`));
  }
  if (existsSync(folder)) return join(folder, 'node.exe');
  throw new UnavailableError(`Could not install ${topic} (see above). Set ${variable} to the path of its node.exe.`);
}

/**
 * @param {string} version
 * @returns {import('./anyVersion.mjs').Source[]}
 */
function listNodeSources(version) {
  const base = `https://nodejs.org/dist/v${version}`;
  const release = { url: `${base}/node-v${version}-win-x64.zip`, sums: `${base}/SHASUMS256.txt` };
  /** @type {import('./anyVersion.mjs').Source} */
  const official = {
    label: `the release ${release.url}`,
    install: async (folder) => writeFileSync(join(folder, 'node.exe'), await downloadProgram(release, 'node.exe')),
  };
  return [...condaForgeSources('nodejs', version, 'node.exe', 'win-64'), official];
}
