import type { ReplicaInfo } from '../../model';

/**
 * Inactivity after which a replica counts as unresponsive. A healthy replica contacts its leader every second, but
 * servers mark a killed replica as offline only after two minutes or more.
 */
const unresponsiveAfterNs = 10e9;

/**
 * Returns whether a replica has been inactive for longer than a healthy one would be, or has never contacted the
 * leader.
 */
export function isUnresponsiveReplica({ active, current }: ReplicaInfo): boolean {
  // A replica that has never contacted a new leader has an activity time of zero.
  return active > unresponsiveAfterNs || (active === 0 && !current);
}

/** Time after a crash by which a cluster has reported the server offline. It takes up to 4 minutes. */
export const offlineDetectionTimeoutMs = 270_000;

/** Maximum inactivity of a recently active replica. Allows for two late heartbeats in a row. */
const recentActivityNs = 3e9;

/**
 * Returns whether a replica contacted its leader recently, which shows that its server is running even if it does not
 * respond to this client.
 */
export function isRecentlyActiveReplica({ offline, active }: ReplicaInfo): boolean {
  return !offline && active > 0 && active < recentActivityNs;
}
