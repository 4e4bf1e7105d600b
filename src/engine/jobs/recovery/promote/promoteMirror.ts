import type { RestoreOverrides } from '../../../config/fields/overrides';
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
  type CopyRestoreOptions,
  type MirrorPromotionOptions,
} from './promotion';

type PromoteMirrorRequest = MirrorPromotionOptions &
  Omit<CopyStreamsRequest, 'from' | 'streams' | 'existing' | 'overrides' | 'confirmedDeletions'> & {
    /** The mirror as `inspectMirror` found it. */
    mirror: MirrorOnServer;
    /** Further changes to the configuration, if the mirror is copied. Default: none. */
    overrides?: RestoreOverrides;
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
  const copy = (options: CopyRestoreOptions) => {
    const overrides = { ...request.overrides, config: { ...options.overrides.config, ...request.overrides?.config } };
    return copyStreams({ ...request, ...options, overrides, from: settings, streams: [stream], checkPlan }, ctx);
  };
  const run =
    promotion.way === 'copy'
      ? copy(promotion.restore)
      : promoteInPlace({ ...request, stream, subjects: promotion.subjects, ...(server && { server }) }, ctx);
  return withPromotionWarnings(await run, mirror, request.as);
}
