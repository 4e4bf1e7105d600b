// Compares the salvage of a cleanly stopped store with the verification of a backup of the same stream.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'nats';
import { root } from '../launch.mjs';
import { getNatsServer } from '../tools/nats.mjs';
import { runTimed } from '../tools/say.mjs';
import { measureProcess } from './implementations.mjs';
import { createStreams } from './streams.mjs';
import { startBenchServers } from './target.mjs';

/**
 * @param {import('./workloads.mjs').Workload} workload
 * @param {string} version
 * @param {number} runs
 * @returns {Promise<import('./table.mjs').Measurement[]>}
 */
export async function benchSalvage(workload, version, runs) {
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-bench-'));
  const server = await startBenchServers(await getNatsServer(version), folder, false);
  const env = { HOME: folder, TMPDIR: folder, NATS_URL: server.url };
  /** @type {(directory: string, ...args: string[]) => ReturnType<typeof measureProcess>} */
  const runTool = (directory, ...args) => {
    const flags = ['--name', 'bench', '--directory', join(folder, directory), '--quiet'];
    return measureProcess(process.execPath, [join(root, 'dist', 'cli.js'), ...args, ...flags], env);
  };
  try {
    const nc = await connect({ servers: server.url });
    const bytes = await runTimed(workload.id, `creating ${workload.title}`, () => createStreams(nc, workload));
    await nc.close();
    await runTool('backups', 'backup');
    await stopCleanly(server.pids[0] ?? NaN);
    const measurements = [];
    for (let run = 0; run < runs; run++) {
      spawnSync('sync');
      const costs = {
        verify: await runTool('backups', 'verify'),
        salvage: await runTool('salvaged', 'salvage', folder),
      };
      rmSync(join(folder, 'salvaged'), { recursive: true });
      const common = { workload: workload.title, server: version, who: 'tool', serverProcessor: NaN, bytes };
      measurements.push(...Object.entries(costs).map(([operation, cost]) => ({ ...common, operation, ...cost })));
    }
    return measurements;
  } finally {
    await server.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/**
 * Lets a server write its index and exit.
 * @param {number} pid
 */
async function stopCleanly(pid) {
  process.kill(pid, 'SIGINT');
  try {
    while (process.kill(pid, 0)) await delay(50);
  } catch {
    // The process has ended.
  }
}
