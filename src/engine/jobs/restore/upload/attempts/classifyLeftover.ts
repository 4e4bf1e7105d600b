import type { ArchiveFormat, StreamInfo } from '../../../../model';
import { isNameTaken } from '../../../../nats/api/apiRequest';
import { isRestoreFailureBeforeMessages } from '../../../../nats/api/serverTexts';
import type { RestoreTaskFailure } from '../../../../transfer/threads/transferTasks';
import { holdsOnlyArchiveData, parseTimeMs } from '../../plan/archiveData';
import type { PlannedUpload } from '../../plan/restorePlan';

/**
 * The leftover that a failed restore can have caused, determined without querying the server:
 * - `nothing`: any stream of that name belongs to another client.
 * - `part`: the server assigned the name to this restore or created the stream for it. The stream can still hold other
 *   data: messages that were published since, or files that the server found under that name.
 * - `all`: the server received all the data and did not reject it, so the stream may be complete or may still complete.
 * - `unproved`: an existing stream may be from this restore or from another client.
 */
export type PossibleLeftover = 'nothing' | 'part' | 'all' | 'unproved';

/**
 * Classifies the possible leftover from the server's replies and how much was sent. The name was checked to be unused
 * before the request, and the server reports an error if another client has claimed it since.
 *
 * A cluster assigns the name when it accepts the request, and keeps the assignment after most failures. On a standalone
 * server, the name belongs to the first client that creates the stream. A V1 restore creates the stream with its last
 * chunk and is rolled back if it fails. A V2 restore creates the stream during the upload, and only the server's final
 * reply proves that it did.
 */
export function classifyLeftover(
  failure: RestoreTaskFailure,
  format: ArchiveFormat,
  clustered: boolean,
): PossibleLeftover {
  const { step, error, refusal } = failure;
  if (step === undefined || isNameTaken(error.serverCode) || isNameTaken(refusal?.serverCode)) return 'nothing';
  const isRejected = refusal !== undefined || error.code === 'serverError';
  // A user who lacks permission to publish has sent no data.
  const reachedStep = error.code === 'permissionDenied' && step !== 'asked' ? 'accepted' : step;
  switch (reachedStep) {
    case 'asked':
      return clustered && !isRejected && error.code !== 'permissionDenied' ? 'unproved' : 'nothing';
    case 'accepted':
      return clustered ? 'part' : 'nothing';
    case 'made':
      return clustered || isRejected ? 'part' : 'unproved';
    case 'last':
      if (!isRejected) return 'all';
      return clustered || format === 'v2' ? 'part' : 'unproved';
  }
}

/**
 * Returns whether the server has loaded a stream from files that it had before the restore, for example because it
 * skipped them at startup. A V2 restore opens the stream's folder as it is, and fails at its first message.
 */
export function isLoadedFromExistingFiles(
  { state, created }: StreamInfo,
  upload: PlannedUpload,
  { error, refusal }: RestoreTaskFailure,
): boolean {
  const { format, firstSeq } = upload.summary;
  if (format !== 'v2' || state.lastSeq === 0n) return false;
  // The stream is created for the restore, so a publisher's message is newer than the stream.
  if (parseTimeMs(state.lastTime) >= parseTimeMs(created)) return false;
  if (isRestoreFailureBeforeMessages(refusal ?? error) && state.lastSeq >= firstSeq) return true;
  // A mirror that has started to copy keeps the times of its origin's messages.
  return upload.config.mirror === undefined && !holdsOnlyArchiveData(state, upload);
}
