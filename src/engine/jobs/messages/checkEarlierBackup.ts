import { basename } from 'node:path';
import type { Catalog } from '../../catalog/catalog';
import { continuesLineage, hasAllMessagesOf } from '../../catalog/queries/comparePoints';
import { isDataRestorePoint, type DataRestorePoint } from '../../catalog/restorePoint';
import { isCancelled, messageOf } from '../../errors';
import type { MessageFilter } from '../../model';
import { bucketOf } from '../../util/bucketNames';
import { toFindings, type Judgement } from '../run/assessment';
import { withoutEvents, type OperationContext } from '../run/operationContext';
import type { BackedUpStream } from './backupMessageReader';
import { exportMessages } from './exportMessages';

type Position = NonNullable<MessageFilter['until']>;

interface CheckRequest extends BackedUpStream {
  /** The backups among which `source` was chosen as the latest. */
  catalog: Catalog;
  filter: MessageFilter & { until: Position };
}

/**
 * Checks whether the backups around the end of a filter have selected messages that a later backup has lost since. The export of a
 * bucket is then incomplete, because it would show keys as absent that had a value.
 *
 * @throws BackupError `cancelled`
 */
export async function checkEarlierBackup(request: CheckRequest, ctx: OperationContext): Promise<Judgement> {
  const { catalog, source, stream, filter } = request;
  const points = (catalog.histories.get(stream)?.points ?? []).filter(isDataRestorePoint);
  const latest = points.find(({ set }) => set.directory === source);
  if (latest === undefined) return { status: 'ok', findings: [] };
  const texts: string[] = [];
  for (const earlier of selectEarlierPoints(points, latest, filter.until)) {
    const name = basename(earlier.set.directory);
    try {
      if (await lacksMessages(latest, earlier, request, withoutEvents(ctx)))
        texts.push(
          `The backup ${name} has selected messages that this one no longer has. To read them, specify it as the source.`,
        );
    } catch (error) {
      if (isCancelled(error)) throw error;
      texts.push(
        `The backup ${name} may have selected messages that this one no longer has, but cannot be read. ${messageOf(error)}`,
      );
    }
  }
  return { status: texts.length > 0 && bucketOf(stream) ? 'incomplete' : 'ok', findings: toFindings('warning', texts) };
}

/** Returns the regular restore points on both sides of a position, apart from the latest one. */
function selectEarlierPoints(
  points: readonly DataRestorePoint[],
  latest: DataRestorePoint,
  until: Position,
): DataRestorePoint[] {
  if (endsBefore(latest, until)) return [];
  const earlier = points.filter(
    (point) =>
      point.set.safety === undefined &&
      point.time < latest.time &&
      ('time' in until || continuesLineage(latest, point)),
  );
  const next = earlier.findLastIndex((point) => endsBefore(point, until)) + 1;
  return earlier.slice(Math.max(next - 1, 0), next + 1);
}

function endsBefore({ time, sample }: DataRestorePoint, until: Position): boolean {
  return 'time' in until ? time < Date.parse(until.time) : BigInt(sample.lastSeq) <= until.seq;
}

async function lacksMessages(
  latest: DataRestorePoint,
  earlier: DataRestorePoint,
  { stream, filter }: CheckRequest,
  ctx: OperationContext,
): Promise<boolean> {
  if (hasAllMessagesOf(latest, earlier)) return false;
  const { firstTime = '', lastTime = earlier.takenAt, lastSeq } = earlier.sample;
  const isWhole = endsBefore(earlier, filter.until);
  // The manifests suffice for a stream whose oldest messages have expired, which may be too large to read twice.
  if (isWhole && filter.subjects === undefined && Date.parse(latest.sample.firstTime ?? '') > Date.parse(firstTime))
    return true;
  const end: Position = 'time' in filter.until ? { time: lastTime } : { seq: BigInt(lastSeq) };
  const count = async ({ set }: DataRestorePoint) => {
    const request = { source: set.directory, stream, filter: { ...filter, ...(isWhole && { until: end }) } };
    return (await exportMessages({ ...request, output: () => Promise.resolve() }, ctx)).messages;
  };
  return (await count(latest)) < (await count(earlier));
}
