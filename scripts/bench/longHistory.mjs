// Measures the commands that read a location after an hourly job has filled it. The NATS CLI has no counterpart.
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PutObjectCommand } from '@aws-sdk/client-s3';
import { connect } from 'nats';
import { root } from '../launch.mjs';
import { getNatsServer } from '../tools/nats.mjs';
import { runTimed } from '../tools/say.mjs';
import { buildEnvironment, loadTestSupport } from './encryptedUpload.mjs';
import { measureProcess } from './implementations.mjs';
import { createStreams } from './streams.mjs';
import { startBenchServers } from './target.mjs';

/**
 * @typedef {object} HistoryLocation
 * @property {string} url
 * @property {NodeJS.ProcessEnv} env The whole environment of the tool.
 * @property {((path: string, content: Buffer) => Promise<unknown>) | undefined} put Stores an object.
 * @property {() => number | undefined} takeRequestCount Returns the number of requests since the last call.
 * @property {() => Promise<unknown>} stop
 */

const setCount = 1000;

/**
 * @param {import('./workloads.mjs').Workload} workload
 * @param {string} version
 * @param {number} runs
 * @returns {Promise<import('./table.mjs').Measurement[]>}
 */
export async function benchLongHistory(workload, version, runs) {
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-bench-'));
  const nats = await startBenchServers(await getNatsServer(version), folder, false);
  const location = workload.history === 'bucket' ? await startBucket(folder) : useFolder(folder);
  const nc = await connect({ servers: nats.url });
  /** @type {import('./table.mjs').Measurement[]} */
  const measurements = [];
  /** @type {(args: string[], directory?: string) => Promise<import('./implementations.mjs').Cost>} */
  const runTool = (args, directory = location.url) => {
    const env = { ...location.env, NATS_URL: nats.url };
    const line = [join(root, 'dist', 'cli.js'), ...args, '--name', 'bench', '--directory', directory, '--quiet'];
    return measureProcess(process.execPath, line, env);
  };
  /** @type {(operation: string, ...args: string[]) => Promise<void>} */
  const measure = async (operation, ...args) => {
    const cost = { ...(await runTool(args)), serverProcessor: NaN, requests: location.takeRequestCount() };
    measurements.push({ workload: workload.title, server: version, operation, who: 'tool', ...cost, bytes: NaN });
  };
  try {
    await createStreams(nc, workload);
    await runTool(['backup'], join(folder, 'template'));
    const template = join(folder, 'template', 'bench');
    const [name = ''] = readdirSync(template).filter((each) => !each.startsWith('.'));
    const { writeLongHistory } = loadTestSupport('storage/longHistory.js');
    await runTimed(workload.id, `writing ${setCount} sets`, () =>
      writeLongHistory(join(template, name), `${location.url}/bench`, setCount, location.put),
    );
    await measure('first list', 'list');
    const manager = await nc.jetstreamManager();
    for (let run = 0; run < runs; run++) {
      await measure('backup', 'backup');
      await measure('status', 'status');
      await measure('list', 'list');
      for (const stream of await manager.streams.names().next()) await manager.streams.delete(stream);
      await measure('restore', 'restore', '--yes');
      await measure('prune one', 'prune', '--keep-last', String(setCount), '--yes');
    }
    await measure('prune half', 'prune', '--keep-last', String(setCount / 2), '--yes');
  } finally {
    await nc.close();
    await Promise.all([nats.stop(), location.stop()]);
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
  return measurements;
}

/**
 * @param {string} home
 * @returns {HistoryLocation}
 */
function useFolder(home) {
  const env = { HOME: home, TMPDIR: home };
  return { url: join(home, 'backups'), env, put: undefined, takeRequestCount: () => undefined, stop: async () => {} };
}

/**
 * Starts MinIO with a versioned bucket, behind a proxy that counts requests.
 * @param {string} home
 * @returns {Promise<HistoryLocation>}
 */
async function startBucket(home) {
  const store = await loadTestSupport('storage/minio.js').startMinio();
  const proxy = await loadTestSupport('storage/faultyProxy.js').startFaultyProxy(store.endpoint);
  const Bucket = await store.createBucket({ isVersioned: true });
  const url = `s3://${Bucket}`;
  return {
    url,
    env: buildEnvironment(home, proxy.endpoint, store.credentials),
    put: (path, Body) => store.client.send(new PutObjectCommand({ Bucket, Key: path.slice(url.length + 1), Body })),
    takeRequestCount() {
      const count = loadTestSupport('storage/longHistory.js').countRequestsWithTls(proxy.requests);
      proxy.inject();
      return count;
    },
    stop: () => Promise.all([proxy.stop(), store.stop()]),
  };
}
