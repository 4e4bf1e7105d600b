import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';
import type { BackupResult } from '../../../src/engine/results/runResults';
import { startRelay } from '../servers/network/relay';
import { runBackup, type CompletedRun } from './engineRun';

/** Strings in a backup's network traffic that identify points at which it can be paused. */
export const pausePoints = {
  /** Pause point after a standalone server has listed all streams and before an increment reads the stream's state. */
  beforeIncrement: 'STREAM.INFO.',
  /** Pause point after the server has created a temporary consumer and before the backup receives the reply. */
  afterConsumerCreation: 'consumer_create_response',
  /** Pause point after the stream is listed and before the server receives the snapshot request. */
  beforeSnapshot: 'STREAM.SNAPSHOT.',
  /**
   * Pause point after the server has fixed the snapshot's last sequence. The server can read ahead by at most one flow
   * control window.
   */
  duringSnapshot: 'stream_snapshot_response',
  /**
   * Pause point after the snapshot is written to disk and before the server receives the first request for newer
   * messages.
   */
  beforeTail: 'STREAM.MSG.GET.',
} as const;

/**
 * Runs a backup and pauses it at each given point until that point's action has finished. Throws if a point is never
 * reached.
 */
export async function backUpWithPauses(
  request: BackupRequest,
  actions: Partial<Record<keyof typeof pausePoints, () => Promise<unknown>>>,
  signal?: AbortSignal,
): Promise<CompletedRun<BackupResult>> {
  const pendingActions = new Map(
    Object.entries(actions).map(([name, action]) => [pausePoints[name as keyof typeof pausePoints], action]),
  );
  const startedActions: Promise<unknown>[] = [];
  const hold = (bytes: Buffer) => {
    const found = [...pendingActions].find(([text]) => bytes.includes(text));
    if (found === undefined) return undefined;
    pendingActions.delete(found[0]);
    startedActions.push(found[1]());
    return startedActions.at(-1);
  };
  const [target = ''] = request.settings.servers;
  const relay = await startRelay({ target, hold });
  try {
    const settings = { ...request.settings, servers: [new URL(relay.url).host] };
    const completedRun = await runBackup({ ...request, settings, windowSize: 1024 * 1024 }, signal);
    await Promise.all(startedActions);
    if (pendingActions.size > 0) throw new Error(`The backup never reached ${[...pendingActions.keys()].join(', ')}`);
    return completedRun;
  } finally {
    await relay.cut();
  }
}
