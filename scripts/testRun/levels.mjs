import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../launch.mjs';
import { canRunWine } from '../tools/wine.mjs';

/**
 * A folder of tests under `test`.
 * @typedef {object} Level
 * @property {string} name
 * @property {string | undefined} quickPattern Regular expression for the full titles of the tests in the quick tier.
 * Without it, the level runs only in the full tier.
 * @property {number} maxProcesses Maximum number of the level's test processes that run concurrently.
 * @property {boolean} [hasSharedProcesses] Whether short files share a process, and operations reuse its threads.
 * @property {boolean} [runsAlone] Whether the level starts after all others have ended.
 * @property {number} [timeout] Timeout of each test in milliseconds, if the level runs in plain Node.
 * @property {boolean} [usesVscode] Whether the tests use the extension in VS Code, to which `--vsix` applies.
 * @property {boolean} [isSupported] Whether the level can run on this platform. Default: true.
 */

const unlessTaggedFull = '^(?!.*@full)';
const ifTaggedQuick = `${unlessTaggedFull}.*@quick`;

/** @type {Level[]} */
export const levels = [
  { name: 'unit', quickPattern: unlessTaggedFull, hasSharedProcesses: true, ...readMochaSettings('unit') },
  { name: 'server', quickPattern: ifTaggedQuick, hasSharedProcesses: true, ...readMochaSettings('server') },
  { name: 'host', quickPattern: ifTaggedQuick, usesVscode: true, maxProcesses: 1 },
  { name: 'clicks', quickPattern: ifTaggedQuick, usesVscode: true, runsAlone: true, ...readMochaSettings('clicks') },
  { name: 'windows', quickPattern: undefined, isSupported: canRunWine, ...readMochaSettings('windows') },
];

/** @param {string} level */
function readMochaSettings(level) {
  const { jobs, timeout } = JSON.parse(readFileSync(join(root, 'test', level, '.mocharc.json'), 'utf8'));
  return { maxProcesses: jobs, timeout };
}
