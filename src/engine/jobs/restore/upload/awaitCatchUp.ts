import type { StreamInfo } from '../../../model';
import { poll } from '../../../util/async/retry';
import { diffValues } from './diffValues';
import { countCurrentReplicas, groupPollIntervalMs, hasQuorum, replicaStallTimeoutMs, type Group } from './readGroups';
import type { Shortfall } from './withShortfall';

/**
 * Waits for a quorum of current replicas of a stream that was uploaded with all of them. The server confirms such a restore
 * while only the leader has the messages. Two readings in a row must agree, because a replica counts as current until it requests its catch-up.
 *
 * @param signal Ends the wait without a difference, because the server continues on its own.
 */
export async function awaitCatchUp(
  { name, replicas }: { name: string; replicas: number },
  readInfo: () => Promise<Pick<StreamInfo, 'cluster'>>,
  signal: AbortSignal,
): Promise<Shortfall> {
  const lags = new Map<string, number>();
  let deadline = performance.now() + replicaStallTimeoutMs;
  let readingsWithQuorum = 0;
  const isDone = (group: Group) => {
    for (const { name: server, lag } of group.cluster?.replicas ?? []) {
      if (Number(lag) < (lags.get(server) ?? 0)) deadline = performance.now() + replicaStallTimeoutMs;
      lags.set(server, Number(lag));
    }
    readingsWithQuorum = hasQuorum(group) ? readingsWithQuorum + 1 : 0;
    return readingsWithQuorum === 2 || signal.aborted || performance.now() > deadline;
  };
  const read = async () => ({ prefix: '', cluster: (await readInfo()).cluster, size: replicas });
  const group = await poll(read, { delayMs: groupPollIntervalMs, isDone });
  if (hasQuorum(group) || signal.aborted) return { differences: [], nextSteps: [] };
  return {
    differences: diffValues('configuration', 'current replicas', replicas, countCurrentReplicas(group)),
    nextSteps: [
      `The replicas of stream ${name} have not caught up. Check their servers before you restart its leader.`,
    ],
  };
}
