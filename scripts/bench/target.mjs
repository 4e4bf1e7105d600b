import { mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'nats';
import { startNatsServer } from '../demo/natsServer.mjs';

const members = 3;
const electionMs = 60_000;

/**
 * Starts a standalone server or a three-server cluster.
 * @param {string} program
 * @param {string} folder
 * @param {boolean} cluster
 * @returns {Promise<{ url: string, pids: (number | undefined)[], stop: () => Promise<void> }>} `url` is the address of
 * the first server.
 */
export async function startTarget(program, folder, cluster) {
  if (!cluster)
    return await startNatsServer(program, folder).then(({ pid, ...server }) => ({ ...server, pids: [pid] }));
  const ports = await Promise.all(Array.from({ length: members }, freePort));
  const routes = ports.map((port) => `nats-route://127.0.0.1:${port}`).join(', ');
  const servers = await Promise.all(
    ports.map((port, index) => {
      const own = join(folder, `n${index + 1}`);
      mkdirSync(own);
      const config = `server_name: n${index + 1}\ncluster { name: bench, listen: "127.0.0.1:${port}", routes: [${routes}] }\n`;
      return startNatsServer(program, own, config);
    }),
  );
  const stop = async () => void (await Promise.all(servers.map((server) => server.stop())));
  const url = servers[0]?.url ?? '';
  if (await hasElected(url)) return { url, pids: servers.map(({ pid }) => pid), stop };
  await stop();
  throw new Error(`the cluster did not elect a leader within ${electionMs / 1000} s`);
}

/**
 * Waits for a meta leader and returns whether one was elected in time. It retries because a request that is sent before
 * the election never gets a reply.
 * @param {string} url
 */
async function hasElected(url) {
  const nc = await connect({ servers: url });
  try {
    for (const end = Date.now() + electionMs; Date.now() < end; await delay(100)) {
      const [asked] = await Promise.allSettled([nc.jetstreamManager({ timeout: 1000 })]);
      if (asked.status === 'fulfilled') return true;
    }
    return false;
  } finally {
    await nc.close();
  }
}

/** @returns {Promise<number>} */
function freePort() {
  return new Promise((resolve) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
      server.close(() => resolve(port));
    });
  });
}
