import { withOverrides, type RestoreOverrides } from '../../../config/fields/overrides';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, toBackupError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import { dryRunStream } from '../../../nats/api/dryRun';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { RestoreResult, StreamRestoreResult } from '../../../results/runResults';
import { copyStreams, type CopyStreamsRequest } from '../../restore/copyStreams';
import type { RestorePlan } from '../../restore/plan/restorePlan';
import type { OperationContext } from '../../run/operationContext';
import { deleteLostStream, type LossJustification } from '../../safety/deleteLostStream';
import { withApi, type ServerTarget } from '../../server/withApi';
import { statisticsOfState } from '../../sets/verify/archiveStatistics';
import { indexAccountStreamsExcept, readMirrorStatus, type MirrorOnServer, type MirrorRequest } from './inspectMirror';
import {
  assertPromotionPlanHolds,
  buildPromotionOverrides,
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

type PromoteRequest = MirrorRequest & MirrorPromotionOptions & ServerTarget;

/**
 * Promotes a mirror by updating it into a regular stream that listens on its origin's subjects (2.12+). Repeats all
 * checks first. A lost origin is deleted, because its subjects would otherwise overlap those of the promoted stream.
 *
 * @throws BackupError if `decidePromotion` or the server rejects the promotion. The mirror is then unchanged.
 */
export async function promoteInPlace(request: PromoteRequest, ctx: OperationContext): Promise<RestoreResult> {
  return await withApi(request, ctx.signal, (api) => promote(api, request, ctx.signal));
}

async function promote(api: JetStreamApi, request: PromoteRequest, signal: AbortSignal): Promise<RestoreResult> {
  const startTime = performance.now();
  const { stream } = request;
  const listing = await api.listStreams();
  const mirrorStatus = await readMirrorStatus(api, stream, listing);
  const promotion = decidePromotion(mirrorStatus, request);
  if (promotion.way !== 'update')
    throw new BackupError('internal', `Mirror ${stream} must be promoted by copying, not by an update.`);
  const isLost = mirrorStatus.originIs === 'lost';
  const before = await api.streamInfo(stream);
  const config = withoutServerMetadata(
    withOverrides(before.config, { config: buildPromotionOverrides(mirrorStatus, promotion.subjects) }),
  );
  const otherStreams = await indexAccountStreamsExcept(listing, isLost ? [mirrorStatus.origin] : []);
  const overlap = otherStreams.overlapWith(config);
  if (overlap !== undefined) throw subjectOverlapError(stream, overlap);
  await assertServerAccepts(api, config);
  const justification = { isAssumedLost: request.assumeLost?.includes(mirrorStatus.origin) === true };
  const after = isLost
    ? await replaceLostOrigin(api, mirrorStatus.origin, config, justification, signal)
    : await api.updateStream(config);
  const result: StreamRestoreResult = {
    name: stream,
    restoredAs: stream,
    outcome: 'updated',
    expected: statisticsOfState(before.state),
    actual: statisticsOfState(after.state),
    compared: 'notCompared',
    notComparedBecause: 'The stream was updated in place, and its messages are unchanged.',
    differences: [],
    explained: [],
    leftBehind: 'nothing',
  };
  return { streams: [result], seconds: (performance.now() - startTime) / 1000 };
}

/**
 * Deletes the lost origin, then updates the mirror. Ignores cancellation between the two steps, because clients could
 * not publish while the origin is deleted and the mirror is not yet promoted.
 */
async function replaceLostOrigin(
  api: JetStreamApi,
  origin: string,
  config: StreamConfig,
  justification: LossJustification,
  signal: AbortSignal,
): Promise<StreamInfo> {
  await deleteLostStream(api, origin, signal, justification);
  try {
    return await api.updateStream(config);
  } catch (thrown) {
    const { code, message } = toBackupError(thrown);
    const text = `${origin} was deleted, but ${config.name} may still be a mirror. Try again. ${message}`;
    // Change the error code, because the error of a canceled run is not shown to the user.
    throw new BackupError(code === 'cancelled' ? 'connectionLost' : code, text, { cause: thrown });
  }
}

/**
 * Checks that the server accepts the new configuration, so that the update is not rejected after the origin is deleted.
 *
 * @throws BackupError `serverError`
 */
async function assertServerAccepts(api: JetStreamApi, config: StreamConfig): Promise<void> {
  const reply = await dryRunStream(api, config);
  if (reply.valid) return;
  const text =
    `${config.name} was not promoted, because nats-server ${api.rules.version} rejects its new configuration: ` +
    `${reply.text} (${reply.code}).`;
  throw new BackupError('serverError', text, { serverCode: reply.code, option: 'subjects' });
}

function subjectOverlapError(
  stream: string,
  { subject, taken, stream: other }: { subject: string; taken: string; stream: string },
) {
  const text = `${stream} cannot use subject ${subject}, which overlaps ${taken} of stream ${other}. Specify other subjects.`;
  return new BackupError('serverError', text, { option: 'subjects', serverCode: 10065 });
}
