import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { getChromium } from '../tools/chromium.mjs';
import { killGroup } from '../tools/processTree.mjs';
import { killOnExit } from '../tools/runProgram.mjs';
import { messageOf, logStatus } from '../tools/say.mjs';
import { getDesktopVscode } from '../tools/vscodeDesktop.mjs';
import { getVscodeServer } from '../tools/vscodeServer.mjs';
import { startBrowser } from '../vscode/browser.mjs';
import { startVscodeServer } from '../vscode/server.mjs';
import { linkExtension, writeUserSettings } from '../vscode/userData.mjs';

/**
 * @typedef {object} OpenedVscode
 * @property {string | undefined} address URL to open in a browser. Undefined for a desktop window.
 * @property {Promise<unknown>} ended Resolves when the user closes the window. Never resolves for VS Code Server.
 * @property {() => Promise<void>} jobDone Closes the headless browser that ran the demo, if there is one.
 * @property {() => Promise<void>} close
 * @typedef {object} Opening
 * @property {string} folder Folder for everything that VS Code writes.
 * @property {string} workspace
 * @property {NodeJS.ProcessEnv} env Environment variables for the extensions.
 */

/**
 * Downloads desktop VS Code if it can run, and otherwise VS Code Server and a browser.
 * @returns {Promise<string | undefined>} The path of the desktop application.
 */
export async function fetchVscode() {
  const desktop = await getDesktopVscode();
  if (desktop.path !== undefined) return desktop.path;
  logStatus('VS Code', `using VS Code Server, because ${desktop.why}`);
  // Without a headless browser, the user can still open the page.
  await Promise.all([getVscodeServer(), getChromium().catch(() => undefined)]);
  return undefined;
}

/**
 * Opens VS Code with this extension and the demo driver.
 * @param {string | undefined} desktop The result of {@link fetchVscode}.
 * @param {Opening} opening
 * @returns {Promise<OpenedVscode>}
 */
export async function openVscode(desktop, opening) {
  const userDataDir = join(opening.folder, 'user-data');
  const extensionsDir = join(opening.folder, 'extensions');
  writeUserSettings(userDataDir, { 'workbench.startupEditor': 'readme' });
  linkExtension(extensionsDir);
  linkExtension(extensionsDir, join(import.meta.dirname, 'driver'), 'jetstream-backup.demo-driver-0.0.0');
  if (desktop !== undefined) return openDesktopWindow(desktop, { ...opening, userDataDir, extensionsDir });
  return await openVscodeServer({ ...opening, userDataDir, extensionsDir });
}

/** @typedef {Opening & { userDataDir: string, extensionsDir: string }} Prepared */

/**
 * @param {string} program
 * @param {Prepared} opening
 * @returns {OpenedVscode}
 */
function openDesktopWindow(program, { workspace, env, userDataDir, extensionsDir }) {
  const args = [
    ...[workspace, `--user-data-dir=${userDataDir}`, `--extensions-dir=${extensionsDir}`, '--new-window'],
    ...['--disable-workspace-trust', '--disable-updates', '--skip-welcome', '--skip-release-notes'],
    // Chromium's sandbox does not run as root, and needs a helper binary that the download cannot install.
    ...(process.platform === 'linux' ? ['--no-sandbox'] : []),
  ];
  const child = spawn(program, args, {
    env: { ...withoutVscodeVariables(process.env), ...env },
    stdio: 'ignore',
    detached: process.platform !== 'win32',
  });
  const cancelKillOnExit = killOnExit(child.pid);
  const ended = once(child, 'exit').finally(cancelKillOnExit);
  const close = async () => {
    killGroup(child.pid, 'SIGTERM');
    await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, 3_000))]);
    killGroup(child.pid, 'SIGKILL');
  };
  return { address: undefined, ended, jobDone: () => Promise.resolve(), close };
}

/**
 * Removes the variables that VS Code's integrated terminal sets. They would make the new instance attach to the running
 * one, or run as plain Node.
 * @param {NodeJS.ProcessEnv} env
 */
function withoutVscodeVariables(env) {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !/^(VSCODE_|ELECTRON_RUN_AS_NODE$)/.test(name)));
}

/**
 * @param {Prepared} opening
 * @returns {Promise<OpenedVscode>}
 */
async function openVscodeServer({ workspace, env, userDataDir, extensionsDir }) {
  const server = await startVscodeServer({ server: await getVscodeServer(), userDataDir, extensionsDir, env });
  const address = server.pageOf(workspace);
  try {
    const browser = await openPage(address);
    const close = async () => {
      await browser?.close();
      await server.stop();
    };
    return { address, ended: new Promise(() => {}), jobDone: async () => void (await browser?.close()), close };
  } catch (error) {
    await server.stop();
    throw error;
  }
}

/**
 * Opens the URL in a headless browser, because VS Code Server runs extensions only while a browser is connected. If the
 * browser fails, asks the user to open the URL, or throws if the output is not a terminal.
 * @param {string} address
 */
async function openPage(address) {
  try {
    const browser = await startBrowser();
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    await page.goto(address, { timeout: 0 });
    return browser;
  } catch (error) {
    if (!process.stdout.isTTY) throw error;
    logStatus('VS Code', `${messageOf(error)}. Open ${address} in your browser to start the demo.`);
    return undefined;
  }
}
