import { findHomeFolder, missingHomeFolder, WorkerThreads } from '../../engine/startup';
import { workerFile } from '../installation';
import { needsRelaunch } from './needsRelaunch';

/**
 * Creates the owner of the worker threads. If the command transfers or verifies archives, starts the first thread, which
 * then loads its code while this thread loads the engine.
 */
export function startThreads(command: string | undefined): WorkerThreads {
  provideHomeVariable();
  const threads = new WorkerThreads(workerFile);
  if ((command === 'backup' || command === 'restore' || command === 'verify') && !needsRelaunch())
    threads.prepare(command);
  return threads;
}

/**
 * Sets `HOME` for a user who has no home folder. The AWS SDK looks up that folder for every client, even if the keys are
 * in the environment, and throws if neither `HOME` nor the user database has one. The engine does not take the value
 * for a home folder. Call this before a thread starts, because a thread gets a copy of the environment.
 */
function provideHomeVariable(): void {
  if (findHomeFolder() === undefined) process.env['HOME'] = missingHomeFolder;
}
