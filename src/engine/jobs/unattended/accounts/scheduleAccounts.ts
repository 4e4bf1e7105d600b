import { onAbort } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';

export interface AccountSchedule {
  /** Number of accounts that run concurrently. */
  concurrency: number;
  /** Time without an event after which an account no longer counts toward `concurrency`. Default: it counts until it ends. */
  stallMs?: number;
}

/** The link between a running account and its scheduler. */
export interface AccountTurn {
  /** Reports that the account is making progress. */
  keepAlive(): void;
  /** Returns whether the account has run for longest without a stall, so that a display shows its progress. */
  isFirst(): boolean;
}

/**
 * Runs work for every account, and returns the results in order. After a cancellation, all remaining accounts start immediately,
 * so that each can record its outcome before the process is killed.
 *
 * @param run Must not throw.
 */
export async function scheduleAccounts<Account, Result>(
  accounts: readonly Account[],
  { concurrency, stallMs }: AccountSchedule,
  signal: AbortSignal,
  run: (account: Account, turn: AccountTurn) => Promise<Result>,
): Promise<Result[]> {
  const active: AccountTurn[] = [];
  const results: Promise<Result>[] = [];
  await inParallel(accounts, concurrency, async (account, index) => {
    let timer: NodeJS.Timeout | undefined;
    let stopListening: (() => void) | undefined;
    const turn: AccountTurn = {
      keepAlive: () => void timer?.refresh(),
      isFirst: () => (active[0] ?? turn) === turn,
    };
    active.push(turn);
    await new Promise((release) => {
      if (stallMs !== undefined) timer = setTimeout(release, stallMs);
      stopListening = onAbort(signal, () => release(undefined));
      results[index] = run(account, turn).finally(() => release(undefined));
    });
    clearTimeout(timer);
    timer = undefined;
    stopListening?.();
    active.splice(active.indexOf(turn), 1);
  });
  return await Promise.all(results);
}
