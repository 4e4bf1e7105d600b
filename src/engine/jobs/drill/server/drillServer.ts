import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { writePrivateFile } from '../../../disk/privateFile';
import {
  createTemporaryFolder,
  endOrphanedProcess,
  pidFileOf,
  type TemporaryFolder,
} from '../../../disk/temporary/temporaryFolder';
import { temporaryFolderVariable, temporaryRoot } from '../../../disk/temporaryPath';
import { BackupError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import { isMachineFailure } from '../../../nats/api/serverTexts';
import { raceWithAbort, settledWithin, withTimeout } from '../../../util/async/abort';

const startTimeoutMs = 60_000;
const stopTimeoutMs = 60_000;
const user = 'drill';
/** The configuration file is next to the store, so the key is only in the server's environment. */
const storeKeyVariable = 'JETSTREAM_BACKUP_DRILL_KEY';

/** A running nats-server that exists only for one drill. */
export interface DrillServer {
  settings: ConnectionSettings;
  /** Absolute path of the private folder with the server's store. */
  folder: string;
  /** Returns the reason why the server's behavior no longer reveals anything about a backup, if there is one. */
  findFailure(): BackupError | undefined;
}

/**
 * Runs `body` with a standalone server that listens only on loopback and has a random password. The server is killed and
 * its store is removed afterward, even if this process is killed.
 *
 * @param options.isEncrypted Whether the store gets a random key, so that the files that outlive a crash of the machine are unreadable.
 * @throws BackupError `connectionRefused` if the server does not start; `fileAccess`, `diskFull`, `cancelled`
 */
export async function withDrillServer<T>(
  { program, isEncrypted }: { program: string; isEncrypted: boolean },
  signal: AbortSignal,
  body: (server: DrillServer) => Promise<T>,
): Promise<T> {
  const folder = await createTemporaryFolder('drill', 'create the store for a drill');
  let server: ServerProcess | undefined;
  try {
    const password = randomBytes(24).toString('hex');
    const configFile = join(folder.path, 'server.conf');
    await writePrivateFile(configFile, buildConfiguration(password, isEncrypted));
    const started = (server = new ServerProcess(program, configFile, folder));
    const timeout = () => started.startError('it was not ready within a minute');
    const port = await raceWithAbort(withTimeout(started.port, startTimeoutMs, timeout), signal, 'The drill');
    return await body({
      settings: {
        context: 'drill server',
        servers: [`127.0.0.1:${port}`],
        credentials: { user, password },
        apiPrefix: '$JS.API',
      },
      folder: folder.path,
      findFailure: () => started.failure,
    });
  } finally {
    await server?.stop();
    await folder.remove();
  }
}

/**
 * Returns a configuration whose limits fit every backup: `max_payload` is the largest message that an archive may
 * contain, and the storage limits allow any `max_bytes` reservation. Port -1 makes the server choose a free port.
 */
function buildConfiguration(password: string, isEncrypted: boolean): string {
  const encryption = isEncrypted ? `, cipher: aes, key: $${storeKeyVariable}` : '';
  const unlimited = 2n ** 62n;
  return `
host: "127.0.0.1"
port: -1
authorization { user: "${user}", password: "${password}", timeout: 30 }
max_payload: 64MB
max_pending: 512MB
write_deadline: "60s"
jetstream { max_file_store: ${unlimited}, max_memory_store: ${unlimited}${encryption} }
`;
}

class ServerProcess {
  /** The port that the server listens on, once it is ready. */
  readonly port: Promise<number>;
  failure: BackupError | undefined;
  private readonly supervisor: Supervisor;
  private readonly exited: Promise<void>;
  private lastLine = '';
  private crashLine: string | undefined;

  constructor(
    private readonly program: string,
    configFile: string,
    private readonly folder: TemporaryFolder,
  ) {
    const args = ['-c', configFile, '-sd', join(folder.path, 'store'), '-P', pidFileOf(folder.path)];
    this.supervisor = startSupervised(program, args, folder.path);
    this.supervisor.stdin.on('error', () => undefined);
    this.exited = new Promise((resolve) => this.supervisor.on('exit', () => resolve()).on('error', () => resolve()));
    this.port = new Promise((resolve, reject) => {
      let port: string | undefined;
      this.supervisor.on('error', (error) => reject(this.startError(error.message)));
      const log = createInterface({ input: this.supervisor.stderr });
      log.on('line', (line) => {
        port ??= /Listening for client connections on 127\.0\.0\.1:(\d+)/.exec(line)?.[1];
        if (port !== undefined && line.includes('Server is ready')) resolve(Number(port));
        this.readLogLine(line);
      });
      log.on('close', () => {
        const reason = [this.crashLine, this.lastLine].filter(Boolean).join('; ');
        this.failure ??= new BackupError('connectionLost', `The drill's server crashed: ${reason}.`);
        reject(this.startError(reason));
      });
    });
  }

  startError(reason: string): BackupError {
    const text = `${this.program} did not start: ${reason}. Specify another nats-server for the drill.`;
    return new BackupError('connectionRefused', text);
  }

  async stop(): Promise<void> {
    // The supervisor may have been killed, or its child may be a script that started the server.
    await endOrphanedProcess(this.folder.path);
    this.supervisor.stdin.end();
    await settledWithin(this.exited, stopTimeoutMs);
    this.supervisor.stderr.destroy();
  }

  private readLogLine(line: string): void {
    const text = line.replace(/^\[\d+\] [\d/]+ [\d:.]+ /, '').slice(0, 500);
    if (isMachineFailure({ serverText: text }))
      this.failure ??= new BackupError(
        'outOfResources',
        `The drill's server reported a problem of this machine: ${text}. Its store is in the temporary folder ` +
          `${temporaryRoot()}. To use another disk, set ${temporaryFolderVariable}.`,
      );
    if (/^(panic:|fatal error:|\[FTL\]|nats-server: )/.test(text)) this.crashLine ??= text;
    this.lastLine = text;
  }
}

/**
 * Source of the supervisor. Its standard input ends when its parent closes it or dies, even from SIGKILL. It signals
 * only its own child.
 */
const script = `
const [folder, program, ...args] = process.argv.slice(1);
const child = require('node:child_process').spawn(program, args, { stdio: ['ignore', 2, 2], windowsHide: true });
const finish = () => {
  require('node:fs').rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  process.exit();
};
const stop = () => child.kill('SIGKILL');
const report = (text) => process.stderr.write(text + '\\n', finish);
process.stderr.on('error', () => {});
child.on('error', (error) => report(error.message));
child.on('exit', (code, signal) => report('exited with ' + (signal ?? 'code ' + code)));
process.stdin.on('end', stop).on('error', stop).resume();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, stop);
`;

type Supervisor = ChildProcessByStdio<Writable, null, Readable>;

/**
 * Runs a program under a small Node.js process that kills the program and removes its folder when this process exits or
 * closes the supervisor's standard input. The program's output appears on the supervisor's standard error.
 */
function startSupervised(program: string, args: readonly string[], folder: string): Supervisor {
  // The server parses the value, which therefore must not start with a digit.
  const storeKey = { [storeKeyVariable]: `key${randomBytes(32).toString('hex')}` };
  return spawn(process.execPath, ['-e', script, '--', folder, program, ...args], {
    // In VS Code, `process.execPath` is Electron.
    env: { ...process.env, ...storeKey, ELECTRON_RUN_AS_NODE: '1', NODE_OPTIONS: '' },
    cwd: temporaryRoot(),
    stdio: ['pipe', 'ignore', 'pipe'],
    // Use a separate process group, so that the supervisor survives a SIGKILL to the group of this process.
    detached: true,
    windowsHide: true,
  });
}
