/**
 * A cluster picks the replica that receives an upload at random, among those that it does not report as offline (`setPreferred`).
 * If that server has crashed, the others create the stream empty. It stays without a leader on 2.14.11 and 2.15.4, and elects one on 2.9.10.
 */
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { isUnresponsiveReplica } from '../../../../nats/cluster/replicaHealth';
import type { RestoreTaskFailure } from '../../../../transfer/threads/transferTasks';
import { deleteUnresponsiveStream } from '../../../safety/deleteLostStream';
import { readAvailability } from '../../../server/streamAvailability';
import type { PlannedUpload } from '../../plan/restorePlan';
import { isDisposable, removeUpload, type Cleanup } from './removeUpload';

/**
 * Deletes the empty stream of a restore that the cluster has assigned to a server that is down. Returns false after any other
 * failure, and if the stream is kept. Never throws.
 */
export async function removeUnstartedUpload(
  api: JetStreamApi,
  upload: PlannedUpload,
  { step, error }: RestoreTaskFailure,
  cleanup: Cleanup,
): Promise<boolean> {
  const { name, num_replicas: replicas = 1 } = upload.config;
  if (replicas === 1 || step !== 'asked' || error.code !== 'timeout') return false;
  try {
    const found = await readAvailability(api, name);
    if (!('info' in found)) return false;
    const { state, cluster } = found.info;
    if (state.lastSeq > 0n || !cluster?.replicas.some(isUnresponsiveReplica) || !isDisposable(found.info, upload))
      return false;
    if (found.kind === 'available') return await removeUpload(api, upload, cleanup);
    // These replicas start no election until they have data, so no message can arrive before the deletion.
    await cleanup.assertOwner(api);
    await deleteUnresponsiveStream(api, name);
    return true;
  } catch {
    return false;
  }
}
