import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { promisify } from 'node:util';
import { S3Client } from '@aws-sdk/client-s3';
import type { S3Credentials } from '../../../src/engine/storage/s3Settings';
import { eventually } from '../eventually';
import { isAddressInUse, pickStablePort } from '../servers/stablePort';

export const testBucket = 'backups';
export const testRegion = 'us-east-1';

/** An S3 server on 127.0.0.1 that has the bucket {@link testBucket}. */
export interface ObjectStore {
  readonly endpoint: string;
  /** Keys that can list, read, write and delete. */
  readonly credentials: S3Credentials;
  /** A plain client with every permission, for ground truth. */
  readonly client: S3Client;
  stop(): Promise<void>;
}

interface StoreProgram {
  program: string;
  args: string[];
  /** The whole environment, so that no setting of the developer reaches the server. */
  env: NodeJS.ProcessEnv;
  /** The working folder, which is removed when the server stops. */
  folder: string;
  /** Text in the log that shows that this process, and no other, listens on its ports. */
  readyText: string;
}

/** Starts a server and calls `prepare` when it listens. Returns the function that stops the server. */
export async function startStoreProcess(
  { program, args, env, folder, readyText }: StoreProgram,
  prepare: () => Promise<unknown>,
): Promise<() => Promise<void>> {
  const child = spawn(program, args, { cwd: folder, env, stdio: ['ignore', 'pipe', 'pipe'] });
  let log = '';
  for (const output of [child.stdout, child.stderr])
    output.on('data', (bytes: Buffer) => (log = (log + bytes.toString()).slice(-100_000)));
  const kill = () => void child.kill('SIGKILL');
  // The server must end before the runner's listener removes the temporary folder that it writes to.
  process.prependOnceListener('exit', kill);
  let hasExited = false;
  const closed = once(child, 'close').finally(() => ((hasExited = true), process.off('exit', kill)));
  const stop = async () => {
    kill();
    await closed;
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    await eventually(() => {
      if (!hasExited && !log.includes(readyText)) throw new Error('it is not listening');
    });
    if (!log.includes(readyText)) throw new Error('it exited');
    await prepare();
    return stop;
  } catch (error) {
    await stop();
    throw new Error(`${program} did not start: ${String(error)}\n${log}`, { cause: error });
  }
}

/** Runs a server's administration program, and returns its output. */
export async function runAdminProgram(program: string, args: string[], env: NodeJS.ProcessEnv): Promise<string> {
  try {
    return (await promisify(execFile)(program, args, { env })).stdout;
  } catch (error) {
    throw new Error(`${String(error)}${(error as { stdout?: string }).stdout ?? ''}`, { cause: error });
  }
}

/** Calls `start` with free ports, and again with other ports if another program has taken one. */
export async function startOnFreePorts<T>(count: number, start: (ports: number[]) => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await start(await pickFreePorts(count));
    } catch (error) {
      if (!isAddressInUse(String(error).replace(/Address already in use|port is already in use/, 'EADDRINUSE')))
        throw error;
    }
  }
}

/** Returns a client that bypasses the engine. */
export function createPlainClient(endpoint: string, { accessKeyId, secretAccessKey }: S3Credentials): S3Client {
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true';
  return new S3Client({
    endpoint,
    region: testRegion,
    defaultsMode: 'standard',
    credentials: { accessKeyId, secretAccessKey },
    forcePathStyle: true,
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
  });
}

async function pickFreePorts(count: number): Promise<number[]> {
  const ports = new Set<number>();
  while (ports.size < count) {
    const port = pickStablePort();
    const server = createServer();
    await new Promise((resolve) => {
      server.on('error', resolve).listen(port, '127.0.0.1', () => (ports.add(port), server.close(resolve)));
    });
  }
  return [...ports];
}
