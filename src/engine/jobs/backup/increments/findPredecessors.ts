import { basename, dirname } from 'node:path';
import type { ManifestStream, ParentReference } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { readListedStreams } from '../../../backupSet/read/readSet';
import type { SourceStream } from '../../../backupSet/read/source';
import { decodeStoredSequences } from '../../../backupSet/read/storedSequences';
import type { Catalog } from '../../../catalog/catalog';
import { recipientsIdOf } from '../../../catalog/logs/decryptionLog';
import type { CatalogSet, RestorePoint } from '../../../catalog/restorePoint';
import { messageOf } from '../../../errors';
import type { StoredSequences } from '../../../model';
import { contextFolderOf, type StartedBackupRequest } from '../backupRequest';

/**
 * Maximum number of incremental runs between full ones. It counts sets and not the links of one stream. Otherwise the
 * chains of different streams could overlap indefinitely, and prune could never remove a set.
 */
const maxChainDepth = 30;

/** A stream's latest restore point that was written with the incremental option. */
export interface Predecessor {
  stream: SourceStream;
  entry: ManifestStream;
  /** Undefined if the backup had too many gaps to record them. */
  sequences: StoredSequences | undefined;
  reference: ParentReference;
  /** Chain depth of its set. */
  depth: number;
}

/** Returns a stream's predecessor, or a sentence that explains why it has none. */
export type FindPredecessor = (stream: string) => Predecessor | string;

/**
 * Finds the restore points that the increments of a run can continue. Call it after the run has started its set, which
 * keeps a prune from removing them. Never throws.
 */
export async function findPredecessors(
  streams: readonly string[],
  request: StartedBackupRequest,
  signal: AbortSignal,
): Promise<FindPredecessor> {
  const found = new Map<string, Predecessor | string>();
  try {
    const { catalog, points } = await readLatestChainPoints(streams, request, signal);
    const damagedSets = new Set([...catalog.input.damaged].map(({ set }) => set));
    for (const [set, group] of Map.groupBy(points, (point) => point.set)) {
      // Damage to any stream counts, because a set is copied only together with the entire sets that it needs.
      const hasDamage = [set, ...catalog.chains.findNeededSets([set]).keys()].some((each) => damagedSets.has(each));
      for (const point of group) {
        const obstacle = hasDamage ? describeDamage(set) : findObstacle(point, catalog, request);
        if (obstacle !== undefined) found.set(point.stream, obstacle);
      }
      await readPredecessors(
        set,
        group.filter(({ stream }) => !found.has(stream)),
        found,
      );
    }
  } catch (error) {
    return () => `The earlier backups could not be read: ${messageOf(error)}`;
  }
  return (stream) => found.get(stream) ?? 'There is no earlier backup with the incremental option to continue.';
}

async function readLatestChainPoints(
  streams: readonly string[],
  request: StartedBackupRequest,
  signal: AbortSignal,
): Promise<{ catalog: Catalog; points: RestorePoint[] }> {
  const folder = contextFolderOf(request);
  const { context } = request.settings;
  const found =
    (await request.catalogReader.findSetsByContext([folder], signal, { skipsLinks: true })).get(context) ?? [];
  const directories = [...found].filter((directory) => dirname(directory) === folder);
  const selectPoints = ({ histories }: Catalog) =>
    streams.flatMap((stream) => histories.get(stream)?.points.findLast(({ reference }) => reference) ?? []);
  const catalog = await request.catalogReader.readSets(directories, context, {
    signal,
    selectsChecked: (each) => selectPoints(each).map(({ set }) => set),
  });
  return { catalog, points: selectPoints(catalog) };
}

function findObstacle(
  point: RestorePoint,
  catalog: Catalog,
  { encryption, catalogReader }: StartedBackupRequest,
): string | undefined {
  const { chainDepth = 0, recipientsId } = point.set;
  if (!catalog.isGood(point)) return describeDamage(point.set);
  if (catalog.listArchivedSets(point).length > 0) return 'An earlier backup is in an archive storage class.';
  if (!point.isComplete) return 'The previous backup is incomplete.';
  if (recipientsId !== (encryption && recipientsIdOf({ format: 'age', recipients: [...encryption.recipients] })))
    return 'Encryption was turned on or off, or its keys have changed.';
  if (chainDepth >= maxChainDepth) return `The chain has reached ${maxChainDepth} increments.`;
  if ([point, ...catalog.chains.listAncestors(point)].some((each) => catalogReader.isModifiedSinceVerification(each)))
    return 'An earlier backup was modified or copied, and has not been verified since.';
  return undefined;
}

function describeDamage({ directory }: CatalogSet): string {
  return `The chain that ends with the previous backup, ${basename(directory)}, has a damaged or missing set.`;
}

async function readPredecessors(
  { directory, chainDepth: depth = 0 }: CatalogSet,
  points: readonly RestorePoint[],
  found: Map<string, Predecessor | string>,
): Promise<void> {
  if (points.length === 0) return;
  const references = new Map(points.map(({ stream, reference }) => [stream, reference]));
  const manifest = await readManifest(directory);
  const entries = manifest.streams.filter(({ name }) => references.has(name));
  for (const stream of await readListedStreams(directory, manifest, entries)) {
    const { name, manifestEntry: entry, problem } = stream;
    const reference = references.get(name);
    const sequences =
      problem === undefined ? stream.sequences && decodeStoredSequences(stream.sequences, stream.folder) : undefined;
    if (problem !== undefined) found.set(name, `The previous backup cannot be read: ${problem.message}`);
    else if (entry !== undefined && reference !== undefined)
      found.set(name, { stream, entry, sequences, reference, depth });
  }
}
