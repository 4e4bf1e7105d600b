// Runs the operations of a workload with our tool and with the NATS CLI.
import { mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import { join } from 'node:path';
import { logStatus, messageOf } from '../tools/say.mjs';
import { appendMessages, countMessages, removeStreams } from './streams.mjs';

/**
 * @typedef {import('./implementations.mjs').Implementation} Implementation
 * @typedef {import('./implementations.mjs').Cost} Cost
 * @typedef {object} Comparison
 * @property {import('./workloads.mjs').Workload} workload
 * @property {number} runs
 * @property {string} topic Prefix of status lines.
 * @property {import('nats').NatsConnection} nc A connection without added latency.
 * @property {string} url URL for the implementations.
 * @property {string} folder A temporary folder.
 * @property {Implementation} tool
 * @property {Implementation} nats
 * @property {(operation: string | string[], who: Implementation, work: () => Promise<Cost>) => Promise<void>} measure Runs `work`
 * and records its cost in one or more rows.
 * @property {() => Promise<void>} wipe Deletes all streams, and waits until the servers have removed their files.
 */

/** Number of increments in the chain that is restored. */
const chainLength = 10;
const maxNatsAttempts = 5;

/**
 * Backs up, verifies and restores the streams.
 * @param {Comparison} comparison
 */
export async function compareFullBackups(comparison) {
  const { workload, runs, nc, url, tool, measure } = comparison;
  for (let run = 1; run <= runs; run++) {
    for (const implementation of startRun(comparison, run)) {
      if (workload.filters && implementation !== tool) continue;
      const { name, start, backup, verify, restore } = implementation;
      const folder = join(comparison.folder, name);
      mkdirSync(folder);
      await measure('start', implementation, start);
      await measure('backup', implementation, () => backup(url, folder));
      if (verify !== undefined) await measure('verify', implementation, () => verify(folder));
      const counts = await countMessages(nc);
      if (workload.filters) {
        const until = String(Math.round(0.9 * workload.messages));
        await removeStreams(nc);
        await measure('filtered', implementation, () => restore(url, folder, '--until', until));
        if (!(await countMessages(nc)).endsWith(` ${until}`))
          throw new Error(`${name} did not restore ${until} messages`);
      }
      await measureRestore(comparison, implementation, folder, counts);
      rmSync(folder, { recursive: true });
    }
  }
}

/**
 * Compares increments with the full backups of the NATS CLI. If the streams grow, also restores the chain.
 * @param {Comparison} comparison
 */
export async function compareIncrements(comparison) {
  const { workload, runs, topic, nc, url, tool, nats, measure } = comparison;
  const folderOf = (/** @type {Implementation} */ { name }) => join(comparison.folder, name);
  const messages = Math.round((workload.growth ?? 0) * workload.messages);
  const increments = messages === 0 ? runs : chainLength;
  await measure('base', tool, () => tool.backup(url, folderOf(tool), '--incremental'));
  const baseBytes = sumFileSizes(folderOf(tool));
  for (let run = 1; run <= increments; run++) {
    if (messages > 0) await appendMessages(nc, { ...workload, messages });
    for (const implementation of startRun({ ...comparison, runs: increments }, run)) {
      // The NATS CLI takes part in the last runs, so that its backup has the final state.
      if (implementation === nats && run <= increments - runs) continue;
      if (implementation === nats) rmSync(folderOf(nats), { recursive: true, force: true });
      await measure('increment', implementation, () =>
        implementation.backup(url, folderOf(implementation), '--incremental'),
      );
    }
  }
  const ours = (sumFileSizes(folderOf(tool)) - baseBytes) / increments;
  const theirs = sumFileSizes(folderOf(nats));
  logStatus(
    topic,
    `an increment has ${Math.round(ours)} bytes, ${((100 * ours) / theirs).toFixed(2)}% of a full backup`,
  );
  if (messages === 0) return;
  const counts = await countMessages(nc);
  for (let run = 1; run <= runs; run++)
    for (const implementation of startRun(comparison, run))
      await measureRestore(comparison, implementation, folderOf(implementation), counts);
}

/**
 * Prints the load, and returns the implementations in the order for this run. The order alternates, because the second
 * implementation benefits from warm caches.
 * @param {Comparison} comparison
 * @param {number} run
 */
export function startRun({ topic, runs, tool, nats }, run) {
  logStatus(topic, `run ${run} of ${runs}, load ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} CPUs`);
  return run % 2 === 1 ? [tool, nats] : [nats, tool];
}

/**
 * @param {Comparison} comparison
 * @param {Implementation} implementation
 * @param {string} folder
 * @param {string} counts The expected result of `countMessages`.
 * @param {string | string[]} [operation] The rows that get the measurement.
 */
export async function measureRestore(
  { topic, nc, url, nats, measure, wipe },
  implementation,
  folder,
  counts,
  operation = 'restore',
) {
  for (let attempt = 1; ; attempt++) {
    await wipe();
    try {
      await measure(operation, implementation, () => implementation.restore(url, folder));
      break;
    } catch (error) {
      // In a cluster, a restore of the NATS CLI occasionally fails at its first chunk, and it does not retry.
      if (implementation !== nats || !/no responders/.test(messageOf(error)) || attempt === maxNatsAttempts)
        throw error;
      logStatus(topic, 'the restore of the NATS CLI failed with "no responders", and is repeated');
    }
  }
  if ((await countMessages(nc)) !== counts) throw new Error(`${implementation.name} did not restore every message`);
}

/** @param {string} folder */
function sumFileSizes(folder) {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0);
}
