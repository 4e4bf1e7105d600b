import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { downloadAndUnzipVSCode } from '@vscode/test-electron';
import versions from '../versions.json' with { type: 'json' };
import { root } from '../launch.mjs';
import { cacheFolder } from './cache.mjs';
import { answers } from './download.mjs';
import { messageOf, logStatus, timed } from './say.mjs';

const topic = `VS Code ${versions.vscode}`;
const cachePath = join(cacheFolder(), 'vscode');

/**
 * Returns the path of desktop VS Code, or the reason that it is unavailable, such as no display or an unreachable
 * download host. JETSTREAM_VSCODE=served disables the desktop version, and JETSTREAM_VSCODE=/path/to/code selects an
 * executable. JETSTREAM_VSCODE=oldest selects the oldest version that the manifest allows, and throws instead of
 * falling back to another.
 * @returns {Promise<{ path: string } | { path?: never, why: string }>}
 */
export async function getDesktopVscode() {
  const given = process.env['JETSTREAM_VSCODE'];
  if (given === 'served') return { why: 'JETSTREAM_VSCODE is set to "served"' };
  if (given === 'oldest') return { path: await download(oldestVersion()) };
  if (!hasDisplay()) return { why: 'there is no display (on headless Linux, run: xvfb-run npm test)' };
  if (given) return { path: given };
  if (!isDownloaded() && !(await answers('https://update.code.visualstudio.com/api/releases/stable'))) {
    return { why: 'update.code.visualstudio.com is unreachable' };
  }
  try {
    return { path: await download(versions.vscode) };
  } catch (error) {
    logStatus(topic, messageOf(error));
    return { why: `the download failed: ${messageOf(error)}` };
  }
}

/** @param {string} version */
function download(version) {
  const get = () => downloadAndUnzipVSCode({ version, cachePath, extensionDevelopmentPath: root });
  return timed(`VS Code ${version}`, 'downloading desktop VS Code', get);
}

/** @returns {string} */
function oldestVersion() {
  return JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).engines.vscode.replace('^', '');
}

function hasDisplay() {
  if (process.platform === 'darwin' || process.platform === 'win32') return true;
  return Boolean(process.env['DISPLAY'] || process.env['WAYLAND_DISPLAY']);
}

function isDownloaded() {
  return existsSync(cachePath) && readdirSync(cachePath).some((name) => name.endsWith(`-${versions.vscode}`));
}
