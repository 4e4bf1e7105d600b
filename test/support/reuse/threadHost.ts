/** Entry point of a thread that runs the bundled worker many times, and keeps its modules. See `reuseThreads.ts`. */
import { Socket } from 'node:net';
import { parentPort, setEnvironmentData, type MessagePort, type Serializable } from 'node:worker_threads';
import { LoadedBundle, replaceEnv } from './loadedBundle';
import { wrapMethod } from '../faults/wrapMethod';

/** Everything that a new thread would inherit from its parent. */
export interface ThreadStart {
  file: string;
  workerData: unknown;
  port: MessagePort;
  env: NodeJS.ProcessEnv;
  environmentData: Map<Serializable, Serializable>;
}

const owner = parentPort!;
const sockets = new Set<Socket>();
const bundle = new LoadedBundle();
/** The port of the run in progress. */
let current: MessagePort | undefined;

wrapMethod(
  Socket.prototype,
  'connect',
  (original) =>
    function (...args) {
      const socket = original.apply(this, args) as Socket;
      if (current === undefined) return socket.destroy();
      sockets.add(socket);
      return socket;
    },
);

owner.on('message', (message: ThreadStart | 'end') => (message === 'end' ? void end() : start(message)));

function start({ file, workerData, port, env, environmentData }: ThreadStart): void {
  replaceEnv(env);
  for (const [key, value] of environmentData) setEnvironmentData(key, value);
  current = port;
  bundle.start(file, { 'node:worker_threads': { parentPort: port, workerData } });
}

/** Ends the run, and replies as soon as none of its work is left in the event loop. */
async function end(): Promise<void> {
  current?.close();
  current = undefined;
  const ended = bundle.end();
  for (const socket of sockets) socket.destroy();
  sockets.clear();
  await ended;
  owner.unref();
  process.once('beforeExit', () => {
    owner.ref();
    owner.postMessage('idle');
  });
}
