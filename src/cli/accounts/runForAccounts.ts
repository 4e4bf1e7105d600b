import {
  assessAccounts,
  BackupError,
  exitCodes,
  findSkipNote,
  runOperation,
  scheduleAccounts,
  type AccountSchedule,
  type AccountStatus,
  type AccountsTask,
  type Emit,
  type OperationContext,
} from '../../engine';
import { applyAsOf } from '../applyAsOf';
import { withCommandLines } from '../formatNextStep';
import { createEventLogger, indentLine, toErrorOutcome, type Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { describeBackupNames, resolveBackupName } from '../resolveConnection';
import { resolveSource } from '../resolveSource';
import { selectAccounts, type AccountInvocation } from './selectAccounts';

/** A command that can run for several accounts. */
interface AccountCommand<Own extends Outcome> extends AccountsTask, Partial<AccountSchedule> {
  run: (invocation: Invocation, ctx: OperationContext) => Promise<Own>;
  /** Age after which a backup run no longer shows that an account is unused. Default: none. */
  maxSkipAgeMs?: number | undefined;
}

interface AccountOutcome<Own> extends AccountStatus {
  /** The outcome as it is printed. */
  outcome: Outcome;
  /** The outcome that `run` has returned. Absent if it has thrown, or was not called. */
  own?: Own;
}

/**
 * Runs a command for the accounts that the command line selects. An account that fails does not stop the others. The outcome of a
 * single account is returned unchanged.
 *
 * @throws BackupError if the accounts cannot be selected, or as `run` for a single account.
 */
export async function runForAccounts<Own extends Outcome>(
  invocation: Invocation,
  ctx: OperationContext,
  command: AccountCommand<Own>,
): Promise<{ outcome: Outcome; accounts: (AccountStatus & { own?: Own })[] }> {
  const selected = await selectAccounts(invocation, ctx.signal);
  if (selected === undefined) {
    const own = await command.run(invocation, ctx);
    const context = await resolveBackupName(invocation).catch(() => '');
    return { outcome: own, accounts: [{ context, status: own.status, own }] };
  }
  if (invocation.flags['accept-reset'] !== undefined && selected.length !== 1)
    throw usageError('--accept-reset needs exactly one account. Select it with --name or --context.');
  // A declined prompt cancels the accounts that follow it.
  let declined: string | undefined;
  const { signal } = ctx;
  const accounts = await ctx.threads.withReuse((threads) =>
    scheduleAccounts(selected, { concurrency: 1, ...command }, signal, async (each, turn) => {
      if (declined !== undefined) return notStarted(each.account, declined);
      const log = createEventLogger(each);
      const emit: Emit = (event) => {
        turn.keepAlive();
        if (event.kind !== 'progress' || turn.isFirst()) log(event);
      };
      const account = await runAccount(each, { ...ctx, threads, emit }, command);
      if (account.status === 'cancelled' && !signal.aborted) declined = each.account;
      return account;
    }),
  );
  const outcome = combineOutcomes(accounts, command);
  if (accounts.length > 0) return { outcome, accounts };
  const hint = (await describeBackupNames(invocation.directory)) || ' Check --directory, or create a backup.';
  return { outcome: { ...outcome, summary: `${invocation.directory} has no backups.${hint}` }, accounts };
}

function notStarted(context: string, declined: string): AccountOutcome<never> {
  const summary = `Not started, because the plan for ${declined} was declined.`;
  return { context, status: 'cancelled', outcome: toErrorOutcome(new BackupError('cancelled', summary)) };
}

/** Never throws. */
async function runAccount<Own extends Outcome>(
  invocation: AccountInvocation,
  ctx: OperationContext,
  { kind, run, maxSkipAgeMs }: AccountCommand<Own>,
): Promise<AccountOutcome<Own>> {
  const { account: context, streams, exclude } = invocation;
  const findNote = async () => {
    const { directory: location } = applyAsOf({ ...invocation, source: undefined });
    return await findSkipNote({ location, context, streams, exclude }, ctx.signal, maxSkipAgeMs);
  };
  const note = kind === 'backup' ? undefined : await findNote().catch(() => undefined);
  if (note !== undefined)
    return {
      context,
      status: 'ok',
      isSkipped: true,
      outcome: { status: 'ok', details: [], summary: note, result: {} },
    };
  let resolved: Invocation = invocation;
  try {
    resolved = await resolveSource(invocation, ctx.signal);
    const own = await runOperation(ctx, (each) => run(resolved, each));
    const outcome = await withCommandLines(resolved, own, ctx.signal);
    return { context, status: own.status, ...('isSkipped' in own && { isSkipped: true }), outcome, own };
  } catch (error) {
    const outcome = await withCommandLines(resolved, toErrorOutcome(error), ctx.signal);
    return { context, status: outcome.status, outcome };
  }
}

function combineOutcomes(accounts: readonly AccountOutcome<unknown>[], task: AccountsTask): Outcome {
  const steps = accounts.flatMap(({ outcome }) => outcome.steps ?? []);
  const nextSteps = accounts.flatMap(({ outcome }) => outcome.nextSteps ?? []);
  return {
    ...assessAccounts(accounts, task),
    details: accounts.flatMap(({ context, outcome }) => [
      `${context}: ${outcome.summary}`,
      ...outcome.details.map((line) => indentLine(line, 2)),
    ]),
    result: {
      accounts: accounts.map(({ context, isSkipped, outcome: { status, summary, details, result, error } }) => {
        return {
          context,
          exitCode: exitCodes[status],
          status,
          summary,
          details,
          ...(isSkipped ? { isSkipped } : { result, error }),
        };
      }),
    },
    ...(steps.length > 0 && { steps }),
    ...(nextSteps.length > 0 && { nextSteps }),
    hasCommandLines: true,
  };
}
