import { contextFolderIn } from '../backupSet/layout/names';
import type { StreamInfo } from '../model';
import type { StreamFinding, StreamObservation } from './judgement/records';
import { appendToHistory } from './logs/historyLog';
import { encodeLiveSample } from './streamSample';

/**
 * Creates history entries with a stream's state before and after a change that the user confirmed. The state before the
 * change is included so that the confirmation does not also accept an earlier loss of messages.
 *
 * @param before Undefined if no server responded for the stream.
 * @param after Undefined if the stream was deleted.
 */
export function createChangeObservations(
  stream: string,
  before: StreamInfo | undefined,
  after?: StreamInfo,
): StreamObservation[] {
  const time = Date.now();
  return [
    ...(before === undefined ? [] : [{ stream, time, sample: encodeLiveSample(before), isConfirmed: false }]),
    { stream, time, ...(after && { sample: encodeLiveSample(after) }), isConfirmed: true },
  ];
}

/**
 * Appends stream states and findings to the history log of each location that has backups of the context. Never throws, because the
 * operation being recorded has already happened.
 */
export async function recordObservations(
  locations: readonly string[],
  context: string,
  observations: StreamObservation[],
  findings: StreamFinding[] = [],
): Promise<void> {
  for (const location of new Set(locations)) {
    await appendToHistory(contextFolderIn(location, context), context, { observations, findings }).catch(
      () => undefined,
    );
  }
}
