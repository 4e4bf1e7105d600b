import { basename, dirname, join, resolve } from 'node:path';
import { stat } from 'node:fs/promises';
import { BackupError, toBackupError } from '../../errors';
import { withFileErrors } from '../../disk/fileError';
import { countFlatFolderArchives, readFlatFolder, readStandaloneArchive } from './flatFolder';
import { describeFileType } from './describeFileType';
import { archiveNames, dataFolder, isConfigurationFileName, manifestName } from '../layout/layout';
import { isStreamFolder, listFolder, type FolderListing } from '../layout/listFolder';
import { readCompressionFormat } from '../../disk/compressionFormat';
import { readManifest } from '../manifest/manifestFile';
import { readAccountFolder } from './readAccountFolder';
import { ifExists } from '../../disk/readJson';
import { readListedStreams, readSet } from './readSet';
import { readStreamFolder } from './readStreamFolder';
import type { BackupSource, SourceStream } from './source';
import { countOf } from '../../util/countOf';

/**
 * Identifies a source to restore or verify: a backup set (or its `data` folder), a stream's folder, an account backup
 * from the NATS CLI, a flat folder from the legacy `nats backup`, or a standalone archive. Does not parse archives. A
 * problem with one stream is reported in that stream's entry.
 *
 * @throws BackupError `notABackup`, describing what was found instead; `fileAccess`.
 */
export async function inspectSource(source: string): Promise<BackupSource> {
  const path = resolve(source);
  const found = await withFileErrors('read the backup', path, () => stat(path));
  if (!found.isDirectory()) return await inspectArchiveFile(path);
  const listing = await listFolder(path);
  const set = listing.hasManifest ? await readSet(path) : undefined;
  if (set !== undefined) return set;
  if (countFlatFolderArchives(listing) > 0) return await readFlatFolder(listing);
  if (isStreamFolder(listing)) return await inspectStreamFolder(path);
  const parentListing = basename(path) === dataFolder ? await listFolder(dirname(path)) : undefined;
  const enclosingSet = parentListing?.hasManifest === true ? await readSet(parentListing.path) : undefined;
  if (enclosingSet !== undefined) return enclosingSet;
  const streams = await readAccountFolder(path);
  // A damaged stream still counts, so that its problem is reported under its name.
  const isStream = ({ archivePath, config, problem }: SourceStream) =>
    archivePath !== undefined || config !== undefined || problem?.code === 'archiveDamaged';
  if (streams.some(isStream)) {
    return { kind: 'accountFolder', path, streams };
  }
  throw new BackupError('notABackup', `${path} does not contain a stream backup: ${describeContents(listing)}`);
}

/** Reads a stream's folder. If it is part of a set, adds the SHA-256 and the omitted consumers from the manifest. */
async function inspectStreamFolder(path: string): Promise<BackupSource> {
  const setPath = dirname(dirname(path));
  if (basename(dirname(path)) === dataFolder && (await ifExists(stat(join(setPath, manifestName)))) !== undefined) {
    try {
      const manifest = await readManifest(setPath);
      const entry = manifest.streams.find(({ folder }) => folder === basename(path));
      if (entry !== undefined) {
        const streams = await readListedStreams(setPath, manifest, [entry]);
        return { kind: 'streamFolder', path, manifest, streams };
      }
    } catch (error) {
      const problem = toBackupError(error);
      if (problem.code !== 'notABackup') return { ...(await readStandaloneStream(path)), problem };
    }
  }
  return await readStandaloneStream(path);
}

async function readStandaloneStream(path: string): Promise<BackupSource> {
  return { kind: 'streamFolder', path, streams: [await readStreamFolder(path, basename(path))] };
}

function describeContents({ files, folders, linkedFolders }: FolderListing): string {
  const count = folders.length + linkedFolders.length;
  if (files.length + count === 0) return 'it is empty.';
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
  const isInStreamFolder =
    Object.values(archiveNames).includes(basename(path)) && (await listFolder(dirname(path))).hasBackupJson;
  if (isInStreamFolder || (await readCompressionFormat(path)) === undefined) throw await notAFolderError(path);
  return { kind: 'flatFolder', path, streams: [await readStandaloneArchive(path)] };
}

async function notAFolderError(path: string): Promise<BackupError> {
  const remedy = `Choose its folder, ${dirname(path)}.`;
  return new BackupError('notABackup', `${path} is ${await describeFileType(path)}, not a backup folder. ${remedy}`);
}
