import { basename, dirname } from 'node:path';
import { isSetFolderName } from '../../../engine';

/**
 * Returns whether a stream's backup folder is `overwritten/<time>`, in which a restore of keys or objects saved the
 * values that it overwrote. It has only those values, so it must not be offered as a backup of the bucket.
 */
export function hasOverwrittenValues(folder: string): boolean {
  return basename(dirname(folder)) === 'overwritten' && isSetFolderName(basename(folder));
}
