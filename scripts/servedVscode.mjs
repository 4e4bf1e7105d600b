#!/usr/bin/env node
// Stands in for the desktop VS Code executable in @vscode/test-electron. Accepts the same arguments, opens VS Code
// Server in headless Chromium, forwards the extension host's output and exits with the tests' exit code. That code is
// unreliable, because a killed extension host exits with 0, so the tests also write their own results. See
// test/host/index.ts.
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { format, parseArgs } from 'node:util';
import { messageOf } from './tools/say.mjs';
import { getVscodeServer } from './tools/vscodeServer.mjs';
import { openBrowserPage } from './vscode/browser.mjs';
import { logFile } from './vscode/logFile.mjs';
import { startVscodeServer } from './vscode/server.mjs';

const { values, positionals } = parseArgs({
  // Desktop VS Code accepts many more arguments, none of which apply to VS Code Server.
  strict: false,
  allowPositionals: true,
  options: {
    'user-data-dir': { type: 'string' },
    'extensions-dir': { type: 'string' },
    extensionDevelopmentPath: { type: 'string' },
    extensionTestsPath: { type: 'string' },
    'disable-workspace-trust': { type: 'boolean' },
  },
});

/** Invisible separator that test/host/index.ts puts at the start of every line of test output. */
const testOutputMark = '\u2063';
mkdirSync(dirname(logFile), { recursive: true });
writeFileSync(logFile, '');

/**
 * @param {string} name
 * @returns {string}
 */
function requireOption(name) {
  const value = values[name];
  if (typeof value !== 'string') throw new Error(`servedVscode: --${name} is missing`);
  return value;
}

/** @returns {Promise<number>} The exit code that VS Code reports. */
async function runTestsInPage() {
  const server = await startVscodeServer({
    server: await getVscodeServer(),
    userDataDir: requireOption('user-data-dir'),
    extensionsDir: requireOption('extensions-dir'),
    trust: values['disable-workspace-trust'] === true,
    testDriver: true,
    isMinimal: true,
  });
  const page = await openBrowserPage();
  try {
    const exit = new Promise((resolve) => void page.exposeFunction('codeAutomationExit', resolve));
    const crash = new Promise((resolve) => page.once('crash', () => resolve(1)));
    await page.exposeFunction('codeAutomationLog', forwardLogMessage);
    const toRemoteUri = (/** @type {string} */ path) =>
      `vscode-remote://${server.authority}${pathToFileURL(path).pathname}`;
    const address = server.pageOf(resolve(positionals[0] ?? '.'), [
      ['extensionDevelopmentPath', toRemoteUri(requireOption('extensionDevelopmentPath'))],
      ['extensionTestsPath', toRemoteUri(requireOption('extensionTestsPath'))],
    ]);
    // The workbench loads slowly on a busy machine. The parent process kills this one if it hangs.
    await page.goto(address, { timeout: 0 });
    return Number(await Promise.race([exit, crash]));
  } finally {
    await page.context().close();
    await server.stop();
    appendFileSync(logFile, server.log());
  }
}

/**
 * Prints test output. The workbench log arrives on the same channel and is written to a file instead.
 * @param {string} type
 * @param {unknown[]} args
 */
function forwardLogMessage(type, args) {
  const text = format(...args);
  if (text.startsWith(testOutputMark)) console.log(text.slice(testOutputMark.length));
  else appendFileSync(logFile, `${type} ${text}\n`);
}

try {
  process.exitCode = await runTestsInPage();
  if (process.exitCode !== 0) console.error(`The VS Code log is in ${logFile}`);
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}
