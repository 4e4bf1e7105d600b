import { readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { isSetFolderName, overwrittenFolderName, parseSetFolderTime } from '../../backupSet/layout/layout';
import { contextFolderName } from '../../backupSet/layout/names';
import { ManifestCache } from '../../backupSet/manifest/manifestCache';
import { readBackupJson } from '../../backupSet/read/backupJson';
import type { SourceStream } from '../../backupSet/read/source';
import { CatalogReader } from '../../catalog/catalogReader';
import { VerificationLog } from '../../catalog/logs/verificationLog';
import type { ContextBackups } from '../../catalog/readLocation';
import { isDataRestorePoint } from '../../catalog/restorePoint';
import { ifExists } from '../../disk/readJson';
import { isCancelled, toBackupError, toPlainError } from '../../errors';
import type { BackedUpRevision, BucketEntry, EntryHistory } from '../../results/bucketResults';
import { traitsOf } from '../../storage/address';
import { isStorageFailure } from '../../storage/storage';
import { streamNameOf } from '../../util/bucketNames';
import { containsRange } from '../../util/sequenceRanges';
import { buildVerifyTask } from '../sets/verify/archiveStatistics';
import { listNeededLinks, recordLinkFailure } from '../source/combineChain';
import { openBackup, type OpenedBackup } from '../source/openBackup';
import type { EntryHistoryRequest } from './bucketRequests';
import { fetchBucketArchive, findBucketStream, taskBaseOf, type BucketRun } from './bucketRun';
import { compareRevisions, keyOfRevision } from './mergeRevisions';
import { readNecessaryPoints, type PointReading } from './readNecessaryPoints';
import type { RevisionCache } from './revisionCache';

/** A backup and its time in milliseconds since 1970. */
interface DatedSource {
  source: string;
  time: number;
}

/** Adds the revisions of a backup to a history. Returns undefined if the backup is unreadable. */
type ReadSource = (source: string) => Promise<PointReading | undefined>;

/** Returns the folder for a context's overwritten values: `<location>/<context>/overwritten`. */
export function overwrittenFolderOf(location: string, context: string): string {
  return join(location, contextFolderName(context), overwrittenFolderName);
}

/**
 * Lists the revisions of an entry in the requested backups. A context's backups include the saved overwritten values.
 *
 * @throws BackupError `cancelled`, a failure of the store, or the error of `source` if it is the only backup
 */
export async function readEntryHistory(
  request: EntryHistoryRequest,
  cache: RevisionCache,
  run: BucketRun,
): Promise<EntryHistory> {
  const { bucket, name, catalog, backups } = request;
  const revisions = new Map<string, BackedUpRevision>();
  const history: EntryHistory = { revisions: [], backups: 0, unreadable: [] };
  const listInArchive = (backup: OpenedBackup, stream: SourceStream, omissions: readonly string[]) =>
    cache.get(buildVerifyTask(stream), [name, ...omissions], async () => {
      const from = await fetchBucketArchive(backup, stream, run);
      return await run.runTask({ kind: 'listRevisions', ...taskBaseOf(bucket), from, name });
    });
  /** The revisions in each archive of a chain, which its restore points share, by path. */
  const revisionsByLink = new Map<string, readonly BucketEntry[]>();
  const verifications = new VerificationLog();
  const listInChain = async (backup: OpenedBackup, increment: SourceStream) => {
    const listed: BucketEntry[] = [];
    for (const link of listNeededLinks(increment)) {
      const { archivePath, archiveBytes, sha256, ranges } = link;
      const archive = { ...increment, archivePath, archiveBytes, sha256, isIncrement: false };
      delete archive.ancestors;
      const inLink =
        revisionsByLink.get(archivePath) ??
        (await listInArchive(backup, archive, []).catch(async (error: unknown) => {
          throw await recordLinkFailure(link, toBackupError(backup.toSourceError(error)), verifications);
        }));
      revisionsByLink.set(archivePath, inLink);
      listed.push(...inLink.filter(({ revision }) => containsRange(ranges, Number(revision))));
    }
    return listed;
  };
  const listRevisions = async (backup: OpenedBackup): Promise<PointReading & { revisions: readonly BucketEntry[] }> => {
    const stream = await findBucketStream(backup, bucket, run);
    const { omissions = [] } = await backup.withErasures(stream, run);
    // Only a combined archive has its erasures applied.
    const isChain = stream.isIncrement === true && stream.problem === undefined && omissions.length === 0;
    const omissionIds = omissions.map(({ id }) => id);
    const listed = await (isChain ? listInChain(backup, stream) : listInArchive(backup, stream, omissionIds));
    return { revisions: listed, config: stream.config };
  };
  const manifests = new ManifestCache();
  const read: ReadSource = async (source) => {
    const isBrowsed = source === request.source;
    const backup = isBrowsed ? run.open(source) : openBackup(source, manifests);
    try {
      const reading = await backup.use(() => listRevisions(backup));
      for (const entry of reading.revisions) {
        const key = keyOfRevision(entry);
        revisions.set(key, { ...entry, sources: [...(revisions.get(key)?.sources ?? []), source] });
      }
      history.backups++;
      return reading;
    } catch (error) {
      if ((catalog ?? backups) === undefined || isCancelled(error) || isStorageFailure(error)) throw error;
      return void history.unreadable.push({ source, error: toPlainError(error) });
    } finally {
      // A history can cover hundreds of backups, so only the copy of the one that the user is browsing is kept.
      if (!isBrowsed) await backup.close();
    }
  };
  if (backups === undefined) {
    const found = catalog === undefined ? [] : await findSources(catalog, streamNameOf(bucket), run.signal);
    for (const source of new Set([...found, ...(request.source === undefined ? [] : [request.source])]))
      await read(source);
  } else {
    await readNecessarySources(backups, request, read, run);
    for (const { directory: source, problem: message, isArchived } of backups.unreadableSets)
      if (parseSetFolderTime(basename(source)) < (request.before ?? Infinity))
        history.unreadable.push({ source, error: { code: isArchived ? 'archived' : 'archiveDamaged', message } });
  }
  return { ...history, revisions: [...revisions.values()].sort(compareRevisions) };
}

/** Reads the regular sets that can add a revision, and then every other backup of the bucket. */
async function readNecessarySources(
  { catalog, contextFolder }: ContextBackups,
  { bucket, before = Infinity }: EntryHistoryRequest,
  read: ReadSource,
  { emit }: BucketRun,
): Promise<void> {
  const stream = streamNameOf(bucket);
  const points = (catalog.histories.get(stream)?.points ?? [])
    .filter(isDataRestorePoint)
    .filter(({ time }) => time < before)
    .reverse();
  const others = [
    ...points.flatMap(({ set, time }) => (set.safety === undefined ? [] : { source: set.directory, time })),
    ...(traitsOf(contextFolder).isOnDisk
      ? await findOverwritten(join(contextFolder, overwrittenFolderName), stream)
      : []),
  ].filter(({ time }) => time < before);
  const regular = points.filter(({ set }) => set.safety === undefined);
  let count = 0;
  const readWithProgress: ReadSource = (source) => {
    const text = `Reading ${basename(source)} (${++count} of at most ${regular.length + others.length})`;
    emit({ kind: 'message', level: 'info', text });
    return read(source);
  };
  await readNecessaryPoints(regular, ({ set }) => readWithProgress(set.directory));
  for (const { source } of others) await readWithProgress(source);
}

/** Returns the backups of a context that have messages of a stream, newest first. */
async function findSources(
  { locations, context }: NonNullable<EntryHistoryRequest['catalog']>,
  stream: string,
  signal: AbortSignal,
): Promise<string[]> {
  const { input } = await new CatalogReader().read(locations, context, { signal });
  const points = input.sets.flatMap((set) => set.points.filter((point) => point.stream === stream));
  const sources: DatedSource[] = points
    .filter(isDataRestorePoint)
    .map(({ set, time }) => ({ source: set.directory, time }));
  for (const location of locations.filter((each) => traitsOf(each).isOnDisk))
    sources.push(...(await findOverwritten(overwrittenFolderOf(location, context), stream)));
  return sources.sort((a, b) => b.time - a.time).map(({ source }) => source);
}

async function findOverwritten(parent: string, stream: string): Promise<DatedSource[]> {
  const sources: DatedSource[] = [];
  for (const name of ((await ifExists(readdir(parent))) ?? []).filter(isSetFolderName)) {
    const source = join(parent, name);
    // A folder without a readable `backup.json` is from an interrupted restore, which overwrote nothing.
    const backupJson = await readBackupJson(source).catch(() => undefined);
    if (backupJson?.config.name === stream) sources.push({ source, time: parseSetFolderTime(name) });
  }
  return sources;
}
