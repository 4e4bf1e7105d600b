import { contextFolderIn } from '../../../../backupSet/layout/names';
import { identifySource } from '../../../../backupSet/manifest/identifySource';
import type { Catalog } from '../../../../catalog/catalog';
import { CatalogReader } from '../../../../catalog/catalogReader';
import { findRewind } from '../../../../catalog/judgement/compareStates';
import { listRegularPoints } from '../../../../catalog/judgement/streamHistory';
import { decodeSample } from '../../../../catalog/streamSample';
import { isCancelled } from '../../../../errors';
import { parentOf } from '../../../../storage/address';
import { countOf } from '../../../../util/text/format';
import { findStoredBucket } from '../../rewrite/renameBucket';
import { withAdvice, type PlannedStream, type PlannedUpload, type RestoreRequest } from '../restorePlan';

/**
 * Warns of the keys and objects that a restore to a point in time leaves out, and names the backup that may have them.
 *
 * @throws BackupError `cancelled`
 */
export async function withOmittedEntries(
  streams: PlannedStream[],
  request: RestoreRequest,
  signal: AbortSignal,
): Promise<PlannedStream[]> {
  if (streams.every(({ upload }) => describeOmission(upload) === undefined)) return streams;
  // The restore does not depend on the other backups, so it continues if they cannot be read.
  const catalog = await readOtherBackups(request, signal).catch((error: unknown) => {
    if (isCancelled(error)) throw error;
    return undefined;
  });
  return streams.map((stream) => {
    const { upload, error } = stream;
    const omission = describeOmission(upload);
    if (upload === undefined || omission === undefined || error !== undefined) return stream;
    const earlier = catalog && findEarlierBackup(catalog, upload);
    const remedy =
      earlier === undefined
        ? 'Only an earlier backup can have the previous values.'
        : `The last backup from before that point is ${earlier}`;
    return withAdvice(stream, { text: `${omission} ${remedy}` });
  });
}

function describeOmission(upload: PlannedUpload | undefined): string | undefined {
  const { count = 0, isLowerBound = false } = upload?.rewritten?.omittedEntries ?? {};
  if (upload === undefined || (count === 0 && !isLowerBound)) return undefined;
  const noun = findStoredBucket(upload.source.config)?.kind === 'object' ? 'object' : 'key';
  const amount = count === 0 ? `any ${noun}` : `${isLowerBound ? 'at least ' : ''}${countOf(count, noun)}`;
  return `The restore leaves out ${amount} whose only remaining revisions are from after the chosen point.`;
}

/** Reads the catalog of the source's location. The source of a rollback is temporary, so its safety location is read instead. */
async function readOtherBackups(
  { source, hasCurrentSource, safetyFolder }: RestoreRequest,
  signal: AbortSignal,
): Promise<Catalog | undefined> {
  // A rollback passes no safety location while its stream is paused, and publishers must not wait for a catalog.
  if (hasCurrentSource && safetyFolder === undefined) return undefined;
  const { set } = await identifySource(source);
  if (set === undefined) return undefined;
  const folder =
    hasCurrentSource && safetyFolder !== undefined ? contextFolderIn(safetyFolder, set.context) : parentOf(set.path);
  return await new CatalogReader().read([folder], set.context, { signal });
}

/** Returns the folder of the stream's last good backup before the chosen point. */
function findEarlierBackup(catalog: Catalog, { source, rewritten }: PlannedUpload): string | undefined {
  const until = rewritten?.changes.filter?.until;
  const history = catalog.histories.get(source.name);
  if (until === undefined || history === undefined) return undefined;
  const restored = decodeSample(source.state);
  const takenAt = Date.parse(source.manifestEntry?.takenAt ?? '');
  return listRegularPoints(history)
    .filter((point) => point.time < takenAt && point.isComplete && catalog.isGood(point))
    .findLast(({ time, sample }) =>
      // The same sequence means another message if the stream was recreated in between.
      'seq' in until
        ? BigInt(sample.lastSeq) <= until.seq && findRewind(sample, restored) === undefined
        : time <= Date.parse(until.time),
    )?.set.directory;
}
