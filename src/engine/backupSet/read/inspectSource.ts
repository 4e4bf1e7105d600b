import { basename, dirname } from 'node:path';
import { stat } from 'node:fs/promises';
import { BackupError } from '../../errors';
import { joinPath, parentOf, traitsOf } from '../../storage/address';
import { ManifestCache } from '../manifest/manifestCache';
import { awaitSource, classifySource, type ClassifiedSource } from './classifySource';
import { countFlatFolderArchives, readFlatFolder, readStandaloneArchive } from './flatFolder';
import {
  archiveFileNames,
  backupJsonName,
  configFolder,
  dataFolder,
  isConfigurationFileName,
  isIncrementFileName,
  isSetFolderName,
  manifestName,
} from '../layout/layout';
import { describeMisnamedFile, isStreamFolder, listFolder, type FolderListing } from '../layout/listFolder';
import { readCompressionFormat, readLeadingBytes } from '../../disk/compressionFormat';
import { toPackedFileError, type UnpackedCopy } from '../../disk/packed/unpackedCopy';
import { holdsStream } from './holdsStream';
import { findUnpackedBackup } from './packedBackup';
import { readAccountFolder, readStreamFolder } from './readNatsCliFolder';
import { readListedStreams, readSet, type InspectOptions } from './readSet';
import { hasStoredStream, StoreDirectoryError } from './storeDirectory';
import { withUnreadableManifest, type BackupSource, type SourceStream } from './source';
import { countOf } from '../../util/text/format';
import { localOnlyError, pathExists, toFileProblem } from '../../storage/storedFiles';

/** File types by their first bytes in hex. `isPacked` marks formats that can contain a backup but are not read. */
const fileTypes: readonly { start: RegExp; description: string; isPacked?: true }[] = [
  { start: /^$/, description: 'an empty file' },
  { start: /^ff060000/, description: 'an archive file' },
  { start: /^6167652d/, description: 'an encrypted file' },
  { start: /^1f8b/, description: 'a gzip file' },
  { start: /^(efbbbf)?7b/, description: 'a JSON file' },
  { start: /^504b0304/, description: 'a zip file', isPacked: true },
  { start: /^28b52ffd/, description: 'a zstd file', isPacked: true },
  { start: /^fd377a58/, description: 'an xz file', isPacked: true },
  { start: /^425a68/, description: 'a bzip2 file', isPacked: true },
  { start: /^377abcaf/, description: 'a 7z file', isPacked: true },
];

/**
 * Identifies a source to restore or verify: a backup set (or its `data` folder), a stream's folder, an account backup
 * from the NATS CLI, a flat folder from the legacy `nats backup`, or a standalone archive. A folder that was packed with
 * tar is unpacked, and the result refers to the temporary copy. Does not parse archives. A
 * problem with one stream is reported in that stream's entry.
 *
 * @throws BackupError `notABackup`, describing what was found instead; `fileAccess`.
 */
export async function inspectSource(source: string, signal?: AbortSignal): Promise<BackupSource> {
  return await awaitSource(source, classifySource(source, { signal }).then(inspectClassifiedSource), signal);
}

/** Inspects a source like {@link inspectSource}. */
export async function inspectClassifiedSource(
  source: ClassifiedSource,
  options?: InspectOptions,
): Promise<BackupSource> {
  if (source.kind === 'packed') return await inspectUnpackedCopy(source.copy);
  return await (source.kind === 'file' ? inspectArchiveFile(source.path) : inspectFolder(source.listing, options));
}

async function inspectFolder(listing: FolderListing, options?: InspectOptions): Promise<BackupSource> {
  const { path } = listing;
  const set = listing.hasManifest ? await readSet(path, options) : undefined;
  if (set !== undefined) return set;
  if (countFlatFolderArchives(listing) > 0) return await addAccountStreams(await readFlatFolder(listing), listing);
  if (await holdsStream(listing))
    return await addAccountStreams(await inspectStreamFolder(path, options?.manifests), listing);
  const parentListing = basename(path) === dataFolder ? await listFolder(parentOf(path)) : undefined;
  const enclosingSet = parentListing?.hasManifest === true ? await readSet(parentListing.path, options) : undefined;
  if (enclosingSet !== undefined) return enclosingSet;
  const streams = await readAccountFolder(path);
  if (streams.some(isStream)) {
    return { kind: 'accountFolder', path, streams };
  }
  // Without any stream below it, report what is wrong with the folder's own `backup.json`.
  if (isStreamFolder(listing)) return await inspectStreamFolder(path, options?.manifests);
  const mayBeStore = traitsOf(path).isOnDisk && !listing.folders.some(isSetFolderName);
  if (mayBeStore && (await hasStoredStream(path))) throw new StoreDirectoryError(path);
  throw new BackupError('notABackup', `${path} does not contain a stream backup: ${describeContents(listing)}`);
}

/**
 * Adds the stream folders of an account backup that shares its folder with another backup, or with a file that is named
 * like one. If both have a stream, the backup at the top applies, because no other source could select it.
 */
async function addAccountStreams(source: BackupSource, listing: FolderListing): Promise<BackupSource> {
  if (source.manifest !== undefined || listing.folders.length + listing.linkedFolders.length === 0) return source;
  const ownNames = new Set(source.streams.flatMap(({ name, config }) => (config === undefined ? [] : name)));
  const nested = (await readAccountFolder(listing.path)).filter(({ name }) => !ownNames.has(name));
  if (!nested.some(isStream)) return source;
  const own = source.streams.filter(({ name }) => !nested.some((each) => each.name === name && isStream(each)));
  return {
    ...source,
    kind: source.kind === 'flatFolder' ? source.kind : 'accountFolder',
    streams: [...nested, ...own],
  };
}

