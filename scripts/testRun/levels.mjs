/**
 * A folder of tests under `test`.
 * @typedef {object} Level
 * @property {string} name
 * @property {string | undefined} quickPattern Regular expression for the full titles of the tests in the quick tier.
 * Without it, the level runs only in the full tier.
 * @property {number} [concurrentFiles] Maximum number of files that run at once, each in its own process. Without it,
 * one process runs all files of the level.
 */

const unlessTaggedFull = '^(?!.*@full)';
const ifTaggedQuick = `${unlessTaggedFull}.*@quick`;

/** @type {Level[]} */
export const levels = [
  { name: 'unit', quickPattern: unlessTaggedFull },
  { name: 'server', quickPattern: ifTaggedQuick, concurrentFiles: 8 },
  { name: 'host', quickPattern: ifTaggedQuick },
  { name: 'clicks', quickPattern: ifTaggedQuick, concurrentFiles: 4 },
  { name: 'windows', quickPattern: undefined, concurrentFiles: 1 },
];
