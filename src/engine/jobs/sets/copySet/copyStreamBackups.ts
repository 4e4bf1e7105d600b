import { dirname } from 'node:path';
import { contextFolderIn } from '../../../backupSet/layout/names';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import type { Catalog } from '../../../catalog/catalog';
import { CatalogReader, readCatalog } from '../../../catalog/catalogReader';
import type { StreamHistory } from '../../../catalog/judgement/streamHistory';
import { copyErasures } from '../../../catalog/logs/erasureLog';
import { selectPoint } from '../../../catalog/queries/selectDefaultRestorePoints';
import { readLocation } from '../../../catalog/readLocation';
import type { RestorePoint } from '../../../catalog/restorePoint';
import { BackupError } from '../../../errors';
import type { CopySetsResult } from '../../../results/runResults';
import { isStreamSelected, type StreamSelection } from '../../../util/streamSelection';
import type { OperationContext } from '../../run/operationContext';
import { removeLeftovers } from '../removeLeftovers';
import { assertCopyTarget, copyCatalogRecords, readCopySource } from './copySet';
import { groupWithAncestors, writeReducedSet } from '../derive/deriveSet';

export interface CopyStreamBackupsRequest extends StreamSelection {
  streams: readonly string[];
  /**
   * The path of a set, or the location from which each stream's latest restore point is taken, with those before its open losses.
   * `before` is in milliseconds since 1970.
   */
  from: string | { location: string; context: string; before?: number | undefined };
  /** Absolute path or address of a backup location. */
  target: string;
}

/**
 * Copies the restore points of some streams and their chains as reduced sets, unless the target has them. Needs no private key.
 *
 * @throws BackupError `streamNotFound`; as `copySet`
 */
export async function copyStreamBackups(
  request: CopyStreamBackupsRequest,
  ctx: OperationContext,
): Promise<CopySetsResult> {
  const { from, target } = request;
  const options = { signal: ctx.signal, checksAllSets: true };
  const catalog = await readSourceCatalog(request, options);
  const points = [...catalog.histories]
    .filter(([stream]) => isStreamSelected(stream, request))
    .flatMap(([, history]) => selectPoints(catalog, history, from));
  const unmatched = request.streams.find(
    (pattern) => !points.some(({ stream }) => isStreamSelected(stream, { streams: [pattern] })),
  );
  if (unmatched !== undefined) {
    const place = typeof from === 'string' ? from : contextFolderIn(from.location, from.context);
    throw new BackupError(
      'streamNotFound',
      `Nothing was copied, because ${place} has no good backup of stream ${unmatched}.`,
    );
  }
  const { context } = catalog.input;
  const directory = contextFolderIn(target, context);
  const parts = groupWithAncestors(catalog, points);
  const sourceFolder = dirname(points[0]!.set.directory);
  if (sourceFolder === directory)
    throw new BackupError('invalidOption', 'The target must be another location.', { option: 'target' });
  await removeLeftovers(directory, ctx);
  await copyErasures(points[0]!.set.directory, directory, ctx.emit);
  const copies = await readCatalog(target, context, options);
  const keyOf = ({ time, set, reference }: RestorePoint) => `${time} ${set.started} ${reference?.sha256}`;
  const findCopy = (point: RestorePoint) =>
    copies.histories.get(point.stream)?.points.find((each) => keyOf(each) === keyOf(point) && copies.isGood(each));
  const result: CopySetsResult = { directory, copied: [], existing: [] };
  for (const [set, needed] of parts) {
    const missing = needed.filter((point) => findCopy(point) === undefined);
    const copy =
      missing.length === 0 ? findCopy(needed[0]!)!.set.directory : await writeReducedSet([set, missing], target, ctx);
    await copyCatalogRecords(set.directory, copy, await readManifest(copy));
    result[missing.length === 0 ? 'existing' : 'copied'].push(copy);
  }
  return result;
}

async function readSourceCatalog(
  { from, target }: CopyStreamBackupsRequest,
  options: { signal: AbortSignal; checksAllSets: boolean },
): Promise<Catalog> {
  if (typeof from !== 'string') {
    await assertCopyTarget(target);
    const { catalog, unreadableSets } = await readLocation(from.location, from.context, options);
    const newest = catalog.regularSets[0]?.directory ?? '';
    const unreadable = unreadableSets.find(({ directory }) => directory > newest);
    if (unreadable === undefined) return catalog;
    const text = `The latest backup is unknown. ${unreadable.problem} Specify a set as the source.`;
    throw new BackupError('notABackup', text);
  }
  const { context } = await readCopySource({ source: from, target });
  const reader = new CatalogReader();
  const siblings = (await reader.findSetsByContext([dirname(from)], options.signal)).get(context) ?? [];
  return await reader.readSets(new Set([from, ...siblings]), context, options);
}

function selectPoints(
  catalog: Catalog,
  history: StreamHistory,
  from: CopyStreamBackupsRequest['from'],
): RestorePoint[] {
  const { points, latest, onlyCopy, resets } = history;
  if (typeof from === 'string') return points.filter((point) => point.set.directory === from && catalog.isGood(point));
  if (from.before !== undefined) return [selectPoint(catalog, history, from.before) ?? []].flat();
  // The safety backup of a deletion has the messages that arrived after the last regular backup.
  const final = points.findLast(
    (point) => point.set.safety === 'delete' && point.time > (latest?.time ?? 0) && catalog.isGood(point),
  );
  return [latest, onlyCopy, final, ...resets.map(({ before }) => before)].filter((point) => point !== undefined);
}
