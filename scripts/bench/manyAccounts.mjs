// Measures the commands that handle many small accounts. The NATS CLI has no counterpart.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'nats';
import { startNatsServer } from '../demo/natsServer.mjs';
import { root } from '../launch.mjs';
import { getNatsServer } from '../tools/nats.mjs';
import { measureProcess } from './implementations.mjs';
import { createStreams } from './streams.mjs';

/**
 * @param {import('./workloads.mjs').Workload} workload
 * @param {string} version
 * @param {number} runs
 * @returns {Promise<import('./table.mjs').Measurement[]>}
 */
export async function benchManyAccounts(workload, version, runs) {
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-bench-'));
  const contexts = join(folder, 'contexts');
  const program = await getNatsServer(version);
  const names = Array.from({ length: workload.accounts ?? 0 }, (_, index) => `tenant${index}`);
  const accounts = names.map((name) => `${name}: { jetstream: enabled, users: [{ user: ${name}, password: bench }] }`);
  const server = await startNatsServer(program, folder, `accounts {\n${accounts.join('\n')}\n}\n`);
  /** @type {import('./table.mjs').Measurement[]} */
  const measurements = [];
  /** @type {(operation: string, ...args: string[]) => Promise<void>} */
  const measure = async (operation, ...args) => {
    const line = [
      join(root, 'dist', 'cli.js'),
      operation,
      '--context',
      contexts,
      '--directory',
      join(folder, 'backups'),
    ];
    const cost = await measureProcess(process.execPath, [...line, ...args, '--quiet'], {
      HOME: folder,
      TMPDIR: folder,
    });
    const row = { workload: workload.title, server: version, operation, who: 'tool' };
    measurements.push({ ...row, ...cost, serverProcessor: NaN, bytes: NaN });
  };
  try {
    mkdirSync(contexts);
    for (const user of names) {
      writeFileSync(join(contexts, `${user}.json`), JSON.stringify({ url: server.url, user, password: 'bench' }));
      const nc = await connect({ servers: server.url, user, pass: 'bench' });
      await createStreams(nc, workload).finally(() => nc.close());
    }
    for (let run = 0; run < runs; run++) {
      await measure('backup');
      await measure('drill', '--server-binary', program);
    }
    return measurements;
  } finally {
    await server.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
