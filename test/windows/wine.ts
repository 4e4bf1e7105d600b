// Runs Windows builds of Node.js under Wine. scripts/tools/wine.mjs provides the environment variables.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { repositoryRoot } from '../support/servers/tools';

const versionsFile = join(repositoryRoot, 'scripts', 'versions.json');

/** Versions of Node.js for Windows, oldest first. */
export const windowsNodeVersions = (JSON.parse(readFileSync(versionsFile, 'utf8')) as { windowsNode: string[] })
  .windowsNode;

export interface WindowsRun {
  code: number | null;
  out: string;
  log: string;
}

/** Returns the Windows path of an absolute Linux path. Wine maps the drive Z: to the root folder. */
export function toWindowsPath(path: string): string {
  return `Z:${path.replaceAll('/', '\\')}`;
}

/** Returns the folder in which Wine maps drive letters and network shares to Linux folders. */
export function devicesFolder(): string {
  return join(readVariable('JETSTREAM_TEST_WINE_PREFIX'), 'dosdevices');
}

/**
 * Runs Node.js for Windows to completion. It gets new home and temporary folders, and none of this process's settings
 * for NATS or object storage.
 */
export async function runWindowsNode(
  version: string,
  args: readonly string[],
  options: { cwd: string; env?: NodeJS.ProcessEnv },
): Promise<WindowsRun> {
  const folder = mkdtempSync(join(tmpdir(), 'wine-'));
  const home = join(folder, 'home');
  const temporary = join(folder, 'temp');
  mkdirSync(home);
  mkdirSync(temporary);
  // Node.js cannot use a Linux pipe as a standard stream under Wine, and fails with EBADF.
  const outputs = ['out', 'log'].map((name) => openSync(join(folder, name), 'w'));
  try {
    const env = {
      PATH: process.env['PATH'],
      HOME: home,
      // Wine encodes file names in the locale's character set.
      LC_ALL: 'C.UTF-8',
      WINEPREFIX: readVariable('JETSTREAM_TEST_WINE_PREFIX'),
      WINEDEBUG: '-all',
      WINEDLLOVERRIDES: 'mscoree,mshtml,winemenubuilder.exe=',
      JETSTREAM_TEST_WINDOWS_ENV: JSON.stringify({
        USERPROFILE: toWindowsPath(home),
        TEMP: toWindowsPath(temporary),
        TMP: toWindowsPath(temporary),
      }),
      ...options.env,
    };
    await keepWineServerRunning(env);
    const node = readVariable(`WINDOWS_NODE_${version.replaceAll('.', '_')}`);
    const preload = toWindowsPath(join(__dirname, 'applyEnvironment.js'));
    const child = spawn(readVariable('WINE'), [node, '--require', preload, ...args], {
      cwd: options.cwd,
      env,
      stdio: ['ignore', ...outputs],
    });
    await once(child, 'exit');
    const read = (name: string) => readFileSync(join(folder, name), 'utf8');
    return { code: child.exitCode, out: read('out'), log: read('log') };
  } finally {
    for (const output of outputs) closeSync(output);
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Starts a Wine server that outlives its last program by a minute, unless one is running. Debian's default is to exit
 * immediately, and a program that starts during that exit fails with "recvmsg: Connection reset by peer".
 */
async function keepWineServerRunning(env: NodeJS.ProcessEnv): Promise<void> {
  await once(spawn(join(readVariable('WINE'), '..', 'wineserver'), ['-p60'], { env, stdio: 'ignore' }), 'exit');
}

function readVariable(name: string): string {
  const value = process.env[name];
  if (!value) throw new Error(`${name} is not set. Run these tests with "npm run test:full", which installs Wine.`);
  return value;
}
