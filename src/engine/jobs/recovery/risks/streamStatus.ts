import type { RecoveryVerdict, StreamRecovery, StreamRepair } from '../../../results/recoveryResults';
import { hasQuorum } from './peerStates';

/**
 * The status that the front ends show for a stream. It refines the verdict, which names the remedy. As a status,
 * `noFreeServer` and `waitsForPeerRemoval` imply that the stream is available.
 */
export type StreamStatus =
  | RecoveryVerdict
  /** No replica responds, but its server may return. */
  | 'offline'
  | 'offlineWithoutBackup'
  /** A replica is running, but too few to accept messages. */
  | 'noQuorum'
  | 'backupMismatch'
  /** The replicas need no action, but an apply has not finished its steps. */
  | 'unfinishedApply'
  /** Only the consumers that the loss of a server has reset need an action. */
  | 'positionsToRestore'
  | 'singleCopy';

export function statusOf(stream: StreamRecovery): StreamStatus {
  const { verdict } = stream;
  if (stream.isOffline) return verdict === 'noWayBack' ? 'offlineWithoutBackup' : 'offline';
  const areReplicasSound = verdict === 'healthy' || verdict === 'healsByItself';
  if (stream.unfinishedApply && areReplicasSound) return 'unfinishedApply';
  if (stream.resetConsumers && areReplicasSound) return 'positionsToRestore';
  if (stream.hasSingleCopy) return 'singleCopy';
  if (verdict === 'behindBackup') return lossStatusOf(stream.repair);
  if (verdict !== 'noFreeServer' && verdict !== 'waitsForPeerRemoval') return verdict;
  if (!hasQuorum(stream)) return 'noQuorum';
  if (stream.isElectionOverdue) return 'noLeader';
  return stream.isPaused ? 'paused' : verdict;
}

/** Returns the status of a stream with an open loss, even if that stream is missing. */
export function lossStatusOf(repair: StreamRepair | undefined): StreamStatus {
  return repair?.mismatch || repair?.otherAccount ? 'backupMismatch' : 'behindBackup';
}

/** Returns whether a stream is known to accept no messages. */
export function isUnavailable(stream: StreamRecovery): boolean {
  const { wasNotQueried, holds, isElectionOverdue, isPaused, leftByRestore } = stream;
  if (wasNotQueried) return false;
  const isRejecting = isElectionOverdue === true || isPaused === true || leftByRestore?.kind === 'partial';
  return isRejecting || holds === undefined || !hasQuorum(stream);
}
