// Finds or installs an exact version of a program. Sources, in order: an environment variable, PATH, the cache, the
// official release, Go and Debian.
import { closeSync, existsSync, openSync, readSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { alone } from './alone.mjs';
import { cacheFolder, fillCacheFolder } from './cache.mjs';
import { extractDebianProgram } from './sources/debian.mjs';
import { downloadProgram } from './sources/download.mjs';
import { findOnPath } from './onPath.mjs';
import { runProgram, runProgramOrThrow } from './runProgram.mjs';
import { messageOf, logStatus, runTimed } from './say.mjs';

/**
 * @typedef {object} Binary
 * @property {string} name Name of the program and of its cache folder.
 * @property {string} version
 * @property {string} variable Environment variable that can override the path.
 * @property {import('./sources/download.mjs').Release} release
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
  const overridePath = process.env[binary.variable];
  if (overridePath)
    return await verifyBinaryVersion(
      binary,
      findOnPath(overridePath)[0] ?? resolve(overridePath),
      `from ${binary.variable}`,
    );
  for (const path of findOnPath(binary.name)) {
    if (isBinary(path) && (await readProgramVersion(path)) === binary.version) return path;
  }
  const folder = join(cacheFolder(), binary.name, binary.version);
  const cached = join(folder, fileName(binary));
  if (existsSync(cached)) return await verifyBinaryVersion(binary, cached, 'in the cache');
  await alone(`${binary.name}-${binary.version}`, async () => {
    // Another process may have installed the program while this process waited for the lock.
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
  for (const [sourceLabel, installFromSource] of /** @type {const} */ ([
    [`the release ${binary.release.url}`, installFromRelease],
    [`go install ${binary.goPackage}@v${binary.version}`, installFromGo],
    [`the Debian package ${binary.debianPackage}`, installFromDebian],
  ])) {
    if (installFromSource === installFromDebian && (binary.debianPackage === undefined || process.platform !== 'linux'))
      continue;
    try {
      await runTimed(logTopicOf(binary), `trying ${sourceLabel}`, () =>
        fillCacheFolder(folder, async (temporary) => {
          await installFromSource(binary, temporary);
          await verifyBinaryVersion(binary, join(temporary, fileName(binary)), `from ${sourceLabel}`);
        }),
      );
      return;
    } catch (error) {
      logStatus(logTopicOf(binary), `failed: ${messageOf(error)}`);
    }
  }
}

/**
 * @param {Binary} binary
 * @param {string} folder
 */
async function installFromRelease(binary, folder) {
  const content = await downloadProgram(binary.release, fileName(binary));
  writeFileSync(join(folder, fileName(binary)), content, { mode: 0o755 });
}

/** Environment that clears the developer's own Go settings, such as a cross-compilation target. */
const cleanGoEnv = { GOFLAGS: '', GOOS: '', GOARCH: '', GOEXPERIMENT: '', GO111MODULE: '', HOME: homedir() };

/**
 * @param {Binary} binary
 * @param {string} folder
 */
async function installFromGo(binary, folder) {
  // Go downloads a newer toolchain if the package requires one.
  const options = { env: { GOBIN: folder, GOTOOLCHAIN: 'auto', ...cleanGoEnv } };
  const withoutDebugInfo = ['-gcflags=all=-dwarf=false', '-ldflags=-s -w'];
  const build = () =>
    runProgramOrThrow('go', ['install', ...withoutDebugInfo, `${binary.goPackage}@v${binary.version}`], options);
  // Build one at a time. Each build uses every core, and the next one reuses shared dependencies from Go's cache.
  await alone('go-install', build);
}

/**
 * @param {Binary} binary
 * @param {string} folder
 */
function installFromDebian(binary, folder) {
  return extractDebianProgram(binary.debianPackage ?? binary.name, binary.name, folder, binary.version);
}

/**
 * @param {Binary} binary
 * @param {string} path
 * @param {string} where
 */
async function verifyBinaryVersion(binary, path, where) {
  const version = await readProgramVersion(path);
  if (version === binary.version) return path;
  const statusText = version === undefined ? 'does not run' : `is version ${version}`;
  throw new UnavailableError(`${path} (${where}) ${statusText}; ${binary.name} ${binary.version} is needed`);
}

/**
 * @param {string} program
 * @returns {Promise<string | undefined>}
 */
async function readProgramVersion(program) {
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
function logTopicOf(binary) {
  return `${binary.name} ${binary.version}`;
}
