import type { ArchiveFormat, StreamState } from '../../model';
import { isNameTaken } from '../../nats/api/apiRequest';
import { toStreamState } from '../../nats/api/replies';
import type { RestoreTaskFailure } from '../../transfer/threads/transferTasks';
import type { PlannedUpload } from './restorePlan';

/**
 * What a restore that failed can have left, before the server is looked at:
 * - `nothing`: a stream of that name is another client's.
 * - `part`: the server gave the name to this restore, or made the stream for it. What is there now is ours.
 * - `all`: the server had all of it and did not refuse it: the stream may be whole, or become so.
 * - `unproved`: what is there now may be ours or another client's.
 */
export type Left = 'nothing' | 'part' | 'all' | 'unproved';

/**
 * Decides by what the server answered and what it was sent. That nobody had the name was asked before the request, and a
 * server that meanwhile gave it to another client says so.
 *
 * A cluster gives the name away with its yes to the request, and keeps it after most failures. A server by itself gives
 * it to who makes the stream first. A restore of archive V1 does that with its last piece, and what fails is taken back;
 * one of V2 does it on the way, and only what the server answers in the end proves that it did.
 */
export function whatIsLeft(failure: RestoreTaskFailure, format: ArchiveFormat, clustered: boolean): Left {
  const { step, error, refusal } = failure;
  if (step === undefined || isNameTaken(error.serverCode) || isNameTaken(refusal?.serverCode)) return 'nothing';
  const refused = refusal !== undefined || error.code === 'serverError';
  // Who may not publish has sent nothing.
  const reached = error.code === 'permissionDenied' && step !== 'asked' ? 'accepted' : step;
  switch (reached) {
    case 'asked':
      return clustered && !refused && error.code !== 'permissionDenied' ? 'unproved' : 'nothing';
    case 'accepted':
      return clustered ? 'part' : 'nothing';
    case 'made':
      return clustered || refused ? 'part' : 'unproved';
    case 'last':
      if (!refused) return 'all';
      return clustered || format === 'v2' ? 'part' : 'unproved';
  }
}

/**
 * Whether every message of a stream can be from an archive: another client's are younger than the backup. Without
 * messages there is nothing that speaks against it.
 */
export function canBeOf({ messages, firstTime }: StreamState, { source, summary }: PlannedUpload): boolean {
  const newest = Math.max(timeOf(toStreamState(source.state).lastTime), timeOf(summary.lastTime));
  return messages === 0 || timeOf(firstTime) <= newest;
}

function timeOf(text = ''): number {
  const time = Date.parse(text);
  return Number.isNaN(time) ? -Infinity : time;
}
