import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { eventually } from '../../eventually';
import { scriptModule } from '../../scriptModule';
import { pickStablePort } from '../stablePort';

/** A real SOCKS5 proxy (microsocks) on 127.0.0.1. */
export interface TestProxy {
  readonly port: number;
  /** Returns the proxy's log, which has a line `connected to host:port` for each connection. */
  log(): string;
  stop(): Promise<void>;
}

/** Starts a proxy, which requires the credentials if there are any. */
export async function startSocksProxy(credentials?: { user: string; password: string }): Promise<TestProxy> {
  const { getMicrosocks } = await scriptModule<{ getMicrosocks: () => Promise<string> }>('tools/debianPrograms.mjs');
  const program = await getMicrosocks();
  const login = credentials === undefined ? [] : ['-u', credentials.user, '-P', credentials.password];
  for (;;) {
    const port = pickStablePort();
    if (await isListening(port)) continue;
    const child = spawn(program, ['-i', '127.0.0.1', '-p', String(port), ...login], { stdio: 'pipe' });
    let log = '';
    child.stderr.on('data', (bytes: Buffer) => (log += bytes.toString()));
    const closed = once(child, 'close');
    await eventually(async () => {
      if (!(await isListening(port))) throw new Error(`microsocks did not start: ${log}`);
    });
    const stop = async () => {
      child.kill('SIGKILL');
      await closed;
    };
    return { port, log: () => log, stop };
  }
}

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.on('error', () => resolve(false)).on('connect', () => (socket.destroy(), resolve(true)));
  });
}
