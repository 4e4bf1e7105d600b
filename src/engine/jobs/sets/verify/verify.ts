import { basename, dirname, posix, relative, sep } from 'node:path';
import { checkFiles, type FileProblem } from '../../../backupSet/check/checkFiles';
import { findStrayEntries, findUnlistedFiles } from '../../../backupSet/check/checkListing';
import { archiveFileNames, dataFolder, manifestName } from '../../../backupSet/layout/layout';
import { listFolder, resemblesSet } from '../../../backupSet/layout/listFolder';
import { locationOf, withReadLock } from '../../../backupSet/location/locationOf';
import { isPartial } from '../../../backupSet/manifest/manifest';
import { inspectSource } from '../../../backupSet/read/inspectSource';
import { findUnpackedBackup, isPackedBackup, unpackBackup } from '../../../backupSet/read/packedBackup';
import { readAccountFolder } from '../../../backupSet/read/readNatsCliFolder';
import { backupSetFolderOf, type BackupSource } from '../../../backupSet/read/source';
import { StoreDirectoryError } from '../../../backupSet/read/storeDirectory';
import { VerificationLog } from '../../../catalog/logs/verificationLog';
import { toPackedFileError, toPackedFilePaths, type UnpackedCopy } from '../../../disk/packed/unpackedCopy';
import { BackupError, isCancelled, isDamageCode, toBackupError } from '../../../errors';
import type { Emit } from '../../../progress';
import type { VerifiedArchive, VerifyProblem, VerifyResult } from '../../../results/runResults';
import { joinPath, resolvePath } from '../../../storage/address';
import { isStorageFailure } from '../../../storage/storage';
import { toFileProblem } from '../../../storage/storedFiles';
import { countOf } from '../../../util/text/format';
import type { OperationContext } from '../../run/operationContext';
import { findDamage } from './assessVerification';
import { recordDecryptedStreams, recordVerification, warnIfUploadNotRecorded } from './recordVerification';
import { toVerifyProblem, verifyArchives, type VerifyRequest } from './verifyArchives';

/**
 * Verifies a backup without a server. Checks every archive to its last record, as during a backup; every file against
 * the size and SHA-256 in the manifest; and archive statistics against the manifest and `backup.json`. The result lists
 * every problem. After cancellation, unverified items have the code `cancelled`. Without a private key, encrypted
 * archives are checked only against the manifest.
 *
 * @throws BackupError `notABackup` or `fileAccess` if there is nothing to verify. For object storage also `diskFull`,
 * `changedMeanwhile` if the set is deleted during the verification, or a failure of the store.
 */
export async function verifyBackup(request: VerifyRequest, ctx: OperationContext): Promise<VerifyResult> {
  return await withReadLock(request.source, () => verifyFolderOrFile(request, ctx), ctx.signal);
}

async function verifyFolderOrFile(request: VerifyRequest, ctx: OperationContext): Promise<VerifyResult> {
  const path = resolvePath(request.source);
  if (!(await isPackedBackup(path, ctx.signal))) return await verify(request, ctx);
  // The temporary copy has no history, so its results stay out of the caller's log.
  const verifyFolder = (source: string, emit: Emit) =>
    verify({ ...request, source, verifications: new VerificationLog() }, { ...ctx, emit });
  return await verifyPackedBackup(path, verifyFolder, ctx);
}

