import { type OperationContext } from '../../run/operationContext';
import { copyUpload, raiseEndDuringUpload, withCopy } from '../plan/copyUpload';
import type { PlannedStream, RestorePlan } from '../plan/restorePlan';
import { chooseLastSequence } from '../rewrite/nextSequence';

/**
 * Returns a planned stream whose archive also skips the sequences that the existing stream has used since the plan was
 * created. A new archive replaces any temporary copy of `planned`, and belongs to the plan's backup.
 *
 * @throws BackupError `invalidOption` if the stream has passed an exact sequence, or an error of the rewrite.
 */
export async function continueSequences(
  plan: RestorePlan,
  planned: PlannedStream,
  liveLastSeq: bigint,
  ctx: OperationContext,
): Promise<PlannedStream> {
  const { upload, nextSequence } = planned;
  if (upload === undefined) return planned;
  const { summary, config } = upload;
  const lastSeq = chooseLastSequence(nextSequence, config, { backup: summary.lastSeq, live: liveLastSeq });
  const raised = raiseEndDuringUpload({ ...planned, upload }, lastSeq);
  if (raised !== undefined) return raised;
  const archive = await copyUpload(plan, upload, { lastSeq }, ctx);
  await upload.rewritten?.remove();
  return withCopy({ ...planned, upload }, archive);
}
