import { BackupError, toBackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { unavailableStreamError } from './streamAvailability';

/** A server's reply for a stream, combined with its cluster's list of names. */
type StreamPresence =
  | 'live'
  | 'missing'
  /** The cluster lists the stream, but no server responds for it. */
  | 'nameOnly'
  /** A server responds for a stream that the cluster does not list. */
  | 'stale';

/**
 * Checks the reply for a stream against the cluster's list of names. The reply of a standalone server needs no check.
 *
 * @param info The reply, or undefined for "not found".
 * @param canIgnore Returns whether the reply counts if the listing fails with this error. By default, the error is thrown.
 */
export async function classifyStream(
  api: JetStreamApi,
  stream: string,
  info: StreamInfo | undefined,
  canIgnore: (error: BackupError) => boolean = () => false,
): Promise<StreamPresence> {
  let isListed = info !== undefined;
  try {
    if (api.clustered) isListed = (await api.streamNames()).includes(stream);
  } catch (error) {
    if (!canIgnore(toBackupError(error))) throw error;
  }
  if (info === undefined) return isListed ? 'nameOnly' : 'missing';
  return isListed ? 'live' : 'stale';
}

/**
 * Reads a stream, and returns undefined only if it has been deleted. A cluster also replies "not found" for a stream that
 * its server is still loading.
 *
 * @throws BackupError `timeout` if the stream is assigned but not available
 */
export async function findAssignedStream(api: JetStreamApi, stream: string): Promise<StreamInfo | undefined> {
  const info = await api.findStream(stream);
  if (info !== undefined) return info;
  const presence = await classifyStream(api, stream, info, ({ code }) => code === 'permissionDenied');
  if (presence === 'nameOnly') throw unavailableStreamError(stream);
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
  const info = await api.findStream(stream);
  if (info === undefined) return false;
  if ((await classifyStream(api, stream, info, () => true)) === 'live') return true;
  const text = `The cluster has deleted stream ${stream}, but one of its servers still responds for it. Wait until all servers have caught up, and try again.`;
  throw new BackupError('timeout', text);
}
