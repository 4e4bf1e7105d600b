import { BackupError, isBackupError, toBackupError, type PlainError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import { assertMayDelete } from '../../../nats/api/dryRun';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { isAtAssetLimit, isExcludedByTags, isTooLargeToPlace } from '../../../nats/api/serverTexts';
import type { NextStep } from '../../../nextStep';
import type { Emit } from '../../../progress';
import { retry } from '../../../util/async/retry';
import { countOf } from '../../../util/text/format';
import { describeStreamPlacement } from '../checks/checkPlacement';
import type { RestoreRequest } from './restorePlan';
import { deleteProbe } from './space/deleteProbe';
import { buildProbeStream, storageReportDelayMs } from './space/spaceProbe';

/** Maximum number of requests until each server has reported its HA assets, which it does every 10 seconds. Before 2.15, a placement relies on that report. */
const maxAssetAttempts = 10;
/** Maximum number of requests while a cluster may still count the storage of a deleted stream. */
const maxStorageAttempts = 3;

/**
 * Checks that a cluster can place a stream, before the stream that it replaces is deleted. Servers have no dry
 * run for placement, so this creates an empty stream with the same replicas and placement and then deletes it. Other
 * failures, such as a missing permission or the account's stream limit, are unrelated to placement and are ignored.
 *
 * @throws BackupError `serverError` with code 10005 if the cluster has too few suitable servers.
 */
export async function probePlacement(api: JetStreamApi, config: StreamConfig, emit: Emit): Promise<void> {
  const result = await placeProbe(api, config, emit);
  if (isBackupError(result) && result.serverCode === serverCodes.noPeers) throw placementError(config, result);
}

/**
 * Checks that a running server matches the placement of a lost stream, whose deletion cannot be rolled back. Every failure
 * counts, because a cluster still assigns streams to a crashed server, and then sends no reply.
 *
 * @param steps The steps for the error.
 * @throws BackupError `serverError`
 */
export async function provePlacement(
  api: JetStreamApi,
  config: StreamConfig,
  steps: NextStep[],
  emit: Emit,
): Promise<void> {
  const cause = await placeProbe(api, config, emit);
  if (!isBackupError(cause)) return;
  const reply = cause.serverText === undefined ? cause.message : `${cause.serverText} (${cause.serverCode}).`;
  const reason = cause.code === 'timeout' ? 'no server replied.' : reply;
  const text =
    `Stream ${config.name} will not be deleted, because the cluster did not create a test stream${describeStreamPlacement(config)}: ` +
    `${reason} Start a server that matches, or restore the stream with other tags or without its placement.`;
  throw new BackupError('serverError', text, { option: 'tags', serverCode: serverCodes.noPeers, steps, cause });
}

/**
 * Checks that the servers' tags and `max_ha_assets` still admit a stream. An existing stream does not prove that, because it stays
 * on a server whose tags have changed, or that has become full. Ignores the obstacles that deleting that stream removes.
 *
 * @returns The cluster that the servers have chosen, if they have accepted the probe.
 * @throws BackupError as {@link probePlacement}
 */
export async function probeServerRules(
  api: JetStreamApi,
  config: StreamConfig,
  emit: Emit,
): Promise<string | undefined> {
  const result = await placeProbe(api, config, emit);
  if (!isBackupError(result)) return result?.cluster?.name;
  if (isExcludedByTags(result) || mayAwaitAssetReport(api, result)) throw placementError(config, result);
  return undefined;
}

/**
 * Returns a function that decides whether a rejected placement is requested again, because the cluster may still count a deleted
 * stream, or because fences have freed their HA assets. The requests must be {@link storageReportDelayMs} apart.
 */
export function createPlacementRetry(
  api: JetStreamApi,
  { shrinkFences }: Pick<RestoreRequest, 'shrinkFences'>,
): (error: Pick<PlainError, 'serverText' | 'serverCode'>) => Promise<boolean> {
  let attempts = 0;
  return async (error) => {
    attempts += 1;
    if (mayAwaitAssetReport(api, error)) return attempts < maxAssetAttempts;
    const lacksAsset = isAtAssetLimit(error) || error.serverCode === serverCodes.insufficientResources;
    if (lacksAsset && api.rules.deletionFreesHaAssets && attempts < maxAssetAttempts && (await shrinkFences?.()))
      return true;
    return isTooLargeToPlace(error) && attempts < maxStorageAttempts;
  };
}

function mayAwaitAssetReport({ rules }: JetStreamApi, error: Pick<PlainError, 'serverText'>): boolean {
  return !rules.deletionFreesHaAssets && isAtAssetLimit(error);
}

/** Creates and deletes an empty stream. Returns that stream or the error, and undefined on a standalone server. */
async function placeProbe(
  api: JetStreamApi,
  config: StreamConfig,
  emit: Emit,
): Promise<StreamInfo | BackupError | undefined> {
  if (!api.clustered) return undefined;
  // Some accounts require `max_bytes`. Use a small value, because the existing stream still reserves its own.
  const probe = buildProbeStream(config, 1024);
  let wasRequested = false;
  let result: StreamInfo | BackupError;
  try {
    await assertMayDelete(api, probe.name);
    wasRequested = true;
    // A server's last report can still count an earlier probe or fence.
    result = await retry(() => api.createStream(probe), {
      delayMs: storageReportDelayMs,
      shouldRetry: (error, attempts) => mayAwaitAssetReport(api, toBackupError(error)) && attempts < maxAssetAttempts,
    });
  } catch (thrown) {
    result = toBackupError(thrown);
    if (!wasRequested || result.serverCode !== undefined || result.code === 'permissionDenied') return result;
  }
  await deleteProbe(api, probe.name, emit);
  return result;
}

function placementError({ name, num_replicas: replicas = 1 }: StreamConfig, cause: BackupError): BackupError {
  const advice = isAtAssetLimit(cause)
    ? 'If its servers have reached max_ha_assets, raise that limit, or delete a replicated stream or consumer. Otherwise, start the missing servers.'
    : 'Restore it with fewer replicas or another placement, or start the missing servers.';
  const text = `The cluster cannot place ${countOf(replicas, 'replica')} of stream ${name}: ${cause.serverText} (${cause.serverCode}). ${advice}`;
  return new BackupError('serverError', text, { option: 'replicas', serverCode: serverCodes.noPeers, cause });
}
