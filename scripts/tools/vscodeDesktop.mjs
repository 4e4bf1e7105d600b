import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { downloadAndUnzipVSCode } from '@vscode/test-electron';
import versions from '../versions.json' with { type: 'json' };
import { root } from '../launch.mjs';
import { cacheFolder } from './cache.mjs';
import { isHostReachable } from './sources/download.mjs';
import { messageOf, logStatus, runTimed } from './say.mjs';

const logTopic = `VS Code ${versions.vscode}`;
const cachePath = join(cacheFolder(), 'vscode');

/**
 * Returns the path of desktop VS Code, or the reason that it is unavailable, such as no display or an unreachable
 * download host. JETSTREAM_VSCODE=served disables the desktop version, and JETSTREAM_VSCODE=/path/to/code selects an
 * executable. JETSTREAM_VSCODE=oldest selects the oldest version that the manifest allows, and JETSTREAM_VSCODE=desktop
 * the pinned version. Both throw instead of falling back to another.
 * @returns {Promise<{ path: string } | { path?: never, why: string }>}
 */
export async function getDesktopVscode() {
  const override = process.env['JETSTREAM_VSCODE'];
  if (override === 'served') return { why: 'JETSTREAM_VSCODE is set to "served"' };
  if (override === 'oldest') return { path: await download(readOldestSupportedVersion()) };
  if (override === 'desktop') return { path: await download(versions.vscode) };
  if (!hasDisplay()) return { why: 'there is no display (on headless Linux, run: xvfb-run npm test)' };
  if (override) return { path: override };
  if (!isDownloaded() && !(await isHostReachable('https://update.code.visualstudio.com/api/releases/stable'))) {
    return { why: 'update.code.visualstudio.com is unreachable' };
  }
  try {
    return { path: await download(versions.vscode) };
  } catch (error) {
    logStatus(logTopic, messageOf(error));
    return { why: `the download failed: ${messageOf(error)}` };
  }
}

/** @param {string} version */
function download(version) {
  const downloadVscode = () => downloadAndUnzipVSCode({ version, cachePath, extensionDevelopmentPath: root });
  return runTimed(`VS Code ${version}`, 'downloading desktop VS Code', downloadVscode);
}

/** @returns {string} */
function readOldestSupportedVersion() {
  return JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).engines.vscode.replace('^', '');
}

function hasDisplay() {
  if (process.platform === 'darwin' || process.platform === 'win32') return true;
  return Boolean(process.env['DISPLAY'] || process.env['WAYLAND_DISPLAY']);
}

function isDownloaded() {
  return existsSync(cachePath) && readdirSync(cachePath).some((name) => name.endsWith(`-${versions.vscode}`));
}
