import { parseArgs } from 'node:util';
import versions from '../versions.json' with { type: 'json' };
import { workloads } from './workloads.mjs';

/** Value of `--only` that selects the benchmark of a large account inside VS Code. */
const vscodeBenchmarkId = 'vscode';

/**
 * @typedef {object} BenchOptions
 * @property {import('./workloads.mjs').Workload[]} workloads
 * @property {number} runs Number of runs for each implementation.
 * @property {string[]} servers Server versions.
 * @property {number} parallel Number of streams that our tool processes concurrently, as in the VS Code setting.
 * @property {import('./inVscode.mjs').Load | undefined} inVscode Workload to measure inside VS Code, if any.
 * @property {string | undefined} json Output file for the measurements.
 */

/**
 * Parses the command-line arguments. Throws if they are invalid.
 * @param {string[]} args
 * @returns {BenchOptions}
 */
export function parseBenchOptions(args) {
  const { values } = parseArgs({
    args,
    options: {
      quick: { type: 'boolean', default: false },
      only: { type: 'string', multiple: true },
      runs: { type: 'string' },
      scale: { type: 'string', default: '1' },
      server: { type: 'string', multiple: true },
      parallel: { type: 'string', default: '2' },
      json: { type: 'string' },
    },
  });
  const { quick, only, json } = values;
  const chosenIds =
    only ?? workloads.flatMap(({ id, inQuick, onlyByName }) => (onlyByName || (quick && !inQuick) ? [] : [id]));
  const inVscode = only === undefined || only.includes(vscodeBenchmarkId);
  return {
    workloads: chosenIds
      .filter((id) => id !== vscodeBenchmarkId)
      .map((id) => scaleWorkload(findWorkload(id), values.scale)),
    inVscode: inVscode ? { streams: quick ? 1_500 : 10_000, big: findWorkload(quick ? 'far' : 'big') } : undefined,
    runs: parsePositiveInteger('--runs', values.runs ?? (quick ? '1' : '5')),
    servers: values.server ?? (quick ? versions.natsServer.slice(-1) : versions.natsServer.slice(1)),
    parallel: parsePositiveInteger('--parallel', values.parallel),
    json,
  };
}

/** @param {string} requested */
function findWorkload(requested) {
  const found = workloads.find(({ id }) => id === requested);
  if (found !== undefined) return found;
  throw new Error(
    `--only ${requested}: expected one of ${[...workloads.map(({ id }) => id), vscodeBenchmarkId].join(', ')}`,
  );
}

/**
 * Multiplies the numbers of messages and consumers of a workload.
 * @param {import('./workloads.mjs').Workload} workload
 * @param {string} factor
 */
function scaleWorkload(workload, factor) {
  const messages = Math.ceil(workload.messages * Number(factor));
  if (!Number.isSafeInteger(messages) || messages < 1) throw new Error(`--scale ${factor}: expected a positive number`);
  if (messages === workload.messages) return workload;
  const { consumers = 0 } = workload;
  const scaled = consumers > 1 ? Math.ceil(consumers * Number(factor)) : consumers;
  return { ...workload, messages, consumers: scaled, title: `${workload.title}, scaled by ${factor}` };
}

/**
 * @param {string} name
 * @param {string} text
 */
function parsePositiveInteger(name, text) {
  const number = Number(text);
  if (!Number.isSafeInteger(number) || number < 1) throw new Error(`${name} ${text}: expected a positive integer`);
  return number;
}
