import { findHomeFolder, missingHomeFolder } from '../../engine/helpers';

/**
 * Sets `HOME` for a user who has no home folder. The AWS SDK looks up that folder for every client, even if the keys are
 * in the environment, and throws if neither `HOME` nor the user database has one. The engine does not take the value
 * for a home folder. Call this before a thread starts, because a thread gets a copy of the environment.
 */
export function provideHomeVariable(): void {
  if (findHomeFolder() === undefined) process.env['HOME'] = missingHomeFolder;
}
