import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, StorageType } from 'nats';
import { getNatsServer } from '../tools/nats.mjs';
import { runTimed } from '../tools/say.mjs';
import { runInExtensionHost } from '../vscode/inside.mjs';
import { forEachConcurrently, createStreams } from './streams.mjs';
import { startBenchServers } from './target.mjs';

/**
 * @typedef {object} InVscode A measurement from test/bench/measurementRecorder.ts.
 * @property {string} what
 * @property {number} seconds
 * @property {number} longestBlock Longest event loop stall in milliseconds.
 * @property {number} memory Peak memory of the extension host process in bytes, including VS Code's own use.
 * @property {number} young Part of `memory` that V8 used for its young generation.
 * @property {number} old Part of `memory` that the rest of the main thread's heap used, including garbage.
 * @property {number} slowness CPU slowdown factor. 1 is an idle CPU.
 * @property {number} kept Heap size in bytes afterward, excluding garbage.
 */

/**
 * @typedef {object} Load
 * @property {number} streams Number of empty streams in the account.
 * @property {import('./workloads.mjs').Workload} big Single-stream workload. It runs without added latency.
 */

/**
 * Benchmarks a large stream and a large account in a real VS Code, and prints the results.
 * @param {string} version Server version.
 * @param {Load} load
 * @returns {Promise<InVscode[]>}
 */
export async function benchInVscode(version, { streams, big }) {
  const program = await getNatsServer(version);
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-bench-'));
  const [account, other] = await Promise.all(
    ['account', 'other'].map((name) => {
      mkdirSync(join(folder, name));
      return startBenchServers(program, join(folder, name), false);
    }),
  );
  const resultFile = join(folder, 'result.json');
  try {
    await runTimed(`in VS Code, nats-server ${version}`, `creating ${streams} streams`, () =>
      createTestStreams(account?.url, streams),
    );
    const nc = await connect({ servers: other?.url ?? '' });
    await createStreams(nc, big).finally(() => nc.close());
    const env = {
      JETSTREAM_BENCH_URL: account?.url,
      JETSTREAM_BENCH_OTHER: other?.url,
      JETSTREAM_BENCH_RESULT: resultFile,
    };
    await runInExtensionHost(join('test', 'bench', 'inVscode.js'), { env, inactive: true });
    const measured = /** @type {InVscode[]} */ (JSON.parse(readFileSync(resultFile, 'utf8')));
    printMeasurements(version, streams, measured);
    return measured;
  } finally {
    await Promise.all([account?.stop(), other?.stop()]);
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/**
 * @param {string | undefined} url
 * @param {number} streams
 */
async function createTestStreams(url, streams) {
  const nc = await connect({ servers: url ?? '' });
  try {
    const jsm = await nc.jetstreamManager({ timeout: 60_000 });
    const names = Array.from({ length: streams }, (_, index) => `STREAM_${index}`);
    await forEachConcurrently(names, (name) => jsm.streams.add({ name, subjects: [name], storage: StorageType.File }));
  } finally {
    await nc.close();
  }
}

/**
 * @param {string} version
 * @param {number} streams
 * @param {readonly InVscode[]} measured
 */
function printMeasurements(version, streams, measured) {
  console.log(`\n${streams} streams in VS Code, nats-server ${version}`);
  const printRow = (/** @type {string} */ rowLabel, /** @type {string[]} */ cells) =>
    console.log(`${rowLabel.padEnd(26)}${cells.map((cell) => cell.padStart(18)).join('')}`);
  printRow('', ['s', 'longest stall ms', 'peak MB', 'young gen MB', 'old gen MB', 'retained MB', 'slowness']);
  for (const { what: rowLabel, seconds, longestBlock, memory, young, old, kept, slowness } of measured) {
    const megabytes = [memory, young, old, kept].map((bytes) => (bytes / 1e6).toFixed(0));
    printRow(rowLabel, [seconds.toFixed(2), longestBlock.toFixed(0), ...megabytes, slowness.toFixed(1)]);
  }
}
