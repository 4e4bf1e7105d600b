import { dirname, relative, sep } from 'node:path';
import { setFolderOf, type BackupSource, type SourceStream } from '../../backupSet/read/source';
import { isDamage, type FileResult, type VerificationLog } from '../../catalog/verificationLog';
import type { BackupError } from '../../errors';
import type { VerifyProblem, VerifyResult } from '../../results/runResults';

/**
 * Stores the outcome of verifying all or part of a set. An unreadable file is recorded as neither intact nor damaged.
 */
export async function recordVerification(
  source: BackupSource,
  { archives, problems }: VerifyResult,
  log: VerificationLog,
): Promise<void> {
  if (source.manifest === undefined) return;
  const set = setFolderOf(source);
  const prefix = source.path === set ? '' : `${pathIn(set, source.path)}/`;
  const toFailure = ({ file, message }: VerifyProblem): FileResult => ({ file: prefix + file, problem: message });
  const all = [...archives.flatMap((archive) => archive.problems), ...problems];
  const results = archives.flatMap(({ path, problems: own }): FileResult[] => {
    if (own.length === 0) return [{ file: pathIn(set, path) }];
    const damage = own.filter(({ code }) => isDamage(code)).map(toFailure);
    // A mismatch with the manifest makes this one stream unusable.
    return damage.map((failure) =>
      failure.file.endsWith('manifest.json') ? { ...failure, file: pathIn(set, path) } : failure,
    );
  });
  const others = problems.filter(({ code }) => isDamage(code)).map(toFailure);
  await log.record(set, [...results, ...others], source.kind === 'set' && all.every(({ code }) => isDamage(code)));
}

/** Stores the damage that a restore found in the archive of a set, so that the restore point is not offered again. */
export async function recordDamage(stream: SourceStream, error: BackupError, log: VerificationLog): Promise<void> {
  const { manifestEntry, folder, archivePath, problem } = stream;
  // A problem known before the archive was read needs no record, because every check of the set's files finds it.
  if (manifestEntry === undefined || archivePath === undefined || problem !== undefined || !isDamage(error.code))
    return;
  const set = dirname(dirname(folder));
  await log.record(set, [{ file: pathIn(set, archivePath), problem: error.message }]);
}

function pathIn(set: string, path: string): string {
  return relative(set, path).replaceAll(sep, '/');
}
