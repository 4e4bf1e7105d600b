// Measures the commands that handle every set of a chain in a distant bucket. The NATS CLI has no counterpart.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'nats';
import { root } from '../launch.mjs';
import { getNatsServer } from '../tools/nats.mjs';
import { runTimed } from '../tools/say.mjs';
import { buildEnvironment, loadTestSupport } from './encryptedUpload.mjs';
import { measureProcess } from './implementations.mjs';
import { startRelay } from './link.mjs';
import { appendMessages, createStreams } from './streams.mjs';
import { startBenchServers } from './target.mjs';

/** Number of increments in the longest chain that backups write. */
const incrementCount = 30;

/**
 * @param {import('./workloads.mjs').Workload} workload
 * @param {string} version
 * @param {number} runs
 * @returns {Promise<import('./table.mjs').Measurement[]>}
 */
export async function benchRemoteChain(workload, version, runs) {
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-bench-'));
  const nats = await startBenchServers(await getNatsServer(version), folder, false);
  const store = await loadTestSupport('storage/minio.js').startMinio();
  const relay = await startRelay(store.endpoint, workload.roundTripMs);
  const nc = await connect({ servers: nats.url });
  const endpoint = `http://${new URL(relay.url).host}`;
  const env = { ...buildEnvironment(folder, endpoint, store.credentials), NATS_URL: nats.url };
  const local = join(folder, 'backups');
  /** @type {import('./table.mjs').Measurement[]} */
  const measurements = [];
  /** @type {(directory: string, ...args: string[]) => Promise<import('./implementations.mjs').Cost>} */
  const runTool = (directory, ...args) => {
    const line = [join(root, 'dist', 'cli.js'), ...args, '--name', 'bench', '--directory', directory, '--quiet'];
    return measureProcess(process.execPath, line, env);
  };
  /** @type {(operation: string, directory: string, ...args: string[]) => Promise<void>} */
  const measure = async (operation, directory, ...args) => {
    const cost = { ...(await runTool(directory, ...args)), serverProcessor: NaN };
    measurements.push({ workload: workload.title, server: version, operation, who: 'tool', ...cost, bytes: NaN });
  };
  try {
    await createStreams(nc, workload);
    await runTimed(workload.id, `writing ${incrementCount} increments`, async () => {
      for (let count = 0; count <= incrementCount; count++) {
        await appendMessages(nc, { ...workload, messages: 2 });
        await runTool(local, 'backup', '--incremental');
      }
    });
    for (let run = 0; run < runs; run++) {
      const bucket = `s3://${await store.createBucket()}`;
      await measure('copy to S3', local, 'copy', 'latest', `${bucket}/first`);
      await measure('copy in S3', `${bucket}/first`, 'copy', 'latest', `${bucket}/second`);
      await measure('copy out', `${bucket}/first`, 'copy', 'latest', join(folder, `copy-${run}`));
      await measure('verify', `${bucket}/first`, 'verify');
      await runTool(`${bucket}/first`, 'backup');
      await measure('prune', `${bucket}/first`, 'prune', '--keep-last', '1', '--yes');
    }
  } finally {
    await nc.close();
    relay.stop();
    await Promise.all([nats.stop(), store.stop()]);
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
  return measurements;
}
