import { dirname, posix, relative, sep } from 'node:path';
import { encryptedSuffix } from '../../../backupSet/layout/layout';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { backupSetFolderOf, type BackupSource, type SourceStream } from '../../../backupSet/read/source';
import { recordDecryption } from '../../../catalog/logs/decryptionLog';
import type { FileVerificationResult, VerificationLog } from '../../../catalog/logs/verificationLog';
import { isDiskFull } from '../../../disk/fileError';
import { isDamageCode, messageOf, type BackupError } from '../../../errors';
import type { ArchiveSummary } from '../../../model';
import type { Emit } from '../../../progress';
import type { VerifyProblem, VerifyResult } from '../../../results/runResults';
import { isReadOnlyFailure } from '../../../storage/storage';
import { isCommandLine } from '../../../util/userTerms';
import { describeOmittedBlock } from '../../source/describeOmittedBlock';
import { buildNotRestorableField } from '../../source/notRestorable';

/**
 * Stores the outcome of verifying all or part of a set. An unreadable file is recorded as neither intact nor damaged.
 * Never throws.
 *
 * @returns The earlier failures that still apply, because they concern an unchanged stream that was not decrypted.
 */
export async function recordVerification(
  source: BackupSource,
  { archives, problems }: VerifyResult,
  log: VerificationLog,
  emit: Emit,
): Promise<FileVerificationResult[]> {
  if (source.manifest === undefined) return [];
  const set = backupSetFolderOf(source);
  const unresolved = await findUnresolvedFailures(set, archives, log).catch(() => undefined);
  // If the earlier results cannot be read, they must not be replaced.
  if (unresolved === undefined) return [];
  const prefix = source.path === set ? '' : `${toSetRelativePath(set, source.path)}/`;
  const toFailure = ({ file, message }: VerifyProblem): FileVerificationResult => ({
    file: prefix + file,
    problem: message,
  });
  const allProblems = [...archives.flatMap((archive) => archive.problems), ...problems];
  const results = archives.flatMap(({ path, problems: archiveProblems }): FileVerificationResult[] => {
    // The catalog derives the state of an increment from those of its ancestors, which are recorded in their own sets.
    const ownProblems = archiveProblems.filter(({ file }) => !posix.join(prefix, file).startsWith('..'));
    if (archiveProblems.length === 0) return [{ file: toSetRelativePath(set, path) }];
    const damage = ownProblems.filter(({ code }) => isDamageCode(code)).map(toFailure);
    // A mismatch with the manifest makes this one stream unusable.
    return damage.map((failure) =>
      failure.file.endsWith('manifest.json') ? { ...failure, file: toSetRelativePath(set, path) } : failure,
    );
  });
  const otherFailures = problems.filter(({ code }) => isDamageCode(code)).map(toFailure);
  const error = await log.record(
    set,
    [...results, ...unresolved, ...otherFailures],
    source.kind === 'set' && allProblems.every(({ code }) => isDamageCode(code)),
  );
  if ([...results, ...otherFailures].some(({ problem }) => problem !== undefined)) warnIfDiskFull(error, emit);
  return unresolved;
}

async function findUnresolvedFailures(
  set: string,
  archives: VerifyResult['archives'],
  log: VerificationLog,
): Promise<FileVerificationResult[]> {
  const undecrypted = archives.filter(({ notDecrypted }) => notDecrypted === true);
  const folders = new Set(undecrypted.map(({ path }) => dirname(toSetRelativePath(set, path))));
  const failures = folders.size === 0 ? [] : await log.read(set, 'failures');
  return failures.flatMap(({ file, problem = '', isOutdated }) =>
    !isOutdated && folders.has(dirname(file)) ? [{ file, problem }] : [],
  );
}

/** Stores the damage that a restore found in the archive of a set, so that the restore point is not offered again. */
export async function recordDamage(stream: SourceStream, error: BackupError, log: VerificationLog): Promise<void> {
  const { manifestEntry, folder, archivePath, problem, isIncrement } = stream;
  // `combineChain` records the damage itself, for the set that has it.
  if (isIncrement === true) return;
  // A problem known before the archive was read needs no record, because every check of the set's files finds it.
  if (manifestEntry === undefined || archivePath === undefined || problem !== undefined || !isDamageCode(error.code))
    return;
  const set = dirname(dirname(folder));
  await log.record(set, [{ file: toSetRelativePath(set, archivePath), problem: error.message }]);
}

/**
 * Stores that an intact archive of a set lacks a block or cannot be restored, unless its manifest already shows that.
 *
 * @returns The error if the finding could not be stored.
 */
export async function recordGap(stream: SourceStream, summary: ArchiveSummary, log: VerificationLog): Promise<unknown> {
  const { name, manifestEntry, folder } = stream;
  if (manifestEntry === undefined || (manifestEntry.error ?? manifestEntry.notRestorable) !== undefined)
    return undefined;
  const [omitted] = describeOmittedBlock(summary);
  const problem = omitted ?? buildNotRestorableField(name, summary).notRestorable;
  if (problem === undefined) return undefined;
  const set = dirname(dirname(folder));
  const kind = omitted === undefined ? 'notRestorable' : 'skippedBlock';
  try {
    const { context, started } = await readManifest(set);
    return await log.gaps.record(dirname(set), { context, started: Date.parse(started), stream: name, kind, problem });
  } catch (error) {
    return error;
  }
}

/** Records that the user's key decrypted the archives of these streams, which are all from one set. Never throws. */
export async function recordDecryptedStreams(streams: readonly SourceStream[]): Promise<void> {
  const stream = streams.find(({ archivePath }) => archivePath?.endsWith(encryptedSuffix));
  if (stream !== undefined) await recordDecryption(dirname(dirname(stream.folder)), stream.userEncryption);
}

/** Warns if a finding could not be stored because the disk is full. A read-only location needs no warning. */
export function warnIfDiskFull(error: unknown, emit: Emit): void {
  if (!isDiskFull(error)) return;
  const text =
    'The disk is full, so this finding was not recorded for status, restore and prune. ' +
    'Free some space, then verify the backup again.';
  emit({ kind: 'message', level: 'warning', text });
}

/** Warns if the record of an intact set's upload could not be written. A read-only location needs no warning. */
export function warnIfUploadNotRecorded(error: unknown, emit: Emit): void {
  if (error === undefined || isReadOnlyFailure(error)) return;
  const text =
    `The backup is intact, but the record of its upload was not written. ${messageOf(error)} ` +
    `Until a verification writes that record, prune ${isCommandLine() ? 'relies on this backup only with --rehash' : 'does not rely on this backup'}.`;
  emit({ kind: 'message', level: 'warning', text });
}

function toSetRelativePath(set: string, path: string): string {
  return relative(set, path).replaceAll(sep, '/');
}
