import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { installDebianPackages } from './sources/debian.mjs';
import { isHostReachable } from './sources/download.mjs';
import { findOnPath } from './onPath.mjs';
import { runProgram } from './runProgram.mjs';
import { runTimed } from './say.mjs';

const browserNames = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable', 'microsoft-edge'];
const candidatePaths = {
  darwin: [
    '/Applications/Google Chrome.app/Contents/MacOS/Google Chrome',
    '/Applications/Chromium.app/Contents/MacOS/Chromium',
  ],
  win32: ['ProgramFiles', 'ProgramFiles(x86)', 'LocalAppData'].map((variable) =>
    join(process.env[variable] ?? '', 'Google', 'Chrome', 'Application', 'chrome.exe'),
  ),
};

/**
 * Returns the path of Chromium or Chrome, and installs one if necessary. Throws with installation instructions if that
 * fails.
 * @returns {Promise<string>}
 */
export function getChromium() {
  chromiumPathPromise ??= findOrInstallChromium();
  return chromiumPathPromise;
}

/** @type {Promise<string> | undefined} */
let chromiumPathPromise;

async function findOrInstallChromium() {
  const found = await findChromium();
  if (found !== undefined) return found;
  await installFromPlaywright();
  await installDebianPackages('Chromium', ['chromium', 'chromium-headless-shell', 'fonts-dejavu-core'], findChromium);
  const installed = await findChromium();
  if (installed !== undefined) return installed;
  throw new Error(
    'Chromium was not found. Install Chromium or Google Chrome (Debian: apt-get install chromium), ' +
      'or set CHROMIUM to its path',
  );
}

/**
 * Returns the path in the CHROMIUM variable or of a working browser, or undefined if there is none. Candidates are run
 * first, because an interrupted installation can leave an executable without its libraries.
 */
async function findChromium() {
  const overridePath = process.env['CHROMIUM'];
  if (overridePath) return overridePath;
  const platformPaths =
    process.platform === 'darwin' || process.platform === 'win32' ? candidatePaths[process.platform] : [];
  for (const path of [...browserNames.flatMap(findOnPath), ...platformPaths, chromium.executablePath()]) {
    // On Windows, --version opens a window instead of printing the version.
    if (!existsSync(path)) continue;
    if (process.platform === 'win32' || (await runProgram(path, ['--version'])).code === 0) return path;
  }
  return undefined;
}

/** Downloads Playwright's Chromium build if its CDN is reachable. */
async function installFromPlaywright() {
  if (!(await isHostReachable('https://cdn.playwright.dev'))) return;
  await runTimed('Chromium', 'downloading from cdn.playwright.dev', () =>
    runProgram('npx', ['playwright-core', 'install', '--no-shell', 'chromium'], { show: true }),
  );
}
