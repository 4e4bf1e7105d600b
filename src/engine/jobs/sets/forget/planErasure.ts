import { randomBytes } from 'node:crypto';
import { basename, dirname } from 'node:path';
import { isReducedSet, overwrittenFolderName } from '../../../backupSet/layout/layout';
import { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import { acceptPartialLosses, listAcceptableLosses, recordAcceptances } from '../../../catalog/acceptResets';
import type { Catalog } from '../../../catalog/catalog';
import { readCatalog } from '../../../catalog/catalogReader';
import type { PartialLoss } from '../../../catalog/judgement/partialLosses';
import type { Reset, StreamHistory } from '../../../catalog/judgement/streamHistory';
import { folderExists } from '../../../catalog/logs/catalogFolder';
import { writeErasure } from '../../../catalog/logs/erasureLog';
import { isDataRestorePoint, type DataRestorePoint } from '../../../catalog/restorePoint';
import { BackupError } from '../../../errors';
import type { OmittedSubject } from '../../../model';
import { assertNotAsOf, joinPath } from '../../../storage/address';
import { withWorkers } from '../../../transfer/threads/workerPool';
import { inParallel } from '../../../util/async/inParallel';
import { bucketOf } from '../../../util/bucketNames';
import { countOf, groupDigits, joinFirstNames } from '../../../util/text/format';
import type { OperationContext } from '../../run/operationContext';
import { isExplainedLoss } from './isExplainedLoss';
import { PointReader } from './pointReader';
import { selectErasure, type ErasureSelection } from './selectErasure';
import { listPlaceFolders, type ErasurePlace } from './undoErasure';

export interface ForgetRequest extends ErasurePlace, ErasureSelection {
  /** Time of the last message to forget (RFC 3339). Default: no limit. */
  until?: string | undefined;
}

/** The messages that a set loses, of those that it has of a stream. */
interface ErasedShare {
  directory: string;
  erased: number;
  messages: number;
}

/** The effect of an erasure on one stream. */
export interface ErasedStream {
  name: string;
  /** Number of restore points to which the erasure applies. */
  restorePoints: number;
  /** The newest of them that has such messages. Absent if none has any. */
  newest?: ErasedShare;
  /** The last copies before a loss or deletion that lose messages. The user must confirm them. */
  lastCopies: ErasedShare[];
  /** Number of recorded losses that these messages explain, and that are accepted. */
  acceptedLosses: number;
}

export interface ErasurePlan {
  id: string;
  streams: ErasedStream[];
  /** Whether earlier erasures already hide all the messages, so that there is nothing to record. */
  isRecorded: boolean;
  /** The folders with overwritten values of buckets, to which no erasure applies. */
  uncoveredFolders: string[];
  /** Records the erasure, and accepts the losses that it explains. */
  run(): Promise<void>;
}

const maxConcurrentReads = 8;

/**
 * Plans an erasure. It applies only to the restore points before a stream's latest one, which must no longer have the
 * messages. A mistyped subject is therefore refused, and no backup of the server's current state is ever changed.
 *
 * @throws BackupError `invalidOption`, `notABackup`, `streamNotFound`, `keyRequired`; an error of the storage or of an archive
 */
export async function planErasure(request: ForgetRequest, ctx: OperationContext): Promise<ErasurePlan> {
  const { location, context, until } = request;
  assertNotAsOf(location);
  const folders = await listPlaceFolders(request);
  const options = { signal: ctx.signal, checksAllSets: true };
  const catalogs = await inParallel(folders, 1, (folder) => readCatalog(dirname(folder), context, options));
  const catalog = catalogs[0]!;
  if (catalog.input.sets.length === 0)
    throw new BackupError('notABackup', `${folders[0]} has no backup set. Check the location and the name.`);
  const id = randomBytes(4).toString('hex');
  const manifests = new ManifestCache();
  const { streams: names, named } = await selectErasure(catalog, request, manifests);
  const filters = new Set(named.flatMap((each) => [...each.subjects]));
  const subjects = [...filters].map((subject) => ({ subject, ...(until !== undefined && { until }) }));
  const reader = new PointReader({ id, subjects }, manifests, ctx);
  for (const name of names) await assertPurged(name, catalogs, reader);
  const planned = await inParallel(names, 1, (name) => planStream(catalog, name, reader));
  const points = planned.flatMap((each) => each.points).sort((a, b) => b.time - a.time);
  // A subject that no backup has is probably misspelled.
  const listUnmatched = (matched = reader.listMatchedSubjects()) =>
    named.filter((each) => ![...each.subjects].some((one) => matched.has(one)));
  for (const point of points) if (listUnmatched().length > 0 && isReadable(catalog, point)) await reader.read(point);
  if (listUnmatched().length > 0) {
    const list = joinFirstNames(
      listUnmatched().map(({ name }) => JSON.stringify(name)),
      5,
    );
    throw new BackupError(
      'invalidOption',
      `Nothing was forgotten, because no earlier backup has a message of ${list}. Correct or omit that.`,
    );
  }
  const omission = await protectSubjects(subjects, points, manifests, ctx);
  const streams = Object.fromEntries(planned.map(({ effect, limit }) => [effect.name, limit]));
  const overwritten = names.some(bucketOf) ? folders.map((folder) => joinPath(folder, overwrittenFolderName)) : [];
  const exist = await Promise.all(overwritten.map(folderExists));
  return {
    id,
    streams: planned.map(({ effect }) => effect),
    isRecorded: planned.every(({ effect }) => effect.newest === undefined),
    uncoveredFolders: overwritten.filter((_, index) => exist[index]),
    async run() {
      const erasure = { id, time: Date.now(), streams, ...omission };
      for (const folder of folders) await writeErasure(folder, erasure);
      for (const { effect, resets, partialLosses } of planned) {
        await recordAcceptances(context, resets);
        await acceptPartialLosses(catalog, effect.name, partialLosses);
      }
    },
  };
}

/** Returns the lines of a plan. */
export function describeErasure({ streams, uncoveredFolders }: ErasurePlan): string[] {
  const count = ({ erased, messages }: ErasedShare) => `${groupDigits(erased)} of ${countOf(messages, 'message')}`;
  const describe = ({ name, restorePoints, newest, lastCopies, acceptedLosses }: ErasedStream) => {
    if (newest === undefined) return [`${name}: no backup has such a message.`];
    const others =
      restorePoints > 1 ? ` The same subjects are forgotten in ${countOf(restorePoints - 1, 'other backup')}.` : '';
    return [
      `${name}: forget ${count(newest)} in ${basename(newest.directory)}.${others}`,
      ...lastCopies.map((copy) =>
        copy.directory === newest.directory
          ? '  That is the last copy of these messages.'
          : `  That includes ${count(copy)} in ${basename(copy.directory)}, the last copy before a loss.`,
      ),
      ...(acceptedLosses > 0 ? ['  Their removal is no longer reported as a loss.'] : []),
    ];
  };
  return [
    ...streams.flatMap(describe),
    ...uncoveredFolders.map(
      (folder) => `An erasure does not cover the overwritten values in ${folder}. Delete those yourself.`,
    ),
  ];
}

/** Encrypts the subjects if all affected sets are encrypted. */
async function protectSubjects(
  subjects: OmittedSubject[],
  points: readonly DataRestorePoint[],
  cache: ManifestCache,
  ctx: OperationContext,
) {
  const sets = new Set(points.map(({ set }) => set.directory));
  const manifests = await inParallel([...sets], maxConcurrentReads, (set) => cache.read(set));
  if (manifests.some(({ encryption }) => encryption === undefined)) return { subjects };
  const recipients = [...new Set(manifests.flatMap(({ encryption }) => encryption?.recipients ?? []))];
  const task = { kind: 'encryptText', stream: 'the erasure', text: JSON.stringify(subjects), recipients } as const;
  return { encrypted: await withWorkers(ctx, undefined, (pool) => pool.run(task, () => undefined, ctx.signal)) };
}

/** Returns the restore point that has the current state of a stream. A reduced set is only a copy, which can outlive its stream. */
function currentPointOf({ latest, missingSince }: StreamHistory): DataRestorePoint | undefined {
  return missingSince === undefined && latest && !isReducedSet(latest.set.directory) ? latest : undefined;
}

function isReadable(catalog: Catalog, point: DataRestorePoint): boolean {
  return (
    !catalog.isDamaged(point) && !catalog.findMissingAncestor(point) && catalog.listArchivedSets(point).length === 0
  );
}

/** Checks the restore points that the erasure would not cover. Those include the safety backups since the latest backup. */
async function assertPurged(name: string, catalogs: readonly Catalog[], reader: PointReader): Promise<void> {
  const current = currentPointOf(catalogs[0]!.histories.get(name)!);
  if (current === undefined) return;
  const uncovered = catalogs.flatMap((catalog) =>
    (catalog.histories.get(name)?.points.filter(isDataRestorePoint) ?? []).filter(
      (point) => point.time >= current.time && isReadable(catalog, point),
    ),
  );
  for (const point of uncovered) {
    const { values } = (await reader.read(point)).erased.last;
    if (values === 0) continue;
    const count = countOf(values, 'such message');
    const purge =
      bucketOf(name)?.kind === 'kv'
        ? 'Purge the key on the server, because a deletion keeps its history,'
        : 'Purge them on the server,';
    const text =
      point === current
        ? `the latest backup of ${name} has ${count}. ${purge} and back it up. Otherwise narrow the selection, or exclude that stream.`
        : `${point.set.directory} has ${count}, and is newer than the latest backup of ${name}. Back it up again.`;
    throw new BackupError('invalidOption', `Nothing was forgotten, because ${text}`);
  }
}

async function planStream(catalog: Catalog, name: string, reader: PointReader) {
  const history = catalog.histories.get(name)!;
  const current = currentPointOf(history);
  const limit = current?.time ?? Date.now();
  const points = history.points.filter(isDataRestorePoint).filter(({ time }) => time < limit);
  const count = async (point: DataRestorePoint): Promise<ErasedShare | undefined> => {
    const erased = (await reader.read(point)).erased.last.messages;
    return erased === 0 ? undefined : { directory: point.set.directory, erased, messages: point.sample.messages };
  };
  let newest: ErasedShare | undefined;
  for (const point of points.filter((each) => isReadable(catalog, each)).toReversed())
    if ((newest = await count(point))) break;
  const losses = listAcceptableLosses(catalog, name);
  const copies = new Set([...history.resets, ...losses].flatMap(({ before }) => before ?? []));
  const lastCopies = new Map<string, ErasedShare>();
  for (const copy of [current ? undefined : newest, ...(await inParallel([...copies], 1, count))])
    if (copy !== undefined) lastCopies.set(copy.directory, copy);
  const selectExplained = async <Loss extends Reset | PartialLoss>(all: readonly Loss[]) =>
    (await inParallel(all, 1, async (loss) => ((await isExplainedLoss(history, loss, reader)) ? [loss] : []))).flat();
  const resets = await selectExplained(history.resets);
  const partialLosses = await selectExplained(losses);
  const effect: ErasedStream = {
    name,
    restorePoints: points.length,
    ...(newest && { newest }),
    lastCopies: [...lastCopies.values()],
    acceptedLosses: resets.length + partialLosses.length,
  };
  return { effect, limit, points, resets, partialLosses };
}
