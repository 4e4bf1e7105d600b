// Finds or installs an exact version of a program. Sources, in order: an environment variable, PATH, the cache, the
// official release, Go and Debian.
import {
  chmodSync,
  closeSync,
  copyFileSync,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { alone } from './alone.mjs';
import { cacheFolder, fillCacheFolder } from './cache.mjs';
import { downloadProgram } from './download.mjs';
import { onPath } from './onPath.mjs';
import { runProgram, runProgramOk } from './runProgram.mjs';
import { messageOf, logStatus, timed } from './say.mjs';

/**
 * @typedef {object} Binary
 * @property {string} name Name of the program and of its cache folder.
 * @property {string} version
 * @property {string} variable Environment variable that can override the path.
 * @property {import('./download.mjs').Release} release
 * @property {string} goPackage
 * @property {string} [debianPackage]
 */

/** Error for a program that could not be obtained. The message explains how to install it. */
export class UnavailableError extends Error {}

/**
 * Returns the absolute path of a program, and installs it if necessary. Throws {@link UnavailableError}.
 * @param {Binary} binary
 * @returns {Promise<string>}
 */
export async function getBinary(binary) {
  const given = process.env[binary.variable];
  if (given) return await checked(binary, onPath(given)[0] ?? resolve(given), `from ${binary.variable}`);
  for (const path of onPath(binary.name)) {
    if (isBinary(path) && (await versionOf(path)) === binary.version) return path;
  }
  const folder = join(cacheFolder(), binary.name, binary.version);
  const cached = join(folder, fileName(binary));
  if (existsSync(cached)) return await checked(binary, cached, 'in the cache');
  await alone(`${binary.name}-${binary.version}`, async () => {
    // Another clone may have installed it while this process waited for the lock.
    if (!existsSync(cached)) await install(binary, folder);
  });
  if (existsSync(cached)) return cached;
  throw new UnavailableError(
    `Could not install ${binary.name} ${binary.version} (see above). Put it on the PATH or at ${cached}, or set ` +
      `${binary.variable} to its path. To build it with Go: go install ${binary.goPackage}@v${binary.version}`,
  );
}

/**
 * Tries each installation method in order, and logs the reason for each failure.
 * @param {Binary} binary
 * @param {string} folder
 */
async function install(binary, folder) {
  for (const [way, get] of /** @type {const} */ ([
    [`the release ${binary.release.url}`, fromRelease],
    [`go install ${binary.goPackage}@v${binary.version}`, fromGo],
    [`the Debian package ${binary.debianPackage}`, fromDebian],
  ])) {
    if (get === fromDebian && (binary.debianPackage === undefined || process.platform !== 'linux')) continue;
    try {
      await timed(topic(binary), `trying ${way}`, () =>
        fillCacheFolder(folder, async (temporary) => {
          await get(binary, temporary);
          await checked(binary, join(temporary, fileName(binary)), `from ${way}`);
        }),
      );
      return;
    } catch (error) {
      logStatus(topic(binary), `failed: ${messageOf(error)}`);
    }
  }
}

/**
 * @param {Binary} binary
 * @param {string} folder
 */
async function fromRelease(binary, folder) {
  const content = await downloadProgram(binary.release, fileName(binary));
  writeFileSync(join(folder, fileName(binary)), content, { mode: 0o755 });
}

/** Environment that clears the developer's own Go settings, such as a cross-compilation target. */
const plainGo = { GOFLAGS: '', GOOS: '', GOARCH: '', GOEXPERIMENT: '', GO111MODULE: '', HOME: homedir() };

/**
 * @param {Binary} binary
 * @param {string} folder
 */
async function fromGo(binary, folder) {
  const options = { env: { GOBIN: folder, ...plainGo } };
  const build = () => runProgramOk('go', ['install', `${binary.goPackage}@v${binary.version}`], options);
  // Build one at a time. Each build uses every core, and the next one reuses shared dependencies from Go's cache.
  await alone('go-install', build);
}

/**
 * Extracts the program from its Debian package, which needs neither a system installation nor root.
 * @param {Binary} binary
 * @param {string} folder
 */
async function fromDebian(binary, folder) {
  const name = binary.debianPackage ?? binary.name;
  if (!(await debianVersion(name)) && process.getuid?.() === 0) await runProgram('apt-get', ['update']);
  const version = await debianVersion(name);
  if (version === undefined) throw new Error('the package is not available');
  if (!version.startsWith(`${binary.version}-`)) throw new Error(`the package has version ${version}`);
  const temporary = mkdtempSync(join(tmpdir(), 'debian-'));
  try {
    // apt downloads as an unprivileged user, who needs write access here.
    chmodSync(temporary, 0o777);
    await runProgramOk('apt-get', ['download', name], { cwd: temporary });
    const file = readdirSync(temporary).find((each) => each.endsWith('.deb')) ?? '';
    await runProgramOk('dpkg', ['-x', join(temporary, file), join(temporary, 'files')]);
    const candidatePaths = ['usr/bin', 'usr/sbin'].map((each) => join(temporary, 'files', each, binary.name));
    const program = candidatePaths.find((each) => existsSync(each));
    if (program === undefined) throw new Error(`${file} does not contain ${binary.name}`);
    copyFileSync(program, join(folder, fileName(binary)));
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

/** @param {string} name */
async function debianVersion(name) {
  const { output } = await runProgram('apt-cache', ['policy', name], { env: { LC_ALL: 'C' } });
  const version = /Candidate: (?:\d+:)?(\S+)/.exec(output)?.[1];
  return version === '(none)' ? undefined : version;
}

/**
 * @param {Binary} binary
 * @param {string} path
 * @param {string} where
 */
async function checked(binary, path, where) {
  const version = await versionOf(path);
  if (version === binary.version) return path;
  const statusText = version === undefined ? 'does not run' : `is version ${version}`;
  throw new UnavailableError(`${path} (${where}) ${statusText}; ${binary.name} ${binary.version} is needed`);
}

/**
 * @param {string} program
 * @returns {Promise<string | undefined>}
 */
async function versionOf(program) {
  const { code, output } = await runProgram(program, ['--version']);
  return code === 0 ? /\bv?(\d+\.\d+\.\d+)/.exec(output)?.[1] : undefined;
}

/**
 * Returns whether a file is a real binary rather than a version manager's shim script. Tests read the binary's
 * contents, and a signal sent to a shim would reach only the shell.
 * @param {string} path
 */
function isBinary(path) {
  try {
    const file = openSync(path, 'r');
    const start = Buffer.alloc(2);
    readSync(file, start);
    closeSync(file);
    return start.toString('latin1') !== '#!';
  } catch {
    return false;
  }
}

/** @param {Binary} binary */
function fileName(binary) {
  return process.platform === 'win32' ? `${binary.name}.exe` : binary.name;
}

/** @param {Binary} binary */
function topic(binary) {
  return `${binary.name} ${binary.version}`;
}
