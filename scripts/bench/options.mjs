import { parseArgs } from 'node:util';
import versions from '../versions.json' with { type: 'json' };
import { workloads } from './workloads.mjs';

/** For `--only`: a large account inside VS Code. */
const vscodeId = 'vscode';

/**
 * @typedef {object} BenchOptions
 * @property {import('./workloads.mjs').Workload[]} workloads
 * @property {number} runs of each side
 * @property {string[]} servers versions
 * @property {number} parallel streams at once on our side, as the setting of VS Code has it
 * @property {import('./inVscode.mjs').Load | undefined} inVscode what is measured in VS Code, if anything
 * @property {string | undefined} json file for the measurements
 */

/**
 * Throws for what cannot be.
 * @param {string[]} args
 * @returns {BenchOptions}
 */
export function benchOptions(args) {
  const { values } = parseArgs({
    args,
    options: {
      quick: { type: 'boolean', default: false },
      only: { type: 'string', multiple: true },
      runs: { type: 'string' },
      server: { type: 'string', multiple: true },
      parallel: { type: 'string', default: '2' },
      json: { type: 'string' },
    },
  });
  const { quick, only, json } = values;
  const chosen =
    only ?? workloads.flatMap(({ id, inQuick, onlyByName }) => (onlyByName || (quick && !inQuick) ? [] : [id]));
  const inVscode = only === undefined || only.includes(vscodeId);
  return {
    workloads: chosen.filter((id) => id !== vscodeId).map(workloadOf),
    inVscode: inVscode ? { streams: quick ? 1_500 : 10_000, big: workloadOf(quick ? 'far' : 'big') } : undefined,
    runs: wholeNumber('--runs', values.runs ?? (quick ? '1' : '5')),
    servers: values.server ?? (quick ? versions.natsServer.slice(-1) : versions.natsServer.slice(1)),
    parallel: wholeNumber('--parallel', values.parallel),
    json,
  };
}

/** @param {string} wanted */
function workloadOf(wanted) {
  const found = workloads.find(({ id }) => id === wanted);
  if (found !== undefined) return found;
  throw new Error(`--only ${wanted}: there are ${[...workloads.map(({ id }) => id), vscodeId].join(', ')}`);
}

/**
 * @param {string} name
 * @param {string} text
 */
function wholeNumber(name, text) {
  const number = Number(text);
  if (!Number.isSafeInteger(number) || number < 1) throw new Error(`${name} ${text}: a whole number from 1 is needed`);
  return number;
}
