import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { killGroup } from '../tools/processTree.mjs';
import { killOnExit, runProgramOrThrow } from '../tools/runProgram.mjs';

/**
 * @typedef {object} VscodeServerOptions
 * @property {string} server Folder of VS Code Server. See tools/vscodeServer.mjs.
 * @property {string} userDataDir
 * @property {string} extensionsDir
 * @property {boolean} [trust] Whether every workspace is trusted. Default: true.
 * @property {boolean} [testDriver] Whether to load the extension and tests from the page's payload and hide
 * notifications.
 * @property {NodeJS.ProcessEnv} [env] Variables to add to this process's environment. Extensions inherit them.
 * @property {number | undefined} [preferredPort] Port to listen on if it is free. Default: any free port.
 * @property {boolean} [isMinimal] Whether to load only the built-in extensions that tests use. Default: false.
 * @typedef {object} VscodeServer
 * @property {string} authority Host and port.
 * @property {(folder?: string, payload?: [string, string][]) => string} pageOf Returns the URL that opens a folder, or
 * an empty window if no folder is given.
 * @property {() => string} log
 * @property {() => Promise<void>} stop Stops the server and its extension hosts.
 */

/** Timeout in milliseconds for VS Code Server to start listening. */
const startTimeoutMs = 10 * 60_000;
const stopTimeoutMs = 3_000;

/** The built-in extensions that the extension or its tests use. VS Code scans about 90 others for every window. */
const usedBuiltinExtensions =
  /^(git|git-base|json.*|log|markdown-(basics|language-features)|theme-(defaults|seti)|yaml)$/;

/**
 * Starts VS Code Server on 127.0.0.1. Access requires the token in the page URL.
 * @param {VscodeServerOptions} options
 * @returns {Promise<VscodeServer>}
 */
export async function startVscodeServer(options) {
  const extraArgs = options.isMinimal ? ['--builtin-extensions-dir', linkUsedBuiltinExtensions(options)] : [];
  const start = (/** @type {number} */ port) => spawnServer(options, [...extraArgs, '--port', String(port)]);
  return await (options.preferredPort === undefined ? start(0) : start(options.preferredPort).catch(() => start(0)));
}

/**
 * @param {VscodeServerOptions} options
 * @param {string[]} extraArgs
 * @returns {Promise<VscodeServer>}
 */
async function spawnServer(options, extraArgs) {
  const token = randomBytes(16).toString('hex');
  const args = [...commonArguments(options), ...extraArgs, '--host', '127.0.0.1', '--connection-token', token];
  if (options.trust !== false) args.push('--disable-workspace-trust');
  if (options.testDriver) args.push('--enable-smoke-test-driver');
  const child = spawn(process.execPath, args, {
    env: { ...process.env, EXTENSIONS_GALLERY: '{"serviceUrl":""}', ...options.env },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: process.platform !== 'win32',
  });
  const cancelKillOnExit = killOnExit(child.pid);
  /** @type {Promise<void>} */
  const ended = new Promise((resolve) => child.once('close', () => resolve()));
  let log = '';
  const stop = async () => {
    killGroup(child.pid, 'SIGTERM');
    const timer = setTimeout(() => killGroup(child.pid, 'SIGKILL'), stopTimeoutMs);
    await ended;
    clearTimeout(timer);
    // Kill any extension hosts that outlived the server.
    killGroup(child.pid, 'SIGKILL');
    cancelKillOnExit();
  };
  try {
    const port = await waitForListeningPort(child, (text) => (log += text));
    const authority = `127.0.0.1:${port}`;
    return { authority, pageOf: createPageUrlBuilder(authority, token), log: () => log, stop };
  } catch (error) {
    await stop();
    throw new Error(`the VS Code server did not start:\n${log}`, { cause: error });
  }
}

/**
 * Installs a VSIX into an extensions folder.
 * @param {VscodeServerOptions} options
 * @param {string} vsix
 */
export async function installVsix(options, vsix) {
  const args = [...commonArguments(options), '--install-extension', vsix];
  const env = { EXTENSIONS_GALLERY: '{"serviceUrl":""}' };
  await runProgramOrThrow(process.execPath, args, { env });
}

/**
 * Returns a new folder with links to the built-in extensions that tests use.
 * @param {VscodeServerOptions} options
 */
function linkUsedBuiltinExtensions({ server, userDataDir }) {
  const source = join(server, 'extensions');
  const folder = `${userDataDir}-builtin`;
  mkdirSync(folder);
  for (const name of readdirSync(source).filter((each) => usedBuiltinExtensions.test(each)))
    symlinkSync(join(source, name), join(folder, name), 'junction');
  return folder;
}

/** @param {VscodeServerOptions} options */
function commonArguments(options) {
  return [
    ...[join(options.server, 'out', 'server-main.js'), '--accept-server-license-terms', '--telemetry-level', 'off'],
    ...['--user-data-dir', options.userDataDir, '--server-data-dir', join(options.userDataDir, 'server')],
    ...['--extensions-dir', options.extensionsDir, '--force-disable-user-env'],
  ];
}

/**
 * @param {string} authority
 * @param {string} token
 * @returns {VscodeServer['pageOf']}
 */
function createPageUrlBuilder(authority, token) {
  return (folder, payload = []) => {
    if (folder !== undefined && !existsSync(folder)) throw new Error(`${folder} does not exist`);
    const page = new URL(`http://${authority}/`);
    page.searchParams.set('tkn', token);
    if (folder === undefined) page.searchParams.set('ew', 'true');
    else page.searchParams.set('folder', folder.replaceAll('\\', '/'));
    if (payload.length > 0) page.searchParams.set('payload', JSON.stringify(payload));
    return page.href;
  };
}

/**
 * @param {import('node:child_process').ChildProcess} child
 * @param {(text: string) => string} addToLog
 * @returns {Promise<string>}
 */
function waitForListeningPort(child, addToLog) {
  return new Promise((resolve, reject) => {
    const fail = (/** @type {string} */ reason) => {
      clearTimeout(timer);
      reject(new Error(reason));
    };
    const timer = setTimeout(() => fail(`not ready after ${startTimeoutMs / 1000} s`), startTimeoutMs);
    const onOutput = (/** @type {Buffer} */ chunk) => {
      const port = /agent listening on (\d+)/.exec(addToLog(chunk.toString()))?.[1];
      if (port === undefined) return;
      clearTimeout(timer);
      resolve(port);
    };
    child.stdout?.on('data', onOutput);
    child.stderr?.on('data', onOutput);
    child.once('error', (error) => fail(error.message));
    child.once('exit', (code) => fail(`exit code ${code}`));
  });
}
