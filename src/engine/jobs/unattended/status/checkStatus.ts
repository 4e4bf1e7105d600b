import { isOnFullDisk } from '../../../disk/freeSpace';
import { toPlainError, type PlainError } from '../../../errors';
import { createRepairStep, stepsFieldOf, type NextStep } from '../../../nextStep';
import { traitsOf } from '../../../storage/address';
import { isStreamSelected, restrictNames } from '../../../util/streamSelection';
import { findOperations } from '../../journal/findOperations';
import { findOperationWarnings } from '../../journal/operationWarnings';
import { isFinishedByRepair, mayHaveLeftStreamClosed } from '../../journal/resolutionsOf';
import { reportError, type RunReport } from '../../run/assessment';
import type { BackupStatus, StreamFindings, StreamNote } from './backupStatus';
import { readStatus, type StatusRequest } from './readStatus';
import { reportStatus } from './reportStatus';

export interface CheckedStatus extends RunReport, StreamFindings {
  result: BackupStatus;
  /** The lines of `details` that are neither about the state of one stream nor about the held sets. */
  locationNotes: string[];
}

interface CheckRequest extends StatusRequest {
  /** Absolute path of the folder that holds the records of unfinished operations. Default: `location`. */
  safetyFolder?: string;
}

type StatusOutcome = CheckedStatus | (RunReport & { error: PlainError });

/** Checks a context's backups and reports their status. Never throws. */
export async function checkStatus(request: CheckRequest, signal?: AbortSignal): Promise<StatusOutcome> {
  return await readStatus(request, signal)
    .then(addDiskState)
    .then((status) => reportWithOperations(status, request))
    .catch((error: unknown) => ({ ...reportError(error), error: toPlainError(error) }));
}

async function addDiskState<Status extends BackupStatus>(status: Status): Promise<Status> {
  const isDiskFull = traitsOf(status.directory).isOnDisk && (await isOnFullDisk(status.directory));
  return isDiskFull ? { ...status, isDiskFull } : status;
}

async function reportWithOperations(
  { streamNotes: backupNotes, losses, ...status }: BackupStatus & StreamFindings,
  request: CheckRequest,
): Promise<StatusOutcome> {
  const { safetyFolder: location = request.location, context } = request;
  const warningsByStream = await findOperationWarnings(location, context);
  const warnings = [...warningsByStream.values()].flat();
  const abandoned = (await findOperations(location)).operations.filter(
    (each) => each.context === context && isStreamSelected(each.stream, request) && mayHaveLeftStreamClosed(each),
  );
  const closedStreams = [...new Set(abandoned.map(({ stream }) => stream))];
  const dismissals = closedStreams.map((stream): NextStep => {
    const goal = `dismiss the record, if you have already recovered ${stream} in another way`;
    return { kind: 'resolve', stream, resolution: 'dismiss', location, goal };
  });
  const repairable = closedStreams.filter((name) =>
    abandoned.filter(({ stream }) => stream === name).every(isFinishedByRepair),
  );
  const repairs = repairable.length === 0 ? [] : [createRepairStep(restrictNames(request, repairable))];
  const interruptions = repairable.flatMap((stream) =>
    (warningsByStream.get(stream) ?? []).map(({ text }): StreamNote => ({ kind: 'interrupted', stream, text })),
  );
  const streamNotes = [...backupNotes, ...interruptions];
  const notes = [...status.notes, ...warnings.map(({ text }) => text)];
  const result = { ...status, notes, ...(closedStreams.length > 0 && { closedStreams }) };
  const report = reportStatus(result, request);
  const aboutStreams = new Set(streamNotes.map(({ text }) => text));
  const general = { ...result, streams: [], heldSets: [], notes: notes.filter((text) => !aboutStreams.has(text)) };
  const locationNotes = reportStatus(general).details;
  return {
    ...report,
    ...stepsFieldOf([{ steps: repairs }, ...warnings, { steps: dismissals }, report]),
    result,
    streamNotes,
    losses,
    locationNotes,
  };
}
