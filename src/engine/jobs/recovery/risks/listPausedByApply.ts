import { findUnfinishedApply } from '../../../config/fields/findUnfinishedApply';
import { BackupError } from '../../../errors';
import type { StreamInfo } from '../../../model';

/** Returns an error for each stream that has lost its subjects to the steps of an apply, with its name. */
export function listPausedByApply(streams: readonly StreamInfo[]): [string, BackupError][] {
  return streams.flatMap(({ config }): [string, BackupError][] => {
    const apply = findUnfinishedApply(config);
    return apply?.isClosed ? [[config.name, new BackupError('changedMeanwhile', apply.text)]] : [];
  });
}
