import { countOf, joinFirstNames } from '../../../util/text/format';
import type { RunReport } from '../../run/assessment';
import type { RunStatus } from '../../run/exitCodes';

/** The outcome of a command for one of several accounts. */
export interface AccountStatus {
  /** The name of the account's backups. */
  context: string;
  status: RunStatus;
  /** Present for the system account, and for one that has never had a stream. */
  isSkipped?: true;
}

export interface AccountsTask {
  /** Determines the status if some or all accounts have no result. Default: any other command. */
  kind?: 'backup' | 'status';
  /** The words before the number of successful accounts, such as "Backed up". */
  success: string;
}

/** The statuses of an account, in the order in which they determine the status of the run. */
const labels: Readonly<Record<Exclude<RunStatus, 'ok'>, string>> = {
  cancelled: 'Canceled',
  damaged: 'Damaged',
  reset: 'Data loss',
  overdue: 'Overdue',
  degraded: 'Degraded',
  incompatible: 'Incompatible',
  drifted: 'Drifted',
  invalid: 'Not started',
  failed: 'Failed',
  incomplete: 'Incomplete',
};

const maxNames = 10;

/** Returns the status and the summary of a run for several accounts. It is `ok` only if it has done something. */
export function assessAccounts(
  accounts: readonly AccountStatus[],
  { kind, success }: AccountsTask,
): Pick<RunReport, 'status' | 'summary'> {
  const attempted = accounts.filter(({ isSkipped }) => !isSkipped);
  const byStatus = Map.groupBy(attempted, ({ status }) => status);
  const problems = (Object.keys(labels) as (keyof typeof labels)[]).filter((status) => byStatus.has(status));
  const describe = (label: string, group: readonly AccountStatus[] = []) =>
    group.length === 0
      ? []
      : `${label}: ${joinFirstNames(
          group.map(({ context }) => context),
          maxNames,
        )}.`;
  const summary = [
    `${success} ${byStatus.get('ok')?.length ?? 0} of ${countOf(attempted.length, 'account')}.`,
    ...problems.map((status) => describe(labels[status], byStatus.get(status))),
    describe(
      'Skipped',
      accounts.filter(({ isSkipped }) => isSkipped),
    ),
  ]
    .flat()
    .join(' ');
  if (attempted.length === 0) return { status: kind === 'status' ? 'overdue' : 'failed', summary };
  const [worst = 'ok'] = problems;
  // A job must not take a backup for a usage error if it has saved other accounts.
  const isFailure = worst === 'failed' || (worst === 'invalid' && kind === 'backup' && byStatus.size > 1);
  if (!isFailure) return { status: worst, summary };
  return { status: byStatus.has('ok') || byStatus.has('incomplete') ? 'incomplete' : 'failed', summary };
}
