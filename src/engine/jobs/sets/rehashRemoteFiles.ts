import { checkFiles, type FileProblem } from '../../backupSet/manifest/checkFiles';
import type { Manifest, ManifestFileEntry } from '../../backupSet/manifest/manifest';
import type { FileStates } from '../../backupSet/manifest/readFileStates';
import { recordObjectVersions } from '../../backupSet/manifest/recordObjectVersions';
import { isSameObject, readUploadState } from '../../backupSet/remote/readUploadState';

/** Size above which files are downloaded one at a time, so that the temporary folder holds only one large archive. */
const maxConcurrentFileBytes = 16 * 1024 * 1024;

/**
 * Downloads and hashes files of a remote set, and records the ETags of those that match the manifest. Needs no private
 * key, because the manifest has the hashes of the ciphertext.
 *
 * @returns The problems, and the states of the intact files from before they were read.
 * @throws BackupError An error of `checkFiles`.
 */
export async function rehashRemoteFiles(
  set: string,
  manifest: Manifest,
  files: readonly ManifestFileEntry[],
  options: { signal: AbortSignal; onRead: (bytes: number) => void },
): Promise<{ problems: FileProblem[]; intact: FileStates }> {
  const { stored, recorded } = await readUploadState(set, options.signal);
  const smallFiles = files.filter(({ size }) => size <= maxConcurrentFileBytes);
  const problems = await checkFiles(set, { files: smallFiles }, options);
  for (const file of files.filter(({ size }) => size > maxConcurrentFileBytes))
    problems.push(...(await checkFiles(set, { files: [file] }, options)));
  const hashed = new Set(files.map(({ path }) => path));
  const failed = new Set(problems.map(({ path }) => path));
  const intact = new Map(
    [...stored].filter(([path, state]) =>
      hashed.has(path) ? !failed.has(path) : isSameObject(state, recorded.get(path)),
    ),
  );
  await recordObjectVersions(set, manifest, intact);
  return { problems, intact };
}