async function verify(request: VerifyRequest, ctx: OperationContext): Promise<VerifyResult> {
  const source = await inspectSource(request.source, ctx.signal).catch((error: unknown) =>
    readSetWithoutManifest(resolvePath(request.source), error),
  );
  const set = backupSetFolderOf(source);
  const location = locationOf(set);
  const { manifest } = source;
  const recordIntact = source.kind === 'set' && manifest ? await location.startVerification(set, manifest) : undefined;
  const archives = await verifyArchives(source, request, ctx);
  const problems = [...(await findManifestProblems(source)), ...(await findStrayFolderProblems(source, ctx.emit))];
  const folders = new Map(source.streams.map(({ folder }, index) => [folder, archives[index]]));
  for (const { path, problem } of await findFileProblems(source, archives, ctx.signal)) {
    const list = folders.get(dirname(path))?.problems ?? problems;
    const verifyProblem = toVerifyProblem(source.path, path, problem);
    // A stream without an archive has been reported under its folder. Name the file instead.
    const isArchive = archiveFileNames.includes(basename(path));
    const isFolderProblem = ({ file, code }: VerifyProblem) =>
      code === 'notABackup' && joinPath(source.path, file) === dirname(path);
    const index = isArchive ? list.findIndex(isFolderProblem) : -1;
    if (index >= 0) list[index] = verifyProblem;
    // An unreadable file has already been reported.
    if (!list.some(({ file }) => file === verifyProblem.file)) list.push(verifyProblem);
  }
  const allProblems = [...archives.flatMap((archive) => archive.problems), ...problems];
  if (manifest !== undefined && findDamage(allProblems).length > 0) await location.assertNotDeleted(set);
  for (const { message } of allProblems) ctx.emit({ kind: 'message', level: 'error', text: message });
  const notBackedUp = source.kind === 'set' ? findStreamsNotBackedUp(source) : [];
  if (notBackedUp.length > 0)
    ctx.emit({ kind: 'message', level: 'warning', text: describeIncompleteBackup(source, notBackedUp) });
  const recordedGaps = source.kind === 'set' ? describeBackupGaps(source) : [];
  const omissions = archives.flatMap(({ omitted }) => omitted ?? []);
  // If the backup itself noticed the omission, the manifest has the same sentence inside a longer error.
  const gaps = [...recordedGaps, ...omissions.filter((text) => !recordedGaps.some((gap) => gap.includes(text)))];
  for (const text of gaps) ctx.emit({ kind: 'message', level: 'warning', text });
  for (const { name, salvage } of source.manifest?.streams ?? [])
    for (const problem of salvage?.problems ?? [])
      ctx.emit({ kind: 'message', level: 'warning', text: `The salvage of stream ${name} reported: ${problem}` });
  const isIntact = allProblems.length === 0;
  const result = {
    whole: isIntact,
    source: source.path,
    archives,
    problems,
    notBackedUp,
    ...(gaps.length > 0 && { gaps }),
  };
  if (isIntact) warnIfUploadNotRecorded(await recordIntact?.(), ctx.emit);
  const isDecrypted = (archive?: VerifiedArchive) => archive?.problems.length === 0 && archive.notDecrypted !== true;
  await recordDecryptedStreams(source.streams.filter((_, index) => isDecrypted(archives[index])));
  const { verifications = new VerificationLog() } = request;
  for (const { problem } of await recordVerification(source, result, verifications, ctx.emit)) {
    const text = `An earlier verification found damage, which only one with the private key can rule out: ${problem}`;
    ctx.emit({ kind: 'message', level: 'warning', text });
  }
  return result;
}

async function findManifestProblems(source: BackupSource): Promise<VerifyProblem[]> {
  const path = joinPath(backupSetFolderOf(source), manifestName);
  if (source.problem !== undefined) return [toVerifyProblem(source.path, path, source.problem)];
  if (source.kind !== 'set' || source.manifest === undefined) return [];
  return (await findUnlistedFiles(source.manifest)).map((problem) => toVerifyProblem(source.path, path, problem));
}

async function findStrayFolderProblems(source: BackupSource, emit: Emit): Promise<VerifyProblem[]> {
  if (source.kind === 'streamFolder' || source.kind === 'flatFolder') return [];
  const folder = source.kind === 'set' ? joinPath(source.path, dataFolder) : source.path;
  const { folders, files } = await findStrayEntries(folder);
  if (files.length > 0) {
    const text = `The NATS CLI cannot restore an account from ${folder} while it contains ${files.join(', ')}.`;
    emit({ kind: 'message', level: 'warning', text });
  }
  return folders.map(({ path, problem }) => toVerifyProblem(source.path, path, problem));
}

/** Checks all files except the archives, which the workers hash while reading them. The returned paths are absolute. */
async function findFileProblems(
  source: BackupSource,
  archives: VerifiedArchive[],
  signal: AbortSignal,
): Promise<FileProblem[]> {
  const { manifest } = source;
  if (manifest === undefined) return [];
  const set = backupSetFolderOf(source);
  const archivePaths = new Set(archives.map(({ path }) => path));
  const shouldCheckFile = ({ path }: { path: string }) => {
    const file = joinPath(set, path);
    return !archivePaths.has(file) && (source.kind === 'set' || dirname(file) === source.path);
  };
  try {
    const found = await checkFiles(set, manifest, { only: shouldCheckFile, signal });
    return found.map(({ path, problem }) => ({ path: joinPath(set, path), problem }));
  } catch (error) {
    if (isCancelled(error) || isStorageFailure(error)) return [{ path: source.path, problem: toBackupError(error) }];
    throw error;
  }
}

