/**
 * The server of a failed V2 upload replies with its own part of a replicated stream. Meanwhile, the other replicas elect a leader
 * and accept messages, which that reply hides.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { isLeaderOnlyReplica, readAvailability, type StreamAvailability } from '../../../server/streamAvailability';
import type { PlannedUpload } from '../../plan/restorePlan';

/** Time after a restore request in which that server replies (`lostQuorumInterval` in `jsStreamInfoRequest`). */
const failedServerReplyMs = 10_000;
/** Time after a failure in which a deletion arrives before an election ends. That is at least 3 s after the failure. */
const leaderlessMs = 2000;

/**
 * Waits until only the replicas reply for a failed upload.
 *
 * @param failureTime On the `performance.now()` clock.
 */
export async function outlastFailedServer(
  api: JetStreamApi,
  upload: PlannedUpload,
  failureTime: number,
): Promise<void> {
  if (mayHideReplicas(api, upload)) await delay(Math.max(0, failureTime + failedServerReplyMs - performance.now()));
}

/**
 * Returns the server's part of an upload that has only just failed. It sends no listing, which would leave time for an election. If it
 * is too late for that, waits until the replicas can be read instead.
 */
export async function readPartBeforeElection(
  api: JetStreamApi,
  upload: PlannedUpload,
  failureTime: number | undefined,
): Promise<StreamAvailability | undefined> {
  if (failureTime === undefined || !mayHideReplicas(api, upload)) return undefined;
  const found = await readAvailability(api, upload.config.name);
  if (found.kind !== 'available' || !isLeaderOnlyReplica(found.info) || found.info.config.num_replicas === 1)
    return undefined;
  if (performance.now() - failureTime < leaderlessMs) return { ...found, kind: 'unlisted' };
  await outlastFailedServer(api, upload, failureTime);
  return undefined;
}

/** The failed server does not vote, so only two or more other replicas can elect a leader. */
function mayHideReplicas(api: JetStreamApi, { config, summary, openConfig }: PlannedUpload): boolean {
  return api.clustered && (config.num_replicas ?? 1) > 2 && summary.format === 'v2' && openConfig === undefined;
}
