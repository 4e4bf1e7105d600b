/**
 * A V2 upload has two faults that a V1 upload lacks. With `sync_interval: always`, the server flushes each message, and aborts
 * once a chunk has waited for 5 seconds. And 30 seconds after its start, a clustered server deletes the consumers of an upload
 * that is still running (`checkForOrphans`).
 */
import { messageOf } from '../../../../errors';
import type { OperationContext } from '../../../run/operationContext';
import { estimateGapBytes } from '../../checks/storedBytes';
import { copyUpload, type UploadedStream } from '../../plan/copyUpload';
import { describeConversion } from '../../plan/effects/describeUploadLoss';
import type { PlannedUpload, RestorePlan } from '../../plan/restorePlan';
import { assertRoomForCopy, type RewrittenArchive } from '../../rewrite/rewriteArchive';

/** Growth on the server's disk that is acceptable for a stream of any size. */
const minorGapBytes = 16 * 1024 * 1024;

/** Returns whether a V1 copy would fit with the stream's own `max_bytes`, and restore the same stream as its V2 archive. */
export function hasEquivalentV1({ upload, v1Variants }: UploadedStream): boolean {
  const isSparse = estimateGapBytes(upload.summary) > Math.max(minorGapBytes, upload.summary.bytes);
  return !isSparse && v1Variants?.[0]?.limits.length === 0 && describeConversion(upload).length === 0;
}

/**
 * Writes a V1 copy of a V2 upload. The copy gives the stream a new identity, as the plan expects of V2. Returns undefined if that
 * fails, because the archive itself can still be uploaded.
 */
export async function convertUpload(
  plan: RestorePlan,
  upload: PlannedUpload,
  ctx: OperationContext,
): Promise<RewrittenArchive | undefined> {
  const { lastSeq } = upload.summary;
  try {
    await assertRoomForCopy(upload.summary);
    return await copyUpload(plan, upload, { format: 'v1', lastSeq, isNewStream: true }, ctx);
  } catch (error) {
    const text = `Stream ${upload.config.name} was not converted to a V1 archive. ${messageOf(error)}`;
    ctx.emit({ kind: 'message', level: 'info', text, brief: '' });
    return undefined;
  }
}
