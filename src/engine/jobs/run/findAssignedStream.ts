import { BackupError, isBackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import { unavailableStreamError } from './streamAvailability';

/**
 * Reads a stream, and returns undefined only if it has been deleted. A cluster also replies "not found" for a stream that
 * its server is still loading.
 *
 * @throws BackupError `timeout` if the stream is assigned but not available
 */
export async function findAssignedStream(api: JetStreamApi, stream: string): Promise<StreamInfo | undefined> {
  const info = await api.findStream(stream);
  if (info !== undefined || !api.clustered) return info;
  const names = await orDenial(api.streamNames());
  if (!isBackupError(names) && names.includes(stream)) throw unavailableStreamError(stream);
  return undefined;
}

/**
 * Returns whether a server responds for a stream that has not been deleted. A server that returns to its cluster responds
 * for the streams that were deleted in its absence until it has caught up, which takes about a second (seen on 2.9.10 and
 * 2.15.2). If the cluster's list of names is unavailable, the response counts.
 *
 * @throws BackupError `timeout` if a server responds for a stream that the cluster does not list
 */
export async function hasLiveStream(api: JetStreamApi, stream: string): Promise<boolean> {
  if ((await api.findStream(stream)) === undefined) return false;
  if (!api.clustered) return true;
  const names = await api.streamNames().catch(() => undefined);
  if (names === undefined || names.includes(stream)) return true;
  const text = `The cluster has deleted stream ${stream}, but one of its servers still responds for it. Wait until all servers have caught up, and try again.`;
  throw new BackupError('timeout', text);
}
