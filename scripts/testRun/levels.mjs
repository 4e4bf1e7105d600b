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
 * @property {number} [concurrentFiles] Maximum number of files that run at once, each in its own process. Without it,
 * one process runs all files of the level.
 * @property {boolean} [isSplitByFolder] Whether the full tier runs one process for each folder instead, one after another.
 * @property {number} [timeout] Timeout of each test in milliseconds, if the level runs in plain Node.
 * @property {boolean} [usesVscode] Whether the tests use the extension in VS Code, to which `--vsix` applies.
 * @property {boolean} [isSupported] Whether the level can run on this platform. Default: true.
 */

const unlessTaggedFull = '^(?!.*@full)';
const ifTaggedQuick = `${unlessTaggedFull}.*@quick`;

/** @type {Level[]} */
export const levels = [
  { name: 'unit', quickPattern: unlessTaggedFull, ...readMochaSettings('unit') },
  { name: 'server', quickPattern: ifTaggedQuick, ...readMochaSettings('server') },
  { name: 'host', quickPattern: ifTaggedQuick, usesVscode: true, isSplitByFolder: true },
  { name: 'clicks', quickPattern: ifTaggedQuick, usesVscode: true, ...readMochaSettings('clicks') },
  { name: 'windows', quickPattern: undefined, isSupported: canRunWine, ...readMochaSettings('windows') },
];

/** @param {string} level */
function readMochaSettings(level) {
  const { jobs, timeout } = JSON.parse(readFileSync(join(root, 'test', level, '.mocharc.json'), 'utf8'));
  return { concurrentFiles: jobs, timeout };
}
