import { BackupError, toBackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { countOf } from '../../../util/text/countOf';
import type { PlannedStream } from './restorePlan';

/**
 * Checks that a cluster can place a planned stream, before the stream that it replaces is deleted. Servers have no dry
 * run for placement, so this creates an empty stream with the same replicas and placement and then deletes it. Other
 * failures, such as a missing permission or the account's stream limit, are unrelated to placement and are ignored.
 *
 * @throws BackupError `serverError` with code 10005 if the cluster has too few suitable servers.
 */
export async function probePlacement(api: JetStreamApi, { name, upload }: PlannedStream): Promise<void> {
  if (upload === undefined || !api.clustered) return;
  const { num_replicas: replicas = 1, storage = 'file', placement } = upload.config;
  const probeName = `placement-check-${crypto.randomUUID()}`;
  const probe: StreamConfig = {
    name: probeName,
    subjects: [probeName],
    num_replicas: replicas,
    storage,
    // Some accounts require `max_bytes`. Use a small value, because the existing stream still reserves its own
    // `max_bytes`.
    max_bytes: 1024,
    description: `Temporary stream that JetStream Backup uses to check the placement of ${name}. Safe to delete.`,
    ...(placement && { placement }),
  };
  try {
    await api.createStream(probe);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (error.serverCode === serverCodes.noPeers) throw placementError(name, replicas, error);
    if (error.serverCode !== undefined || error.code === 'permissionDenied') return;
  }
  await api.deleteStream(probeName).catch(() => undefined);
}

function placementError(stream: string, replicas: number, cause: BackupError): BackupError {
  const text =
    `The cluster cannot place ${countOf(replicas, 'replica')} of stream ${stream}: ${cause.serverText} (${cause.serverCode}). ` +
    `Restore it with fewer replicas or another placement, or start the missing servers.`;
  return new BackupError('serverError', text, { option: 'replicas', serverCode: serverCodes.noPeers, cause });
}
