import { BackupError, isBackupError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import type { ServerRemovalPlan } from '../../../results/peerResults';
import type { RecoveryReport } from '../../../results/recoveryResults';
import { withoutEvents, type OperationContext } from '../../run/operationContext';
import { assessRecovery } from '../risks/assessRecovery';
import type { RecoveryRequest } from '../risks/recoveryRequest';
import { buildRemovalPlan } from './buildRemovalPlan';
import { readServerAccounts, type ServerAccounts } from './readServerAccounts';

type AccountRequest = Omit<RecoveryRequest, 'systemSettings'>;

export interface ServerRemovalRequest extends AccountRequest {
  systemSettings: ConnectionSettings;
  /** Contexts of other accounts on the same servers, whose streams are checked too. */
  others?: readonly AccountRequest[];
  /** Name of the server, or its ID if no server knows its name anymore. */
  peer: string;
  /** Whether the server may be removed even if it is online. Default: false. */
  force?: boolean;
  /** An earlier plan that the user confirmed. Planning fails if the consequences have changed since. */
  confirmed?: ServerRemovalPlan;
}

/**
 * Plans the removal of a server from its cluster, across all accounts. Changes nothing.
 *
 * @throws BackupError `invalidOption` if the contexts do not all reach the same servers; `changedMeanwhile` if the plan
 *   differs from the confirmed one; or any error that {@link buildRemovalPlan} throws.
 */
export async function planServerRemoval(
  request: ServerRemovalRequest,
  ctx: OperationContext,
): Promise<ServerRemovalPlan> {
  const { signal } = ctx;
  const { systemSettings, others = [], peer, force = false, confirmed } = request;
  const cluster = await readServerAccounts(request, signal);
  const assess = async (each: AccountRequest, { account }: ServerAccounts): Promise<RecoveryReport> => {
    const report = await assessRecovery({ ...each, systemSettings }, withoutEvents(ctx));
    // The recovery assessment may have guessed the account from stream names. A guess must not suppress the warning
    // about an unchecked account.
    delete report.account;
    return account === undefined ? report : { ...report, account };
  };
  const [report, ...otherReports] = await Promise.all([
    assess(request, cluster),
    ...others.map(async (other) => assess(other, await verifySameCluster(request, cluster, other, signal))),
  ]);
  const plan = buildRemovalPlan(report, otherReports, { peer, force, ...cluster });
  if (confirmed !== undefined) assertMatchesConfirmedPlan(confirmed, plan);
  return plan;
}

/**
 * Returns the accounts seen through another context, after verifying that it reaches the same cluster. An account of
 * the same name on a different cluster would otherwise hide the account that is at risk.
 */
async function verifySameCluster(
  request: ServerRemovalRequest,
  { serverIds }: ServerAccounts,
  { settings }: AccountRequest,
  signal: AbortSignal,
): Promise<ServerAccounts> {
  const found = await readServerAccounts({ settings, systemSettings: request.systemSettings }, signal).catch(
    (error: unknown) => {
      if (!isBackupError(error) || error.option !== 'systemContext') throw error;
    },
  );
  if (found?.serverIds.some((id) => serverIds.includes(id))) return found;
  const text = `Cannot check the streams of context "${settings.context}": its server IDs do not match those of context "${request.settings.context}". Choose only contexts of the same cluster.`;
  throw new BackupError('invalidOption', text, { option: 'contexts' });
}

function assertMatchesConfirmedPlan(confirmed: ServerRemovalPlan, current: ServerRemovalPlan): void {
  const serializeRisks = ({ atStake, notSeen }: ServerRemovalPlan) =>
    JSON.stringify([atStake.map(({ context, name, loses }) => [context, name, loses]), notSeen]);
  const isSameCluster = current.serverIds.some((id) => confirmed.serverIds.includes(id));
  if (isSameCluster && serializeRisks(confirmed) === serializeRisks(current)) return;
  const change = isSameCluster ? 'the streams or accounts at risk have changed' : 'the server IDs have changed';
  const text = `${current.peer} was not removed because ${change} since you confirmed. Start the removal again to review the new plan.`;
  throw new BackupError('changedMeanwhile', text);
}
