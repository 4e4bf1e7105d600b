import { fork, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { reuse } from './reuse';
import type { ToolStart } from './toolHost';

export interface ToolRun {
  /** Null if a signal ended the tool. */
  code: number | null;
  out: string;
  log: string;
}

/** Variables that Node.js reads only when a process starts. */
const startupVariable = /^(NODE_(?!COMPILE_CACHE$)|SSL_|OPENSSL_|UV_|LD_)/;

const idleHosts: ChildProcess[] = [];

/** Returns whether a run with this environment can use {@link runInToolHost}. */
export function canUseToolHost(env: NodeJS.ProcessEnv): boolean {
  return (
    reuse.isEnabled && process.platform !== 'win32' && !Object.keys(env).some((name) => startupVariable.test(name))
  );
}

/**
 * Runs the tool in a process that has already compiled it and started its threads. That is not the test's own process,
 * because the working folder and the environment belong to a whole process, and tests run commands concurrently.
 */
export async function runInToolHost(start: Omit<ToolStart, 'endMark'>): Promise<ToolRun> {
  const host = idleHosts.pop() ?? startHost();
  const endMark = randomUUID();
  const [stdout, stderr] = [host.stdout, host.stderr] as [Socket, Socket];
  const handles = [host, host.channel, stdout, stderr];
  for (const handle of handles) handle?.ref();
  host.send({ ...start, endMark } satisfies ToolStart);
  const [out, log] = await Promise.all([readUntil(stdout, endMark), readUntil(stderr, endMark)]);
  if (!out.endsWith(endMark)) {
    if (host.exitCode === null && host.signalCode === null) await once(host, 'exit');
    return { code: host.exitCode, out, log };
  }
  for (const handle of handles) handle?.unref();
  idleHosts.push(host);
  const printed = out.slice(0, -endMark.length);
  return { code: Number(printed.slice(-3)), out: printed.slice(0, -3), log: log.slice(0, -endMark.length) };
}

/** Starts a process that exits when this one does. */
function startHost(): ChildProcess {
  const env = { NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] };
  const host = fork(join(__dirname, 'toolHost.js'), { env, execArgv: [], silent: true });
  host.stdout?.setEncoding('utf8');
  host.stderr?.setEncoding('utf8');
  return host;
}

/** Returns the text of a stream up to and including the mark, or else up to its end. */
function readUntil(stream: Socket, mark: string): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    let tail = '';
    const finish = () => {
      stream.off('data', append).off('close', finish);
      resolve(text);
    };
    const append = (chunk: string) => {
      text += chunk;
      tail = (tail + chunk).slice(-mark.length);
      if (tail === mark) finish();
    };
    stream.on('data', append).on('close', finish);
  });
}
