import { BackupError, isBackupError } from '../../errors';
import type { StreamInfo, StreamListing } from '../../model';
import { serverCodes } from '../../nats/api/apiRequest';

/** Creates the error for a stream that exists in the account but for which no server responded. */
export function unavailableStreamError(stream: string): BackupError {
  const text = `Stream ${stream}: no server replied. The stream has no leader, or its servers are offline. Start its servers, then try again.`;
  return new BackupError('timeout', text);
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
