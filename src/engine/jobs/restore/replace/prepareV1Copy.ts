import { messageOf } from '../../../errors';
import type { OperationContext } from '../../run/operationContext';
import { buildV1Changes, copyUpload } from '../plan/copyUpload';
import type { PlannedUpload, RestorePlan } from '../plan/restorePlan';
import { assertRoomForCopy, type RewrittenArchive } from '../rewrite/rewriteArchive';

/**
 * Writes a V1 copy of a V2 upload before its stream is paused, so that publishers do not wait for the conversion. Returns undefined
 * if that fails, because the upload can convert the archive too.
 */
export async function prepareV1Copy(
  plan: RestorePlan,
  upload: PlannedUpload,
  ctx: OperationContext,
): Promise<RewrittenArchive | undefined> {
  try {
    await assertRoomForCopy(upload.summary);
    return await copyUpload(plan, upload, buildV1Changes(upload), ctx);
  } catch (error) {
    const text = `Stream ${upload.config.name} is converted during its upload, because its V1 copy was not written. ${messageOf(error)}`;
    ctx.emit({ kind: 'message', level: 'info', text, brief: '' });
    return undefined;
  }
}
