/** A stream that a restore has uploaded with temporary values has a mark until they are set back. */
import { hasRestoreMark, listTemporaryValues } from '../../config/fields/marks';
import { describeTemporaryValues } from '../../config/fields/temporaryValue';
import { hasPlaceholderSubject } from '../../config/names/pausedSubject';
import { BackupError } from '../../errors';
import type { StreamConfig } from '../../model';

/** Returns whether a stream is an open upload with a mark. Only its own operation may open a closed one. */
export function isUnfinishedRestore(config: StreamConfig): boolean {
  return hasRestoreMark(config) && !hasPlaceholderSubject(config);
}

/** Returns the error that names the temporary values of an unfinished restore, with the step that sets them back. */
export function findUnfinishedRestoreError(config: StreamConfig | undefined): BackupError | undefined {
  if (config === undefined || !isUnfinishedRestore(config)) return undefined;
  const { name: stream } = config;
  const values = describeTemporaryValues(listTemporaryValues(config));
  const text = `A restore of stream ${stream} is in progress or did not finish${values && `, so the stream has ${values}`}. Wait for that restore, or finish it.`;
  return new BackupError('changedMeanwhile', text, { steps: [{ kind: 'resolve', stream, resolution: 'finish' }] });
}
