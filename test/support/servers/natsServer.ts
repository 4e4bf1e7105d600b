import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { isServerPatchAtLeast } from '../../../src/engine/util/serverVersion';
import { eventually } from '../eventually';
import { reportOnFailure } from '../failureDiagnostics';
import { waitTimeoutMs } from '../waitTimeout';
import { isAddressInUse, pickStablePort } from './stablePort';
import { natsServerPath } from './tools';

export interface NatsServerOptions {
  version: string;
  /** Text to add to the configuration file, such as authorization, accounts, TLS or limits. */
  config?: string;
  /** Whether JetStream is enabled. Default: true. */
  jetstream?: boolean;
  /** JetStream file storage limit in bytes. By default, the server derives it from the free disk space. */
  maxFileStore?: number;
  /** Bytes that a leader sends ahead to the replicas that are catching up. Default: the server's own limit. */
  maxCatchUpBytes?: number | undefined;
  /** Number of Raft groups above which a cluster places nothing more on the server. Default: unlimited. */
  maxHaAssets?: number | undefined;
  /** JetStream domain. Default: none. */
  domain?: string;
  /** Encryption at rest. Default: none. */
  encryption?: { key: string; cipher: string } | undefined;
  /** Data directory that outlives the server. Default: a temporary directory that is deleted on stop. */
  storeDirectory?: string;
  /** Client port, for restarting at an earlier server's address. Default: a free port. */
  port?: number;
  /**
   * Maximum number of server threads. This also limits how many 1 MiB blocks the server compresses ahead in a snapshot.
   */
  threads?: number;
  /** Time in milliseconds that the disk needs for a flush. The server then has `sync_interval: always`. Needs `strace`. */
  flushDelayMs?: number | undefined;
  /** Whether creating a folder takes that time instead of a flush, as on a network file system. */
  hasSlowFolders?: boolean;
}

/** A real nats-server process that a test owns. */
export interface NatsServer {
  readonly version: string;
  readonly host: string;
  readonly port: number;
  /** Client URL in the form `nats://127.0.0.1:port`. */
  readonly url: string;
  readonly pid: number;
  readonly storeDirectory: string;
  log(): string;
  /** Sends a signal, such as SIGSTOP to simulate a stall or SIGKILL to simulate a crash. */
  signal(signal: NodeJS.Signals): void;
  /** Shuts the server down gracefully, so that it notifies the rest of its cluster. */
  end(): Promise<void>;
  /**
   * Starts a new process with the address and data of this exited server. Stop the new server before calling `stop` on
   * the original.
   */
  restart(changes?: Pick<NatsServerOptions, 'flushDelayMs' | 'hasSlowFolders'>): Promise<NatsServer>;
  /** Kills the process regardless of its state and deletes its folder. Safe to call twice. */
  stop(): Promise<void>;
}

/** Versions and data directories of the running servers, by port. */
const serversByPort = new Map<number, { version: string; storeDirectory: string }>();

/**
 * Waits until the server on `port` has removed a deleted stream's folder, which it does after replying. After the last
 * stream, a server before 2.14.11 and 2.15.4 also removes the account folder, unless that folder was not yet empty when
 * it checked, so that wait is limited to 500 ms. The stream folder sometimes remains permanently, because 2.14.9 can
 * flush an index into it after the removal. Such a folder is harmless.
 */
export async function waitForStoreCleanup(port: number, stream: string): Promise<void> {
  const server = serversByPort.get(port);
  if (server === undefined) return;
  const store = join(server.storeDirectory, 'jetstream');
  if (!existsSync(store)) return;
  const accounts = readdirSync(store).map((account) => join(store, account, 'streams'));
  const startedAt = Date.now();
  await eventually(() => {
    const hasFolder = accounts.some((streams) => existsSync(join(streams, stream)));
    if (hasFolder && Date.now() < startedAt + 5_000) throw new Error(`${stream} still has a folder`);
    if (isServerPatchAtLeast(server.version, [14, 11], [15, 4])) return;
    const isAccountFolderPending = accounts.some((streams) => existsSync(streams) && readdirSync(streams).length === 0);
    if (isAccountFolderPending && Date.now() < startedAt + 500)
      throw new Error('the folder of the account is still there');
  });
}

/** Starts a server on 127.0.0.1 and resolves when it accepts connections. */
export async function startNatsServer(options: NatsServerOptions): Promise<NatsServer> {
  if (options.port !== undefined) return await startOnPort(options, options.port);
  for (;;) {
    try {
      return await startOnPort(options, pickStablePort());
    } catch (error) {
      // Retry only if the client port is in use. No other port is chosen here, so retrying any other conflict would
      // loop indefinitely.
      if (!(error instanceof PortTakenError)) throw error;
    }
  }
}

class PortTakenError extends Error {}

