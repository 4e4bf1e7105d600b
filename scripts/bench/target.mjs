import { mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { startNatsServer } from '../demo/natsServer.mjs';

const members = 3;

/**
 * Starts one server, or a cluster of three.
 * @param {string} program
 * @param {string} folder
 * @param {boolean} cluster
 * @returns {Promise<{ url: string, pids: (number | undefined)[], stop: () => Promise<void> }>} the address of the first one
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
  return { url: servers[0]?.url ?? '', pids: servers.map(({ pid }) => pid), stop };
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
