/**
 * A V2 upload has two faults that a V1 upload lacks. With `sync_interval: always`, the server flushes each message, and aborts
 * once a chunk has waited for 5 seconds. And 30 seconds after its start, a clustered server deletes the consumers of an upload
 * that is still running (`checkForOrphans`).
 */
import { messageOf } from '../../../../errors';
import type { OperationContext } from '../../../run/operationContext';
import { copyUpload } from '../../plan/copyUpload';
import type { PlannedUpload, RestorePlan } from '../../plan/restorePlan';
import { assertRoomForCopy, type RewrittenArchive } from '../../rewrite/rewriteArchive';

/**
 * Writes a V1 copy of a V2 upload. Without `keptCreated`, the copy gives the stream a new identity, as V2 does. Returns undefined
 * if that fails, because the archive itself can still be uploaded.
 */
export async function convertUpload(
  plan: RestorePlan,
  upload: PlannedUpload,
  ctx: OperationContext,
): Promise<RewrittenArchive | undefined> {
  const { lastSeq } = upload.summary;
  const identity = upload.keptCreated === undefined ? { isNewStream: true as const } : { created: upload.keptCreated };
  try {
    await assertRoomForCopy(upload.summary);
    return await copyUpload(plan, upload, { format: 'v1', lastSeq, ...identity }, ctx);
  } catch (error) {
    const text = `Stream ${upload.config.name} was not converted to a V1 archive. ${messageOf(error)}`;
    ctx.emit({ kind: 'message', level: 'info', text, brief: '' });
    return undefined;
  }
}