async function startOnPort(options: NatsServerOptions, clientPort: number): Promise<NatsServer> {
  const folder = mkdtempSync(join(tmpdir(), 'nats-server-'));
  const storeDirectory = options.storeDirectory ?? join(folder, 'store');
  const configFile = join(folder, 'server.conf');
  const domain = options.domain === undefined ? '' : `, domain: ${options.domain}`;
  const fileStoreLimit = options.maxFileStore === undefined ? '' : `, max_file_store: ${options.maxFileStore}`;
  const { key, cipher } = options.encryption ?? {};
  const encryption = key === undefined ? '' : `, key: ${JSON.stringify(key)}, cipher: ${cipher}`;
  const sync = options.flushDelayMs === undefined ? '' : ', sync_interval: always';
  const catchUp = options.maxCatchUpBytes === undefined ? '' : `, max_outstanding_catchup: ${options.maxCatchUpBytes}`;
  const limits = options.maxHaAssets === undefined ? '' : `, limits { max_ha_assets: ${options.maxHaAssets} }`;
  const jetstreamBlock = `jetstream { store_dir: ${JSON.stringify(storeDirectory)}${domain}${fileStoreLimit}${encryption}${sync}${catchUp}${limits} }`;
  const jetstream = options.jetstream === false ? '' : jetstreamBlock;
  // Put the JetStream block last so that it takes precedence. Without store_dir, all servers would share one directory.
  writeFileSync(configFile, `${options.config ?? ''}\n${jetstream}\n`);
  const args = ['--addr', '127.0.0.1', '--port', String(clientPort), '--ports_file_dir', folder];
  // 2.10 starts its Raft sender before it stores the system account (`setSystemAccount` in server.go). If another thread runs
  // the sender first, the server delivers no Raft message and never joins its cluster.
  const hasSenderRace = options.version.startsWith('2.10.') && options.config?.includes('cluster {') === true;
  const threads = options.threads ?? (hasSenderRace ? 1 : undefined);
  const binary = natsServerPath(options.version);
  const [program, ...prefix] = [...buildSlowDiskCommand(options), binary];
  const child = spawn(program, [...prefix, ...args, '--config', configFile], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...(threads !== undefined && { GOMAXPROCS: String(threads) }) },
  });
  const output: string[] = [];
  child.stdout.on('data', (chunk: Buffer) => output.push(chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => output.push(chunk.toString()));
  const log = () => output.join('');
  let unregister = () => {};
  const stop = async () => {
    unregister();
    await endProcess(child);
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    const port = await waitForPort(child, join(folder, `${basename(binary)}_${child.pid}.ports`), log);
    serversByPort.set(port, { version: options.version, storeDirectory });
    unregister = reportOnFailure(`nats-server ${options.version} at ${port}`, () => recentLogProblems(log()));
    child.once('exit', () => serversByPort.delete(port));
    const signal = (name: NodeJS.Signals) => void child.kill(name);
    const url = `nats://127.0.0.1:${port}`;
    const pid = child.pid ?? 0;
    const startAgain = (changes = {}) => startOnPort({ ...options, ...changes, storeDirectory }, port);
    const end = async () => await endProcess(child, 'SIGTERM');
    const serverDetails = { version: options.version, host: '127.0.0.1', port, url, pid, storeDirectory };
    return { ...serverDetails, log, signal, end, restart: startAgain, stop };
  } catch (error) {
    await stop();
    const isPortInUse = isAddressInUse(log()) && log().includes(`127.0.0.1:${clientPort}`);
    throw isPortInUse ? new PortTakenError(`port ${clientPort} is taken`, { cause: error }) : error;
  }
}

/** With `-D`, the server keeps the process ID. Unless `sigaltstack` is traced too, strace can stall a busy server. */
function buildSlowDiskCommand({ flushDelayMs, hasSlowFolders }: NatsServerOptions): string[] {
  if (flushDelayMs === undefined) return [];
  const slow = hasSlowFolders === true ? 'mkdirat' : 'fsync,fdatasync';
  const calls = [`--trace=${slow},sigaltstack`, `--inject=${slow}:delay_exit=${1000 * flushDelayMs}`];
  return ['strace', '-D', '-f', '-qq', '-o', '/dev/null', '--seccomp-bpf', ...calls];
}

/** Runs `body` with a server, and stops the server even if `body` throws. */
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

/** Returns the last warning, error and fatal lines of a server log, and the start of any panic. */
function recentLogProblems(log: string): string {
  const lines = log.split('\n').filter((line) => /\[(WRN|ERR|FTL)\]/.test(line));
  return [...lines.slice(-8), ...(/^panic: (?:.*\n){1,16}/m.exec(log) ?? [])].join('\n');
}

async function waitForPort(child: ChildProcess, portsFile: string, log: () => string): Promise<number> {
  const deadline = Date.now() + waitTimeoutMs;
  while (Date.now() < deadline) {
    if (child.exitCode !== null || child.signalCode !== null) break;
    const port = log().includes('Server is ready') ? readClientPort(portsFile) : undefined;
    if (port !== undefined) return port;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  throw new Error(`nats-server did not start:\n${log()}`);
}

function readClientPort(portsFile: string): number | undefined {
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
