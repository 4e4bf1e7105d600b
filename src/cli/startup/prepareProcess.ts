import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { findHomeFolder, missingHomeFolder, setUserTerms, WorkerThreads } from '../../engine/startup';
import { flagsByOption } from '../flags';
import { workerFile } from '../installation';
import { enableCompileCache } from './enableCompileCache';
import { needsRelaunch } from './needsRelaunch';

const maxYoungGenerationBytes = 16 * 1024 * 1024;
const heapCheckIntervalMs = 100;

/**
 * Makes the settings that all threads share, and creates the owner of the worker threads. If the first argument is a
 * command that transfers or verifies archives, starts the first thread, which then loads its code while this thread loads
 * the engine.
 */
export function prepareProcess([command, ...args]: readonly string[]): WorkerThreads {
  // A thread inherits these settings only if they are made before it starts.
  provideHomeVariable();
  enableCompileCache();
  setUserTerms({ options: flagsByOption });
  const threads = new WorkerThreads(workerFile);
  if (args.some((each) => /^--key(=|$)/.test(each))) {
    // Keys need another thread than the spare one, with a young generation that can grow.
    limitHeapGrowth('--heap-growing-percent=25');
    return threads;
  }
  if ((command === 'backup' || command === 'restore' || command === 'verify') && !needsRelaunch())
    threads.prepare(command);
  if (command === 'repair' && !needsRelaunch()) threads.prepare('restore');
  if (command === 'repair' || command === 'restore')
    limitHeapGrowth('--semi-space-growth-factor=1 --heap-growing-percent=10');
  return threads;
}

/**
 * Keeps V8 from holding over 200 MB of garbage while hundreds of streams are merged, or many keys are restored. By default, the young generation grows to
 * 128 MB, and the old one to four times its live size.
 *
 * @param flags V8 flags, which affect all threads.
 */
function limitHeapGrowth(flags: string): void {
  // A running process can no longer set a maximum. A changed flag invalidates the cache of compiled code, so short runs set none.
  const timer = setInterval(() => {
    const size = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.space_size ?? 0;
    if (size < maxYoungGenerationBytes) return;
    clearInterval(timer);
    setFlagsFromString(flags);
  }, heapCheckIntervalMs).unref();
}

/**
 * Sets `HOME` for a user who has no home folder. The AWS SDK looks up that folder for every client, even if the keys are
 * in the environment, and throws if neither `HOME` nor the user database has one. The engine does not take the value
 * for a home folder.
 */
function provideHomeVariable(): void {
  if (findHomeFolder() === undefined) process.env['HOME'] = missingHomeFolder;
}