/** A damaged stream still counts, so that its problem is reported under its name. */
function isStream({ archivePath, config, problem }: SourceStream): boolean {
  return archivePath !== undefined || config !== undefined || problem?.code === 'archiveDamaged';
}

/** Inspects the backup in an unpacked copy. Problems name the packed file instead of the temporary folder. */
async function inspectUnpackedCopy(copy: UnpackedCopy): Promise<BackupSource> {
  const withRenamedProblem = <T extends { problem?: BackupError }>(item: T): T =>
    item.problem === undefined ? item : { ...item, problem: toPackedFileError(copy, item.problem) };
  const source = await inspectSource(await findUnpackedBackup(copy)).catch((error: unknown) => {
    throw toPackedFileError(copy, error);
  });
  return { ...withRenamedProblem(source), streams: source.streams.map(withRenamedProblem), packedFile: copy.file };
}

/** Reads a stream's folder. If it is part of a set, adds the SHA-256 and the omitted consumers from the manifest. */
async function inspectStreamFolder(path: string, manifests = new ManifestCache()): Promise<BackupSource> {
  const setPath = parentOf(parentOf(path));
  if (basename(dirname(path)) === dataFolder && (await pathExists(joinPath(setPath, manifestName)))) {
    try {
      const manifest = await manifests.read(setPath);
      const entry = manifest.streams.find(({ folder }) => folder === basename(path));
      if (entry !== undefined) {
        const streams = await readListedStreams(setPath, manifest, [entry], manifests);
        return { kind: 'streamFolder', path, manifest, streams };
      }
    } catch (error) {
      const problem = toFileProblem(error);
      if (problem.code === 'changedMeanwhile') throw problem;
      if (problem.code !== 'notABackup') return withUnreadableManifest(await readStandaloneStream(path), problem);
    }
  }
  return await readStandaloneStream(path);
}

async function readStandaloneStream(path: string): Promise<BackupSource> {
  return { kind: 'streamFolder', path, streams: [await readStreamFolder(path, basename(path))] };
}

function describeContents(listing: FolderListing): string {
  const { files, folders, linkedFolders } = listing;
  const count = folders.length + linkedFolders.length;
  if (files.length + count === 0) return 'it is empty.';
  const misnamed = describeMisnamedFile(listing, [manifestName, backupJsonName]);
  if (misnamed !== undefined) return misnamed;
  const newestSet = folders.findLast(isSetFolderName);
  if (newestSet !== undefined) {
    return (
      `it is the folder of a context. Choose one of its backup sets, such as ${newestSet}. On the command line, ` +
      `--directory and --context select the newest set for a restore.`
    );
  }
  if (folders.includes(dataFolder) && folders.includes(configFolder)) {
    return `it looks like a backup set, but ${manifestName} is missing. Choose its ${dataFolder} folder to use the streams without the manifest.`;
  }
  const configurations = files.filter(isConfigurationFileName);
  if (configurations.length > 0) {
    return `it is a configuration backup (${countOf(configurations.length, 'stream_*.json file')}) without any messages.`;
  }
  const sampleNames = [...folders.map((folder) => `${folder}/`), ...files].slice(0, 5).join(', ');
  return (
    `it contains ${countOf(files.length, 'file')} and ${countOf(count, 'folder')} (${sampleNames}). ` +
    "Choose a backup set or a stream's folder."
  );
}

/**
 * Reads a standalone archive. Rejects an archive in a stream's folder, which must be restored from that folder with its
 * configuration.
 */
async function inspectArchiveFile(path: string): Promise<BackupSource> {
  if (!traitsOf(path).isOnDisk) throw localOnlyError(path);
  const name = basename(path);
  const isInStreamFolder =
    isIncrementFileName(name) || (archiveFileNames.includes(name) && (await listFolder(dirname(path))).hasBackupJson);
  if (isInStreamFolder || (await readCompressionFormat(path)) === undefined) throw await notAFolderError(path);
  return { kind: 'flatFolder', path, streams: [await readStandaloneArchive(path)] };
}

async function notAFolderError(path: string): Promise<BackupError> {
  const { description, isPacked } = await describeFileType(path);
  const listing = await listFolder(dirname(path));
  const remedy = isPacked
    ? 'Only tar and tar.gz files are read directly. Unpack it, and choose the folder.'
    : listing.hasManifest || isStreamFolder(listing) || countFlatFolderArchives(listing) > 0
      ? `Choose its folder, ${listing.path}.`
      : "Choose a backup set, a stream's folder, or a tar.gz file of either.";
  return new BackupError('notABackup', `${path} is ${description}, not a backup folder. ${remedy}`);
}

/** Describes a file's type from its first bytes, as a phrase that completes "This is …". */
async function describeFileType(path: string): Promise<{ description: string; isPacked?: true }> {
  if (!(await stat(path)).isFile()) return { description: 'a special file' };
  const startHex = (await readLeadingBytes(path, 4)).toString('hex');
  return fileTypes.find(({ start }) => start.test(startHex)) ?? { description: 'a file' };
}
