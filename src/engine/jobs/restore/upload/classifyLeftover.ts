import type { ArchiveFormat, StreamState } from '../../../model';
import { isNameTaken } from '../../../nats/api/apiRequest';
import { toStreamState } from '../../../nats/api/replies';
import type { RestoreTaskFailure } from '../../../transfer/threads/transferTasks';
import type { PlannedUpload } from '../plan/restorePlan';

/**
 * The leftover that a failed restore can have caused, determined without querying the server:
 * - `nothing`: any stream of that name belongs to another client.
 * - `part`: the server assigned the name to this restore or created the stream for it, so any existing stream is from
 *   this restore.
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
 * Returns whether all messages of a stream could be from the archive. Another client's messages would be newer than the
 * backup. Returns true for an empty stream.
 */
export function couldBeFromArchive({ messages, firstTime }: StreamState, { source, summary }: PlannedUpload): boolean {
  const newest = Math.max(parseTimeMs(toStreamState(source.state).lastTime), parseTimeMs(summary.lastTime));
  return messages === 0 || parseTimeMs(firstTime) <= newest;
}

function parseTimeMs(text = ''): number {
  const time = Date.parse(text);
  return Number.isNaN(time) ? -Infinity : time;
}
