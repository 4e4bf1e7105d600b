import { messageOf } from '../../../errors';
import type { StreamInfo } from '../../../model';
import { poll } from '../../../util/async/retry';
import { withFinalPeriod } from '../../../util/text/format';
import { diffValues } from './diffValues';
import { groupPollIntervalMs, hasQuorum, replicaStallTimeoutMs, type Group } from './readGroups';
import { noShortfall, type Shortfall } from './withShortfall';

/** Lowest average speed of a catch-up that is waited for. With publishers, a lag could otherwise rise and fall indefinitely. */
const minBytesPerMs = 100;

/**
 * Waits for a quorum of current replicas of a stream that was uploaded with all of them. The server confirms such a restore
 * while only the leader has the messages. Never throws, so that the caller keeps the result of its comparison.
 *
 * @param signal Ends the wait without a difference, because the server continues on its own.
 */
export async function awaitCatchUp(
  { name, replicas, bytes }: { name: string; replicas: number; bytes: number },
  readInfo: () => Promise<Pick<StreamInfo, 'cluster'>>,
  signal: AbortSignal,
): Promise<Shortfall> {
  const read = async () => ({ prefix: '', cluster: (await readInfo()).cluster, size: replicas });
  const problem = await pollForQuorum(read, bytes, signal).then(
    (group) => (hasQuorum(group) ? undefined : 'have not caught up.'),
    (error: unknown) => `could not be checked. ${withFinalPeriod(messageOf(error))}`,
  );
  if (problem === undefined || signal.aborted) return noShortfall;
  return {
    differences: diffValues('configuration', 'current replicas', replicas, 'unconfirmed'),
    nextSteps: [`The replicas of stream ${name} ${problem} Check their servers before you restart its leader.`],
  };
}

/** Requires a quorum in two readings in a row, because a replica counts as current until it requests its catch-up. */
function pollForQuorum(read: () => Promise<Group>, bytes: number, signal: AbortSignal): Promise<Group> {
  const lags = new Map<string, number>();
  let lastProgressTime = performance.now();
  const slowestEndTime = lastProgressTime + bytes / minBytesPerMs;
  let readingsWithQuorum = 0;
  const isDone = (group: Group) => {
    for (const { name, lag } of group.cluster?.replicas ?? []) {
      if (Number(lag) < (lags.get(name) ?? 0)) lastProgressTime = performance.now();
      lags.set(name, Number(lag));
    }
    readingsWithQuorum = hasQuorum(group) ? readingsWithQuorum + 1 : 0;
    const deadline = Math.min(lastProgressTime, slowestEndTime) + replicaStallTimeoutMs;
    return readingsWithQuorum === 2 || signal.aborted || performance.now() > deadline;
  };
  return poll(read, { delayMs: groupPollIntervalMs, isDone });
}
