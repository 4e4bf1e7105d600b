import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';
import type { BackupResult } from '../../../src/engine/results/runResults';
import { startRelay } from '../servers/relay';
import { runBackup, type CompletedRun } from './engineRun';

/** Strings in a backup's network traffic that identify points at which it can be paused. */
export const pausePoints = {
  /** The stream has been listed, and the server has not seen the snapshot request. */
  beforeSnapshot: 'STREAM.SNAPSHOT.',
  /** The server has fixed the snapshot's last sequence, and can read no more than its window ahead. */
  duringSnapshot: 'stream_snapshot_response',
  /** The snapshot is on disk, and the server has not seen the first request for the messages that follow it. */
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
