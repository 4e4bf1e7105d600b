import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { BackupError } from '../../errors';
import { joinPath } from '../../storage/address';
import { mapYielding, EventLoopYielder } from '../../util/async/eventLoopYielder';
import { dataFolder, isSystemFolderName, manifestName } from '../layout/layout';
import type { FileStates } from '../location/location';
import { locationOf } from '../location/locationOf';
import { createStreamLookup, type Manifest, type ManifestFileEntry } from '../manifest/manifest';
import { ManifestCache } from '../manifest/manifestCache';
import { checkFiles, type FileProblem } from './checkFiles';

/** Maximum size of a modified file that is hashed to check its content. Most archives are larger. */
const maxHashedFileBytes = 1024 * 1024;
/** Number of characters that are hashed between two turns of the event loop. */
const fingerprintSliceLength = 256 * 1024;

/** Files that file managers and users leave in any folder: dotfiles, `Thumbs.db` and `desktop.ini`. */
const ignoredFileNamePattern = /^(\..*|Thumbs\.db|desktop\.ini)$/i;

/** A file of a set that differs from what was backed up. Its path is as in the manifest. */
export interface ChangedFile extends FileProblem {
  /** Stream that the file belongs to, if any. */
  stream?: string;
}

/** Changes to a set since it was written, as far as they can be detected without reading its archives. */
export interface SetChanges {
  /** Fingerprint that changes whenever a file is added, removed or modified. */
  stamp: string;
  problems: ChangedFile[];
  /** Problems that belong to a stream, by stream name. */
  byStream: ReadonlyMap<string, readonly ChangedFile[]>;
  /** Files added after the backup, relative to the set's folder. They are harmless. */
  added: string[];
  /**
   * Archives that have the expected size but were not verified since they were last written. Maps each absolute path to
   * the reason.
   */
  unverified: ReadonlyMap<string, string>;
  /** Listed files that are in an archive storage class, and must be thawed before they can be read. */
  archived: readonly string[];
  /** Whether the set has exactly the files that were written and verified, so that the check had to read none of them. */
  isAsWritten: boolean;
  /** Returns the stream that a file belongs to, given its path in the manifest. */
  streamOf: (path: string) => string | undefined;
}

/** Empty check result, used for a set that has not been checked yet. */
export const noChanges: SetChanges = {
  stamp: '',
  problems: [],
  byStream: new Map(),
  added: [],
  unverified: new Map(),
  archived: [],
  isAsWritten: false,
  streamOf: () => undefined,
};

interface DetectionOptions {
  /** Previous result. If nothing has changed, it is returned without reading any file. */
  previous?: SetChanges | undefined;
  /** The states of the set's files, if the caller has read them. */
  files?: FileStates | undefined;
  /** The fingerprint of the files as they were written, and the manifest's streams. If it matches, no file is read. */
  written?: { stamp: string; streams: readonly string[] } | undefined;
  manifests?: ManifestCache;
}

/**
 * Compares a set with its manifest by file names, sizes, and times or ETags. Also hashes small files that were
 * modified after the backup.
 *
 * @throws BackupError `fileAccess`, or any error of `readManifest`.
 */
export async function detectSetChanges(set: string, options: DetectionOptions = {}): Promise<SetChanges> {
  const { previous, written, manifests = new ManifestCache() } = options;
  const files = options.files ?? (await locationOf(set).readFileStates(set));
  const stamp = await computeFingerprint(files);
  const archived = listArchivedFiles(files);
  if (stamp === previous?.stamp && archived.length === previous.archived.length) return previous;
  if (stamp === written?.stamp) {
    const streamOf = createStreamLookup({ streams: written.streams.map((name) => ({ name })) });
    return { ...noChanges, stamp, archived, isAsWritten: true, streamOf };
  }
  const manifest = await manifests.read(set, files.get(manifestName)?.version ?? 'absent');
  const { isModified: isModifiedAfterBackup, isSettled } = await locationOf(set).readWriteRecord(set, files);
  const isSuspect = ({ path, size }: ManifestFileEntry) => {
    const file = files.get(path);
    return file?.size !== size || (size <= maxHashedFileBytes && !file.archived && isModifiedAfterBackup(path));
  };
  const found = await checkFiles(set, manifest, { only: isSuspect });
  const { problems: unlistedFolders, added } = await findAdditions(set, manifest, files.keys());
  const streamOf = createStreamLookup(manifest);
  // No listing shows the archive tiers of Intelligent-Tiering.
  const unreadable = found.filter(({ problem }) => problem.code === 'archived');
  const changed = await attachStreamNames(
    streamOf,
    found.filter((each) => !unreadable.includes(each)),
  );
  const unverified = await findUnverifiedArchives(set, manifest, isModifiedAfterBackup);
  const hasFindings = found.length + unlistedFolders.length + added.length + unverified.size > 0;
  return {
    stamp,
    problems: [...changed, ...unlistedFolders],
    byStream: Map.groupBy(
      changed.filter(({ stream }) => stream !== undefined),
      ({ stream = '' }) => stream,
    ),
    added,
    streamOf,
    unverified,
    archived: [...archived, ...unreadable.map(({ path }) => path)],
    isAsWritten: isSettled && !hasFindings && !manifest.files.some(({ path }) => isModifiedAfterBackup(path)),
  };
}

