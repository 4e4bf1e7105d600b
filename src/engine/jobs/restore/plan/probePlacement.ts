import { BackupError, toBackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import { assertMayDelete } from '../../../nats/api/dryRun';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { isExcludedByTags } from '../../../nats/api/serverTexts';
import type { Emit } from '../../../progress';
import { countOf } from '../../../util/text/format';
import type { PlannedStream } from './restorePlan';
import { deleteProbe } from './space/deleteProbe';
import { buildProbeStream } from './space/spaceProbe';

/**
 * Checks that a cluster can place a planned stream, before the stream that it replaces is deleted. Servers have no dry
 * run for placement, so this creates an empty stream with the same replicas and placement and then deletes it. Other
 * failures, such as a missing permission or the account's stream limit, are unrelated to placement and are ignored.
 *
 * @throws BackupError `serverError` with code 10005 if the cluster has too few suitable servers.
 */
export async function probePlacement(api: JetStreamApi, { upload }: PlannedStream, emit: Emit): Promise<void> {
  if (upload !== undefined)
    await placeProbe(api, upload.config, ({ serverCode }) => serverCode === serverCodes.noPeers, emit);
}

/**
 * Checks that the servers' tags still admit a stream. An existing stream does not prove that, because it stays on a
 * server whose tags have changed. Ignores the obstacles that deleting that stream may remove, such as `max_ha_assets`.
 *
 * @throws BackupError as {@link probePlacement}
 */
export async function probeServerTags(api: JetStreamApi, config: StreamConfig, emit: Emit): Promise<void> {
  await placeProbe(api, config, isExcludedByTags, emit);
}

async function placeProbe(
  api: JetStreamApi,
  config: StreamConfig,
  isObstacle: (error: BackupError) => boolean,
  emit: Emit,
): Promise<void> {
  if (!api.clustered) return;
  const { name, num_replicas: replicas = 1 } = config;
  // Some accounts require `max_bytes`. Use a small value, because the existing stream still reserves its own.
  const probe = buildProbeStream(config, 1024);
  let wasRequested = false;
  try {
    await assertMayDelete(api, probe.name);
    wasRequested = true;
    await api.createStream(probe);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (isObstacle(error)) throw placementError(name, replicas, error);
    if (!wasRequested || error.serverCode !== undefined || error.code === 'permissionDenied') return;
  }
  await deleteProbe(api, probe.name, emit);
}

function placementError(stream: string, replicas: number, cause: BackupError): BackupError {
  const text =
    `The cluster cannot place ${countOf(replicas, 'replica')} of stream ${stream}: ${cause.serverText} (${cause.serverCode}). ` +
    `Restore it with fewer replicas or another placement, or start the missing servers.`;
  return new BackupError('serverError', text, { option: 'replicas', serverCode: serverCodes.noPeers, cause });
}
