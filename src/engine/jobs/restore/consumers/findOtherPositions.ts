import { findRewind } from '../../../catalog/judgement/compareStates';
import { findConsumerBackups } from '../../../catalog/queries/findConsumerBackups';
import { toLiveSample } from '../../../catalog/streamSample';
import type { ConsumerSnapshot } from '../../../model';
import type { ConsumerMove, OtherPosition } from '../../../results/consumerResults';
import type { ConsumerRestoreRequest } from './consumerRestorePlan';
import type { LiveStream } from './liveStream';
import { planMove } from './planMove';

/**
 * Returns the newest backup in which each consumer is further than both its planned and its current position. If an
 * application recreates a consumer, the latest backup has only the new position.
 */
export async function findOtherPositions(
  request: ConsumerRestoreRequest,
  live: LiveStream,
  { moves, chosen }: { moves: readonly ConsumerMove[]; chosen: ReadonlyMap<string, ConsumerSnapshot> },
  signal: AbortSignal,
): Promise<OtherPosition[]> {
  const { source, until, renameTo } = request;
  // A user who specifies a backup has chosen the positions that it has.
  const doubtful = moves.filter(({ error }) => source === undefined || error?.code === 'notABackup');
  if (doubtful.length === 0 || until !== undefined || renameTo !== undefined) return [];
  // This is only a hint, and a restore from a source may have no location.
  const positions = await searchRecentBackups(request, doubtful, live, signal).catch(() => []);
  for (const position of positions) {
    const { name, nextSeq } = position;
    const config = chosen.get(name)?.config;
    const trial = config && (await planMove(live, { name, config, nextSeq: BigInt(nextSeq) }, false));
    if (trial?.move.error?.option === 'startSequence') position.needsStartSequence = true;
  }
  return positions;
}

async function searchRecentBackups(
  { stream, backups, before }: ConsumerRestoreRequest,
  moves: readonly ConsumerMove[],
  live: LiveStream,
  signal: AbortSignal,
): Promise<OtherPosition[]> {
  const found = new Map<string, OtherPosition>();
  const catalog = await backups.readCatalog(signal);
  const recent = findConsumerBackups(catalog, backups.manifests, stream, { before });
  for await (const { point, consumers } of recent) {
    if (findRewind(point.sample, toLiveSample(live.info)) !== undefined) continue;
    for (const { name, nextSeq: plannedSeq = '0', previousSeq = '0' } of moves) {
      const nextSeq = consumers.get(name) ?? '0';
      const isFurther = [plannedSeq, previousSeq].every((each) => BigInt(nextSeq) > BigInt(each));
      if (isFurther && !found.has(name)) found.set(name, { name, nextSeq, source: point.set.directory });
    }
  }
  return [...found.values()];
}
