import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../eventually';
import { tellsOnFailure } from '../evidence';
import { patienceMs } from '../patience';
import { isTaken, steadyPort } from './steadyPort';
import { natsServerPath } from './tools';

export interface NatsServerOptions {
  version: string;
  /** Text added to the configuration file: authorization, accounts, tls, limits. */
  config?: string;
  /** JetStream is on unless this is false. */
  jetstream?: boolean;
  /** Bytes that JetStream may have in files; by the free space of the disk unless told. */
  maxFileStore?: number;
  /** The JetStream domain; without it the server has none. */
  domain?: string;
  /** A data folder that outlives this process; without it the server has one of its own, removed at stop. */
  storeDirectory?: string;
  /** That of an earlier server, to come back at the same address; without it a free one is found. */
  port?: number;
  /** Limits the server's threads, and with them how many 1 MiB blocks it compresses ahead in a snapshot. */
  threads?: number;
}

/** A real nats-server of a test's own. */
export interface NatsServer {
  readonly version: string;
  readonly host: string;
  readonly port: number;
  /** `nats://127.0.0.1:port` */
  readonly url: string;
  readonly pid: number;
  readonly storeDirectory: string;
  log(): string;
  /** Sends any signal: SIGSTOP for a stalled server, SIGKILL for a dead one. */
  signal(signal: NodeJS.Signals): void;
  /** Has the server end by itself, as its operator would: it tells the others of its cluster. */
  end(): Promise<void>;
  /** Starts a server that has ended once more, at its address and with its data. This one is stopped after that one. */
  again(): Promise<NatsServer>;
  /** Ends the process whatever its state and removes its folder. Safe to call twice. */
  stop(): Promise<void>;
}

/** The data folders of the running servers, by port. */
const stores = new Map<number, string>();

/**
 * Waits until the server at a port has removed the folder of a deleted stream, which it does after its answer. With the
 * last stream it removes the account's folder too, unless it looked before that was empty: for that it has half a second.
 * Sometimes a stream's folder stays for good, as 2.14.9 may flush an index into it behind the removal; that one is in
 * nobody's way.
 */
export async function storeSettled(port: number, stream: string): Promise<void> {
  const store = join(stores.get(port) ?? '', 'jetstream');
  if (!stores.has(port) || !existsSync(store)) return;
  const accounts = readdirSync(store).map((account) => join(store, account, 'streams'));
  const since = Date.now();
  await eventually(() => {
    const hasFolder = accounts.some((streams) => existsSync(join(streams, stream)));
    if (hasFolder && Date.now() < since + 5_000) throw new Error(`${stream} still has a folder`);
    const going = accounts.some((streams) => existsSync(streams) && readdirSync(streams).length === 0);
    if (going && Date.now() < since + 500) throw new Error('the folder of the account is still there');
  });
}

/** Starts a server on 127.0.0.1 and resolves when it accepts clients. */
export async function startNatsServer(options: NatsServerOptions): Promise<NatsServer> {
  if (options.port !== undefined) return await startAt(options, options.port);
  for (;;) {
    try {
      return await startAt(options, steadyPort());
    } catch (error) {
      // Only that of its clients is chosen here; for another one it would never end.
      if (!(error instanceof PortTakenError)) throw error;
    }
  }
}

class PortTakenError extends Error {}

async function startAt(options: NatsServerOptions, clientPort: number): Promise<NatsServer> {
  const folder = mkdtempSync(join(tmpdir(), 'nats-server-'));
  const storeDirectory = options.storeDirectory ?? join(folder, 'store');
  const configFile = join(folder, 'server.conf');
  const domain = options.domain === undefined ? '' : `, domain: ${options.domain}`;
  const most = options.maxFileStore === undefined ? '' : `, max_file_store: ${options.maxFileStore}`;
  const enabled = `jetstream { store_dir: ${JSON.stringify(storeDirectory)}${domain}${most} }`;
  const jetstream = options.jetstream === false ? '' : enabled;
  // Last, where it counts: a server without this folder would share that of all others.
  writeFileSync(configFile, `${options.config ?? ''}\n${jetstream}\n`);
  const args = ['--addr', '127.0.0.1', '--port', String(clientPort), '--ports_file_dir', folder];
  const child = spawn(natsServerPath(options.version), [...args, '--config', configFile], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...(options.threads !== undefined && { GOMAXPROCS: String(options.threads) }) },
  });
  const output: string[] = [];
  child.stdout.on('data', (chunk: Buffer) => output.push(chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => output.push(chunk.toString()));
  const log = () => output.join('');
  const stop = async () => {
    await endProcess(child);
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    const port = await listeningPort(child, folder, log);
    stores.set(port, storeDirectory);
    const forget = tellsOnFailure(`nats-server ${options.version} at ${port}`, () => complaintsIn(log()));
    child.once('exit', () => {
      stores.delete(port);
      forget();
    });
    const signal = (name: NodeJS.Signals) => void child.kill(name);
    const url = `nats://127.0.0.1:${port}`;
    const pid = child.pid ?? 0;
    const again = () => startAt({ ...options, storeDirectory }, port);
    const end = async () => await endProcess(child, 'SIGTERM');
    const known = { version: options.version, host: '127.0.0.1', port, url, pid, storeDirectory };
    return { ...known, log, signal, end, again, stop };
  } catch (error) {
    await stop();
    const taken = isTaken(log()) && log().includes(`127.0.0.1:${clientPort}`);
    throw taken ? new PortTakenError(`port ${clientPort} is taken`, { cause: error }) : error;
  }
}

/** Runs `body` with a server that is stopped whatever happens. */
export async function withNatsServer<T>(
  options: NatsServerOptions,
  body: (server: NatsServer) => Promise<T>,
): Promise<T> {
  const server = await startNatsServer(options);
  try {
    return await body(server);
  } finally {
    await server.stop();
  }
}

/** The last lines of a server's log that are more than information. */
function complaintsIn(log: string): string {
  const lines = log.split('\n').filter((line) => /\[(WRN|ERR|FTL)\]/.test(line));
  return lines.slice(-8).join('\n');
}

async function listeningPort(child: ChildProcess, folder: string, log: () => string): Promise<number> {
  const portsFile = join(folder, `nats-server_${child.pid}.ports`);
  const deadline = Date.now() + patienceMs;
  while (Date.now() < deadline) {
    if (child.exitCode !== null || child.signalCode !== null) break;
    const port = log().includes('Server is ready') ? portIn(portsFile) : undefined;
    if (port !== undefined) return port;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  throw new Error(`nats-server did not start:\n${log()}`);
}

function portIn(portsFile: string): number | undefined {
  try {
    const ports = JSON.parse(readFileSync(portsFile, 'utf8')) as { nats?: string[]; tls?: string[] };
    const address = ports.nats?.[0] ?? ports.tls?.[0];
    return address === undefined ? undefined : Number(new URL(address).port);
  } catch {
    return undefined;
  }
}

async function endProcess(child: ChildProcess, signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.kill(signal);
  await ended;
}
