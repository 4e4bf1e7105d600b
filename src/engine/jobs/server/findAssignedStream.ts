import { BackupError, toBackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { unavailableStreamError } from './streamAvailability';

/**
 * Reads a stream, and returns undefined only if it has been deleted. A cluster also replies "not found" for a stream that
 * its server is still loading. That reply counts if the user may not list the names.
 *
 * @throws BackupError `timeout` if the reply contradicts the cluster's list of names
 */
export async function findAssignedStream(api: JetStreamApi, stream: string): Promise<StreamInfo | undefined> {
  const info = await findLiveStream(api, stream);
  if (info !== undefined) return info;
  const isAssigned = await isAssignedInCluster(api, stream).catch((error: unknown) => {
    if (toBackupError(error).code !== 'permissionDenied') throw error;
    return false;
  });
  if (isAssigned) throw unavailableStreamError(stream);
  return undefined;
}

/**
 * Reads a stream that has not been deleted. A server that returns to its cluster responds for the streams that were
 * deleted in its absence until it has caught up, which takes about a second (seen on 2.9.10 and 2.15.2). If the cluster's
 * list of names is unavailable, the response counts.
 *
 * @throws BackupError `timeout` if a server responds for a stream that the cluster does not list
 */
export async function findLiveStream(api: JetStreamApi, stream: string): Promise<StreamInfo | undefined> {
  const info = await api.findStream(stream);
  if (info === undefined || !api.clustered || (await isAssignedInCluster(api, stream).catch(() => true))) return info;
  const text = `The cluster has deleted stream ${stream}, but one of its servers still responds for it. Wait until all servers have caught up, and try again.`;
  throw new BackupError('timeout', text);
}

/** Returns whether a cluster lists a stream's name. Returns false for a standalone server. */
export async function isAssignedInCluster(api: JetStreamApi, stream: string): Promise<boolean> {
  return api.clustered && (await api.streamNames()).includes(stream);
}
