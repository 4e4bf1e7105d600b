import { findHomeFolder, missingHomeFolder, setUserTerms, WorkerThreads } from '../../engine/startup';
import { flagsByOption } from '../flags';
import { workerFile } from '../installation';
import { needsRelaunch } from './needsRelaunch';

/**
 * Makes the settings that all threads share, and creates the owner of the worker threads. If the first argument is a
 * command that transfers or verifies archives, starts the first thread, which then loads its code while this thread loads
 * the engine.
 */
export function prepareProcess(command: string | undefined): WorkerThreads {
  // A thread inherits these two settings only if they are made before it starts.
  provideHomeVariable();
  setUserTerms({ options: flagsByOption });
  const threads = new WorkerThreads(workerFile);
  if ((command === 'backup' || command === 'restore' || command === 'verify') && !needsRelaunch())
    threads.prepare(command);
  return threads;
}

/**
 * Sets `HOME` for a user who has no home folder. The AWS SDK looks up that folder for every client, even if the keys are
 * in the environment, and throws if neither `HOME` nor the user database has one. The engine does not take the value
 * for a home folder.
 */
function provideHomeVariable(): void {
  if (findHomeFolder() === undefined) process.env['HOME'] = missingHomeFolder;
}
