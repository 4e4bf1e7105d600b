/** Entry point of a process that runs the bundled tool many times. See `runInToolHost.ts`. */
import { spawn } from 'node:child_process';
import type { EventEmitter } from 'node:events';
import { once } from 'node:events';
import { LoadedBundle, replaceEnv } from './loadedBundle';
import { clearEnvironmentData } from './reuseThreads';

export interface ToolStart {
  file: string;
  args: readonly string[];
  cwd: string;
  env: NodeJS.ProcessEnv;
  /** Text that follows the run's output on both streams. On standard output, the exit code precedes it. */
  endMark: string;
}

process.on('message', (start: ToolStart) => void runTool(start));

async function runTool({ file, args, cwd, env, endMark }: ToolStart): Promise<void> {
  // Locks and records name their owner by its process ID, so each run needs an ID that ends with it.
  const idHolder = spawn('/bin/cat', { cwd: '/', env: {}, stdio: ['pipe', 'ignore', 'ignore'] });
  idHolder.unref();
  Object.defineProperty(process, 'pid', { value: idHolder.pid });
  process.chdir(cwd);
  replaceEnv(env);
  process.argv = [process.execPath, file, ...args];
  const restorers = [process, process.stdout, process.stderr].map(saveListeners);
  // Each run gets new modules, because they remember its warnings and secrets.
  const bundle = new LoadedBundle();
  // The flags that limit the heap would slow down all later runs.
  bundle.start(file, { 'node:v8': { setFlagsFromString: () => undefined } });

  process.channel?.unref();
  await once(process, 'beforeExit');
  process.channel?.ref();
  const exitCode = Number(process.exitCode);
  process.emit('exit', exitCode);
  for (const restore of restorers) restore();
  idHolder.ref();
  idHolder.stdin.end();
  await Promise.all([bundle.end(), once(idHolder, 'exit')]);
  process.chdir('/');
  clearEnvironmentData();
  process.stdout.write(`${String(exitCode).padStart(3)}${endMark}`);
  process.stderr.write(endMark);
}

/** Returns a function that removes the listeners that were added since this call. */
function saveListeners(emitter: EventEmitter): () => void {
  const saved = new Map(emitter.eventNames().map((name) => [name, emitter.listeners(name)]));
  return () => {
    for (const name of emitter.eventNames()) {
      const added = emitter.listeners(name).filter((listener) => !saved.get(name)?.includes(listener));
      for (const listener of added) emitter.off(name, listener as () => void);
    }
  };
}
