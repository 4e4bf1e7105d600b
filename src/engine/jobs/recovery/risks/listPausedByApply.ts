import { listTemporaryFields } from '../../../config/fields/marks';
import { BackupError } from '../../../errors';
import type { StreamInfo } from '../../../model';

/** Returns an error for each stream that has lost its subjects to the steps of an apply, with its name. */
export function listPausedByApply(streams: readonly StreamInfo[]): [string, BackupError][] {
  return streams
    .filter(({ config }) => listTemporaryFields(config).includes('subjects'))
    .map(({ config: { name } }) => {
      const text = `Stream ${name} rejects publishers, because an apply is in progress or did not finish. Wait for it, or apply the same files again.`;
      return [name, new BackupError('changedMeanwhile', text)];
    });
}
