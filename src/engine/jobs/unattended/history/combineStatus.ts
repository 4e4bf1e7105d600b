import type { Catalog } from '../../../catalog/catalog';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';
import type { BackupStatus, StreamBackupState, StreamStatus } from '../status/backupStatus';
import { assessLocation, type LocationRecords } from '../status/readStatus';

const worstFirst: readonly StreamBackupState[] = ['damaged', 'reset', 'overdue', 'failed', 'archived', 'missing', 'ok'];

/**
 * Determines the status of several locations. It includes every problem that `status` reports for a single location, so
 * a good local backup does not hide a failed off-site one. Only the age is evaluated across locations.
 *
 * @param merged The catalog of all locations. It also reveals a reset between backups in different locations.
 */
export async function combineStatus(
  merged: Catalog,
  locations: readonly LocationRecords[],
  maxAgeMs: number | undefined,
): Promise<BackupStatus> {
  const { context } = merged.input;
  const noRecords = { contextFolder: '', unreadableSets: [], jobs: [], scheduledFailure: undefined, drills: [] };
  const overall = await assessLocation({ ...noRecords, catalog: merged }, { context, maxAgeMs });
  const streams = new Map(overall.streams.map((stream) => [stream.name, stream]));
  const statuses: BackupStatus[] = [];
  const yielder = new EventLoopYielder();
  for (const location of locations) {
    const status = await assessLocation(location, { context });
    statuses.push(status);
    for (const stream of status.streams.filter(({ problems }) => problems.length > 0)) {
      await yielder.yieldIfDue();
      streams.set(stream.name, addProblems(streams.get(stream.name) ?? stream, stream));
    }
  }
  return {
    ...overall,
    streams: [...streams.values()],
    failedRuns: statuses.flatMap(({ failedRuns }) => failedRuns),
    unreadableSets: statuses.flatMap(({ unreadableSets }) => unreadableSets),
    notes: [...new Set(statuses.flatMap(({ notes }) => notes))],
  };
}

function addProblems(stream: StreamStatus, { state, problems }: StreamStatus): StreamStatus {
  return {
    ...stream,
    state: worstFirst.find((each) => each === state || each === stream.state) ?? state,
    problems: [...new Set([...stream.problems, ...problems])],
  };
}
