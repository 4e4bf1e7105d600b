import { toBackupError, type BackupError, type ErrorCode } from '../../errors';
import { toFileProblem } from '../../storage/storedFiles';
import { inParallel } from '../../util/async/inParallel';
import type { CheckFileOptions } from '../location/location';
import { locationOf } from '../location/locationOf';
import type { Manifest, ManifestFileEntry } from '../manifest/manifest';
import { collapseMissingFiles } from './collapseMissingFiles';

/** Codes of the errors that end a check, because they are not the problem of a file. */
const fatalCodes: readonly ErrorCode[] = ['cancelled', 'outOfResources', 'diskFull', 'changedMeanwhile'];

interface CheckFilesOptions extends CheckFileOptions {
  /**
   * Filter that selects the files to check. Default: all files. Prefer checking archives in a worker, which verifies
   * their contents while hashing them.
   */
  only?: (file: ManifestFileEntry) => boolean;
}

/** A file of a set that does not match the manifest. */
export interface FileProblem {
  /** Path as it appears in the manifest. */
  path: string;
  problem: BackupError;
}

/**
 * Compares a set's files with the sizes and SHA-256 of its manifest, in the manifest's order. A JSON file matches even
 * if its encoding or line endings were converted.
 *
 * @throws BackupError with one of {@link fatalCodes}, or a failure of the store.
 */
export async function checkFiles(
  set: string,
  manifest: { files: readonly ManifestFileEntry[]; streams?: Manifest['streams'] },
  options: CheckFilesOptions = {},
): Promise<FileProblem[]> {
  const selected = manifest.files.filter(options.only ?? (() => true));
  const { files, summary } = await collapseMissingFiles(set, manifest, selected);
  const problems = await inParallel(files, 8, async (file): Promise<FileProblem[]> => {
    try {
      await locationOf(set).checkFile(set, file, options);
      return [];
    } catch (error) {
      if (fatalCodes.includes(toBackupError(error).code)) throw error;
      return [{ path: file.path, problem: toFileProblem(error) }];
    }
  });
  const found = [...summary, ...problems.flat()];
  if (found.length > 0) await locationOf(set).assertNotDeleted(set);
  return found;
}
