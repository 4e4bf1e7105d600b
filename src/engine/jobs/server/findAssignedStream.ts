import { BackupError, isBackupError, toBackupError } from '../../errors';
import type { StreamInfo, StreamListing } from '../../model';
import { serverCodes } from '../../nats/api/apiRequest';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';

/** Creates the error for a stream that exists in the account but for which no server responded. */
export function unavailableStreamError(stream: string): BackupError {
  const text = `Stream ${stream}: no server replied. The stream has no leader, or its servers are offline. Start its servers, then try again.`;
  return new BackupError('timeout', text);
}

/** Returns the error for each stream that a listing names but does not describe. */
export function listUnavailableStreams({ missing, keptOffline = {} }: StreamListing): Map<string, BackupError> {
  const errors = new Map(missing.map((stream) => [stream, unavailableStreamError(stream)]));
  for (const [stream, reason] of Object.entries(keptOffline)) {
    const text = `Stream ${stream} is unavailable. ${describeKeptOffline(reason)}`;
    errors.set(stream, new BackupError('timeout', text, { serverCode: serverCodes.keptOffline }));
  }
  return errors;
}

/** Describes a stream that a running server does not load, as after a downgrade. */
export function describeKeptOffline(reason: string): string {
  return `Its server keeps it offline: ${reason}. Its data is still on that server. Upgrade the server.`;
}

/**
 * Creates the error for a stream whose replicas respond but have no leader. The server would not reply to a change
 * request for it. Returns undefined if the stream has a leader or is on a standalone server.
 */
export function leaderlessStreamError({ config, cluster }: StreamInfo): BackupError | undefined {
  if (cluster === undefined || (cluster.leader ?? '') !== '') return undefined;
  const others = cluster.replicas.map(({ name }) => name).join(', ');
  const text = `Stream ${config.name} cannot be changed because it has no leader. Start its other servers (${others}), then try again.`;
  return new BackupError('timeout', text);
}

/** Creates the error for a consumer that exists but for which no server responded. */
export function unavailableConsumerError(stream: string, consumer: string): BackupError {
  const text =
    `Consumer ${consumer} of stream ${stream}: no server replied. The consumer has no leader, or its servers are offline. ` +
    'Start its servers, then try again.';
  return new BackupError('timeout', text);
}

/**
 * Returns all streams whose configuration is known, including offline streams, whose names and subjects are still in
 * use.
 */
export function assignedStreamsOf({ streams, offline }: StreamListing): StreamInfo[] {
  return offline.length === 0 ? streams : [...streams, ...offline];
}

/**
 * Returns whether an error can be caused by a cluster without a meta leader. For the first few seconds such a cluster
 * does not reply at all.
 */
export function isMetaLeaderMissing(error: unknown): boolean {
  return isBackupError(error) && (error.serverCode === serverCodes.noMetaLeader || error.code === 'timeout');
}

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