function findStreamsNotBackedUp({ manifest }: BackupSource): string[] {
  const lost = (manifest?.streams ?? []).filter(({ outcome }) => outcome === 'failed' || outcome === 'cancelled');
  return lost.map(({ name }) => name);
}

function describeBackupGaps({ manifest }: BackupSource): string[] {
  const gaps = (manifest?.streams ?? []).flatMap(({ name, outcome, error, compared }) => {
    if (error !== undefined && isPartial({ outcome, error })) return error.message;
    if (outcome === 'configurationOnly' && error !== undefined)
      return `The backup does not contain the messages of stream ${name}.`;
    return compared === 'notCompared' ? `The backup of stream ${name} was not compared with its server.` : [];
  });
  return manifest?.mayLackStreams === undefined ? gaps : [...gaps, manifest.mayLackStreams];
}

function describeIncompleteBackup({ path, manifest }: BackupSource, notBackedUp: string[]): string {
  const requestedCount = manifest?.streams.length ?? 0;
  const backedUpCount = requestedCount - notBackedUp.length;
  return `${path} is incomplete: it contains ${backedUpCount} of ${countOf(requestedCount, 'stream')}. Not backed up: ${notBackedUp.join(', ')}.`;
}

/**
 * Reads a folder that was rejected as a source, if it is a backup set that has lost its manifest. The loss becomes the
 * source's `problem`, so that a verification reports damage and still checks the archives.
 *
 * @throws The rejection, if the folder is anything else.
 */
async function readSetWithoutManifest(path: string, rejection: unknown): Promise<BackupSource> {
  if (toBackupError(rejection).code !== 'notABackup' || rejection instanceof StoreDirectoryError) throw rejection;
  const listing = await listFolder(path).catch((error: unknown) => void toFileProblem(error));
  if (listing === undefined || listing.hasManifest || !resemblesSet(listing)) throw rejection;
  if (!(await locationOf(path).hasLostManifest(path))) throw rejection;
  const hasData = listing.folders.includes(dataFolder);
  const remedy = hasData
    ? `Copy the backup set again, or choose its ${dataFolder} folder to use the streams without the manifest.`
    : 'Copy the backup set again, or use another backup.';
  return {
    kind: 'set',
    path,
    problem: new BackupError('archiveDamaged', `${joinPath(path, manifestName)} is missing. ${remedy}`),
    streams: hasData ? await readAccountFolder(joinPath(path, dataFolder), undefined, path) : [],
  };
}

/**
 * Verifies a backup folder that was packed with tar, in a temporary copy that is removed afterward. Paths in the result
 * start with the packed file, as if it were a folder.
 */
async function verifyPackedBackup(
  file: string,
  verifyFolder: (folder: string, emit: Emit) => Promise<VerifyResult>,
  ctx: OperationContext,
): Promise<VerifyResult> {
  let copy: UnpackedCopy;
  try {
    copy = await unpackBackup(file, ctx.signal);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (!isDamageCode(error.code)) throw error;
    ctx.emit({ kind: 'message', level: 'error', text: error.message });
    return {
      whole: false,
      source: file,
      archives: [],
      problems: [toVerifyProblem(file, file, error)],
      notBackedUp: [],
    };
  }
  const rename = (text: string) => toPackedFilePaths(copy, text);
  try {
    const folder = await findUnpackedBackup(copy);
    const result = await verifyFolder(folder, (event) =>
      ctx.emit(event.kind === 'message' ? { ...event, text: rename(event.text) } : event),
    );
    const prefix = relative(copy.folder, folder).replaceAll(sep, '/');
    const renameProblems = (problems: VerifyProblem[]) =>
      problems.map((each) => ({ ...each, file: posix.join(prefix, each.file), message: rename(each.message) }));
    const archives = result.archives.map((each) => ({
      ...each,
      path: rename(each.path),
      problems: renameProblems(each.problems),
    }));
    return { ...result, source: file, archives, problems: renameProblems(result.problems) };
  } catch (thrown) {
    throw toPackedFileError(copy, thrown);
  } finally {
    await copy.remove();
  }
}
