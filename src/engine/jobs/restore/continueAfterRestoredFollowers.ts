import type { StreamConfig } from '../../model';
import type { OperationContext } from '../run/operationContext';
import { findSequenceOwner, listArchivedPositions } from './plan/effects/followerEnds';
import { canContinueAfterFollowers } from './plan/effects/restoredReaders';
import { uploadsOf, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import { continueSequences } from './replace/continueSequences';
import { autoNextSequence, offerBackupSequences } from './rewrite/nextSequence';

/**
 * Returns a plan in which each origin continues after the backups of its followers, which are rarely from the same instant. Only
 * the complete plan shows them, because an origin is planned before its followers, and possibly from another backup. Call this
 * before the first change, while the plan's backups are in use.
 *
 * @throws BackupError An error of the rewrite.
 */
export async function continueAfterRestoredFollowers(plan: RestorePlan, ctx: OperationContext): Promise<RestorePlan> {
  const uploads = new Map(uploadsOf(plan.streams).map((upload) => [upload.config.name, upload]));
  const furthest = new Map<string, { seq: bigint; follower: StreamConfig }>();
  for (const upload of uploads.values())
    for (const { origin, seq } of listArchivedPositions(upload)) {
      const owner = findSequenceOwner(origin, (name) => uploads.get(name)?.config);
      const end = furthest.get(owner)?.seq ?? uploads.get(owner)?.summary.lastSeq;
      if (end !== undefined && seq > end) furthest.set(owner, { seq, follower: upload.config });
    }
  const streams: PlannedStream[] = [];
  for (const planned of plan.streams) {
    const ahead = canContinueAfterFollowers(planned) ? furthest.get(planned.name) : undefined;
    const continued =
      ahead &&
      (await continueSequences(
        plan,
        { nextSequence: autoNextSequence, ...planned, followerAhead: ahead.follower },
        ahead.seq,
        ctx,
      ).catch((error: unknown) => {
        throw offerBackupSequences(error, ahead.seq);
      }));
    streams.push(continued ?? planned);
  }
  return { ...plan, streams };
}
