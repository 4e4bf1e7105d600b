import type { RestoreResult } from '../../../results/runResults';
import { copyStreams, type CopyStreamsRequest } from '../../restore/copyStreams';
import type { RestorePlan } from '../../restore/plan/restorePlan';
import type { OperationContext } from '../../run/operationContext';
import type { MirrorOnServer } from './inspectMirror';
import { promoteInPlace } from './promoteInPlace';
import {
  assertPromotionPlanHolds,
  decidePromotion,
  withPromotionWarnings,
  type MirrorPromotionOptions,
} from './promotion';

type PromoteMirrorRequest = MirrorPromotionOptions &
  Omit<CopyStreamsRequest, 'from' | 'streams' | 'existing' | 'overrides' | 'cleanUp'> & {
    /** The mirror as `inspectMirror` found it. */
    mirror: MirrorOnServer;
  };

/**
 * Promotes a mirror to replace its origin, in place if the server allows it and otherwise by copying it.
 *
 * @throws BackupError as `decidePromotion`, and if the operation cannot start.
 */
export async function promoteMirror(
  { mirror, ...request }: PromoteMirrorRequest,
  ctx: OperationContext,
): Promise<RestoreResult> {
  const { name: stream, server } = mirror;
  const { settings } = request;
  const promotion = decidePromotion(mirror, request);
  const checkPlan = (plan: RestorePlan) => assertPromotionPlanHolds(mirror, plan);
  const run =
    promotion.way === 'copy'
      ? copyStreams({ ...request, ...promotion.restore, from: settings, streams: [stream], checkPlan }, ctx)
      : promoteInPlace({ ...request, stream, subjects: promotion.subjects, ...(server && { server }) }, ctx);
  return withPromotionWarnings(await run, mirror, request.as);
}
