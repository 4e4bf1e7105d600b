import { randomBytes } from 'node:crypto';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';

/**
 * @typedef {object} Vscode A VS Code instance that executes commands.
 * @property {(command: string, options: object) => Promise<unknown>} run Rejects with the command's error, or if VS
 * Code exits.
 * @typedef {object} Link
 * @property {string} address Value for VS Code's JETSTREAM_DEMO_LINK environment variable.
 * @property {Promise<Vscode>} connected
 * @property {() => void} close
 */

/**
 * Listens for the driver extension in the demo's VS Code. The first window that connects executes the commands.
 * @returns {Promise<Link>}
 */
export async function listenForDemoDriver() {
  const token = randomBytes(16).toString('hex');
  const server = createServer();
  /** @type {Promise<Vscode>} */
  const connected = new Promise((resolve) => {
    server.on('connection', (socket) => {
      socket.on('error', () => socket.destroy());
      const lines = createInterface({ input: socket });
      lines.once('line', (line) => {
        if (JSON.parse(line).token !== token) return void socket.destroy();
        resolve(createRpcClient(socket, lines));
      });
    });
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(undefined)));
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  server.unref();
  return { address: `${port}:${token}`, connected, close: () => server.close() };
}

/**
 * @param {import('node:net').Socket} socket
 * @param {import('node:readline').Interface} lines
 * @returns {Vscode}
 */
function createRpcClient(socket, lines) {
  /** @type {Map<number, { resolve: (result: unknown) => void, reject: (error: Error) => void }>} */
  const pendingCalls = new Map();
  let nextId = 0;
  socket.unref();
  lines.on('line', (line) => {
    const { id, result, error } = JSON.parse(line);
    const caller = pendingCalls.get(id);
    pendingCalls.delete(id);
    if (error === undefined) caller?.resolve(result);
    else caller?.reject(new Error(error.code ? `${error.message} (${error.code})` : error.message));
  });
  socket.on('close', () => {
    for (const caller of pendingCalls.values()) caller.reject(new Error('VS Code exited in the middle of a command'));
  });
  return {
    run(command, options) {
      const id = nextId++;
      socket.write(`${JSON.stringify({ id, command, options })}\n`);
      return new Promise((resolve, reject) => pendingCalls.set(id, { resolve, reject }));
    },
  };
}
