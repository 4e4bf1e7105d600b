import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'nats';
import { startNatsServer } from '../demo/natsServer.mjs';

const clusterSize = 3;
const electionTimeoutMs = 60_000;

/**
 * Starts a standalone server or a three-server cluster.
 * @param {string} program
 * @param {string} folder
 * @param {boolean} cluster
 * @returns {Promise<{ url: string, pids: (number | undefined)[], stop: () => Promise<void> }>} `url` is the address of
 * the first server.
 */
export async function startBenchServers(program, folder, cluster) {
  if (!cluster)
    return await startNatsServer(program, folder).then(({ pid, ...server }) => ({ ...server, pids: [pid] }));
  const ports = await Promise.all(Array.from({ length: clusterSize }, findFreePort));
  const routes = ports.map((port) => `nats-route://127.0.0.1:${port}`).join(', ');
  const servers = await Promise.all(
    ports.map((port, index) => {
      const serverFolder = join(folder, `n${index + 1}`);
      mkdirSync(serverFolder);
      const config = `server_name: n${index + 1}\ncluster { name: bench, listen: "127.0.0.1:${port}", routes: [${routes}] }\n`;
      return startNatsServer(program, serverFolder, config);
    }),
  );
  const stop = async () => void (await Promise.all(servers.map((server) => server.stop())));
  const url = servers[0]?.url ?? '';
  if (await waitForMetaLeader(url)) return { url, pids: servers.map(({ pid }) => pid), stop };
  await stop();
  throw new Error(`the cluster did not elect a leader within ${electionTimeoutMs / 1000} s`);
}

/**
 * Waits until the servers have removed the files of their deleted streams, which they do in a hidden folder in the background.
 * Until then, deleting another stream of that name leaves its messages on disk, and the next stream loads them.
 * @param {string} folder
 */
export async function awaitRemovedFiles(folder) {
  for (const server of ['', ...readdirSync(folder)]) {
    const streams = join(folder, server, 'jetstream', 'jetstream', '$G', 'streams');
    while (existsSync(streams) && readdirSync(streams).some((name) => name.startsWith('.'))) await delay(100);
  }
}

/**
 * Waits for a meta leader and returns whether one was elected in time. It retries because a request that is sent before
 * the election never gets a reply.
 * @param {string} url
 */
async function waitForMetaLeader(url) {
  const nc = await connect({ servers: url });
  try {
    for (const deadline = Date.now() + electionTimeoutMs; Date.now() < deadline; await delay(100)) {
      const [attempt] = await Promise.allSettled([nc.jetstreamManager({ timeout: 1000 })]);
      if (attempt.status === 'fulfilled') return true;
    }
    return false;
  } finally {
    await nc.close();
  }
}

/** @returns {Promise<number>} */
function findFreePort() {
  return new Promise((resolve) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
      server.close(() => resolve(port));
    });
  });
}
