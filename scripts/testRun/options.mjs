import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';

/**
 * @typedef {'quick' | 'full'} Tier
 * @typedef {{ index: number, count: number }} Shard One of `count` parts of a run. The first has index 1.
 * @typedef {object} TestOptions
 * @property {Tier} tier
 * @property {boolean} isWholeMatrix Whether the full tier repeats every case on every server version.
 * @property {string[]} areas Folders or files under `test`, without the extension. If it is empty, all files run.
 * @property {string | undefined} grep Regular expression that a test's full title must match, in either tier.
 * @property {Shard | undefined} shard
 * @property {boolean} resume Whether to leave out the files that have already passed on this commit.
 * @property {boolean} recordTimings Whether to write the durations to `seconds.json`.
 * @property {string | undefined} vsix Absolute path of a VSIX to test instead of the working tree.
 * @property {boolean} screenshots Whether click tests save screenshots.
 */

/**
 * Throws for invalid arguments.
 * @param {string[]} args
 * @returns {TestOptions}
 */
export function parseTestOptions(args) {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      unit: { type: 'boolean', default: false },
      server: { type: 'boolean', default: false },
      host: { type: 'boolean', default: false },
      full: { type: 'boolean', default: false },
      matrix: { type: 'boolean', default: false },
      grep: { type: 'string' },
      shard: { type: 'string' },
      resume: { type: 'boolean', default: false },
      'record-timings': { type: 'boolean', default: false },
      vsix: { type: 'string' },
      screenshots: { type: 'boolean', default: false },
    },
  });
  const vsix = values.vsix === undefined ? undefined : resolve(values.vsix);
  if (vsix !== undefined && !existsSync(vsix)) throw new Error(`--vsix: ${vsix} does not exist`);
  if (values.resume && !values.full) throw new Error('--resume applies only to "npm run test:full"');
  if (values.matrix && (!values.full || values['record-timings']))
    throw new Error('--matrix applies only to "npm run test:full", and cannot be combined with --record-timings');
  if (values['record-timings'] && process.platform !== 'linux')
    throw new Error('--record-timings needs Linux, which reports the CPU time of the servers that a test starts');
  if (values.grep !== undefined && (values.resume || values['record-timings']))
    throw new Error('--resume and --record-timings apply to whole files, so they cannot be combined with --grep');
  return {
    tier: values.full ? 'full' : 'quick',
    isWholeMatrix: values.matrix,
    areas: [
      ...(values.unit ? ['unit'] : []),
      ...(values.server ? ['server'] : []),
      ...(values.host ? ['host', 'clicks'] : []),
      ...positionals.map(parseArea),
    ],
    grep: values.grep,
    shard: values.shard === undefined ? undefined : parseShard(values.shard),
    resume: values.resume,
    recordTimings: values['record-timings'],
    vsix,
    screenshots: values.screenshots,
  };
}

/**
 * Accepts a path as a shell completes it, such as `test/server/restore/`.
 * @param {string} path
 */
function parseArea(path) {
  return path
    .replaceAll('\\', '/')
    .replace(/^(\.\/)?test\//, '')
    .replace(/(\.test\.ts|\/)$/, '');
}

/**
 * @param {string} text
 * @returns {Shard}
 */
function parseShard(text) {
  const match = /^(\d+)\/(\d+)$/.exec(text);
  const index = Number(match?.[1]);
  const count = Number(match?.[2]);
  if (index >= 1 && index <= count) return { index, count };
  throw new Error(`--shard: "${text}" is not a part and a number of parts, such as 1/4`);
}
