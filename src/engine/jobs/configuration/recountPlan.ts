import type { ConnectionSettings } from '../../model';
import type { OperationContext } from '../run/operationContext';
import { withApi } from '../server/withApi';
import { listNamesToConfirm } from './plan/confirmations';
import { readStreams, recountMessagesAtRisk } from './plan/messagesAtRisk';
import type { ConfigurationPlan } from './plan/plan';
import { annotateDeletions } from './plan/planWithDeletions';

/** Returns a plan with the current counts of the messages that it deletes, for its confirmation. Changes nothing. */
export async function recountPlan(
  settings: ConnectionSettings,
  plan: ConfigurationPlan,
  { signal }: OperationContext,
): Promise<ConfigurationPlan> {
  return await withApi({ settings, server: plan.server }, signal, async (api) => {
    const streams = await readStreams(api, listNamesToConfirm(plan));
    return {
      ...plan,
      items: await recountMessagesAtRisk(api, plan.items, streams, signal),
      ...(plan.deletions && { deletions: await annotateDeletions(api, plan.deletions, plan.items, streams, signal) }),
    };
  });
}