function listArchivedFiles(files: FileStates): string[] {
  const archived: string[] = [];
  // No restore needs the marker or the files for Git.
  for (const [path, file] of files) if (file.archived && !path.startsWith('.')) archived.push(path);
  return archived;
}

async function computeFingerprint(files: FileStates): Promise<string> {
  const hash = createHash('sha256');
  let text = '';
  for (const [path, { version }] of files) {
    text += `${path}\0${version}\n`;
    if (text.length < fingerprintSliceLength) continue;
    hash.update(text);
    text = '';
    await setImmediate();
  }
  return hash.update(text).digest('hex');
}

async function attachStreamNames(
  streamOf: SetChanges['streamOf'],
  found: readonly FileProblem[],
): Promise<ChangedFile[]> {
  if (found.length === 0) return [];
  // Yield to the event loop first, because building the index is slow for 10,000 streams.
  await setImmediate();
  return await mapYielding(found, (each) => {
    const stream = streamOf(each.path);
    return stream === undefined ? each : { ...each, stream };
  });
}

/**
 * Finds files that are not in the manifest. An unknown folder in `data` is a problem, because it prevents the NATS CLI
 * from restoring the account.
 */
async function findAdditions(
  set: string,
  manifest: Manifest,
  paths: Iterable<string>,
): Promise<{ problems: ChangedFile[]; added: string[] }> {
  const listed = new Set([manifestName, ...manifest.files.map(({ path }) => path)]);
  const streams = new Set(manifest.streams.map(({ folder }) => folder));
  const unlistedFolders = new Set<string>();
  const added: string[] = [];
  const yielder = new EventLoopYielder();
  for (const path of paths) {
    await yielder.yieldIfDue();
    if (listed.has(path) || ignoredFileNamePattern.test(path.slice(path.lastIndexOf('/') + 1))) continue;
    const [top, name, nestedName] = path.split('/');
    if (!streams.has(name) && path.split('/').slice(0, -1).some(isSystemFolderName)) continue;
    if (top === dataFolder && nestedName !== undefined && !streams.has(name)) unlistedFolders.add(`${top}/${name}`);
    else added.push(path);
  }
  const problems = [...unlistedFolders].map((path) => {
    const text = `${joinPath(set, path)} is not in the manifest of its backup set. It was added after the backup.`;
    return { path, problem: new BackupError('archiveMismatch', text) };
  });
  return { problems, added };
}

async function findUnverifiedArchives(
  set: string,
  { streams, files }: Manifest,
  isModifiedAfterBackup: (path: string) => boolean,
): Promise<Map<string, string>> {
  const yielder = new EventLoopYielder();
  const verified = new Map(streams.map(({ folder, verified }) => [`${dataFolder}/${folder}`, verified]));
  const unverified = new Map<string, string>();
  const { modifiedReason } = locationOf(set);
  for (const { path, size } of files) {
    await yielder.yieldIfDue();
    const folder = path.slice(0, path.lastIndexOf('/'));
    if (!verified.has(folder) || path.endsWith('.json')) continue;
    const reason =
      size > maxHashedFileBytes && isModifiedAfterBackup(path)
        ? modifiedReason
        : verified.get(folder) === true
          ? undefined
          : 'Not verified.';
    if (reason !== undefined) unverified.set(joinPath(set, path), reason);
  }
  return unverified;
}
