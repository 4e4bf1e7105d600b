import { createInterface } from 'node:readline/promises';
import { BackupError } from '../engine';
import { countOf } from '../engine/helpers';
import { formatFlag, quote } from './formatFlags';
import { clearProgress, printPlan, toTerminalText } from './output';
import type { Invocation } from './readArguments';

/** A plan that changes a server or deletes backups. */
interface PlanToApprove {
  lines: readonly string[];
  /** The question, such as "Delete 3 sets?" */
  question: string;
  /** The name that answers the question instead of "yes". Typing it also confirms the streams in `merged`. */
  context?: string;
  /** Whether the user has already typed `context` for this question. */
  isAnswered?: boolean;
  /** Names of the streams that lose messages. Each needs `--confirm`, or is typed on a terminal. */
  destroyed?: readonly string[];
  /** The entries of `destroyed` that are only recreated, and keep their messages. */
  merged?: readonly string[];
  /** The entries of `destroyed` that can lose messages only because they are moved. */
  moved?: readonly string[] | undefined;
  /** Whether `--backup-first` is advised but missing. */
  offersBackup?: boolean;
}

interface Approval {
  /** Whether the user has accepted the offered backup on the terminal. */
  backsUpFirst: boolean;
}

/**
 * Prints a plan and returns once the user has approved it, by flags or on a terminal.
 *
 * @throws BackupError `invalidOption` if a flag is missing and there is no terminal; `cancelled` if the user declines.
 */
export async function approvePlan(invocation: Invocation, plan: PlanToApprove, signal: AbortSignal): Promise<Approval> {
  const { yes = false, confirm = [], json = false } = invocation.flags;
  // With `--json`, standard output holds only the result. A prompt must follow the plan even if the result is piped.
  const isInteractive = !yes && process.stdin.isTTY && process.stderr.isTTY;
  if (isInteractive || !json) printPlan(isInteractive ? process.stderr : process.stdout, plan.lines);
  else if (!invocation.quiet) printPlan(process.stderr, plan.lines);
  const unconfirmed = (plan.destroyed ?? []).filter((name) => !confirm.includes(name));
  if (isInteractive) return await promptForApproval(plan, unconfirmed, signal);
  const missing = [...(yes ? [] : ['--yes']), ...formatFlag('confirm', unconfirmed).map(quote)];
  if (missing.length === 0) return { backsUpFirst: false };
  if (plan.offersBackup) missing.push('--backup-first');
  const moved = unconfirmed.filter((name) => plan.moved?.includes(name));
  const losing = unconfirmed.filter((name) => !plan.merged?.includes(name) && !moved.includes(name));
  const lossNote = losing.length === 0 ? '' : ` The plan deletes messages of ${countOf(losing.length, 'stream')}.`;
  const advice =
    moved.length === 0
      ? 'To proceed'
      : `Moving ${countOf(moved.length, 'stream')} can lose messages. To keep them, follow "Move an interest stream" in the manual. To accept the risk instead`;
  throw new BackupError('invalidOption', `Nothing was changed.${lossNote} ${advice}, add ${missing.join(' ')}`);
}

/** Asks a yes-or-no question. Resolves to false if there is no terminal. */
export async function confirmOnTerminal(question: string, signal: AbortSignal): Promise<boolean> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return false;
  return await promptForApproval({ question }, [], signal).then(
    () => true,
    () => false,
  );
}

async function promptForApproval(
  { question, context, isAnswered, merged = [], moved = [], offersBackup = false }: Omit<PlanToApprove, 'lines'>,
  streams: readonly string[],
  signal: AbortSignal,
): Promise<Approval> {
  clearProgress();
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl-C and Ctrl-D close the interface without an answer.
  const closed = new Promise<undefined>((resolve) => terminal.once('close', () => resolve(undefined)));
  const ask = async (text: string) =>
    (
      await Promise.race([terminal.question(`${toTerminalText(text)} `, { signal }).catch(() => undefined), closed])
    )?.trim();
  const cancellation = (reason = '') => new BackupError('cancelled', `${reason}Nothing was changed.`);
  const requireName = async (prompt: string, name: string) => {
    const typed = await ask(prompt);
    if (typed !== name) throw cancellation(typed === undefined ? '' : `The name does not match ${name}. `);
  };
  try {
    if (context !== undefined && !isAnswered) await requireName(question, context);
    if (context === undefined && !/^y(es)?$/i.test((await ask(`${question} [y/N]`)) ?? '')) throw cancellation();
    for (const name of streams.filter((each) => context === undefined || !merged.includes(each))) {
      const loss = moved.includes(name)
        ? `${name} can lose messages when it moves`
        : `Messages of ${name} will be deleted`;
      const effect = merged.includes(name) ? `${name} will reject publishers while it is recreated` : loss;
      await requireName(`${effect}. Type its name to confirm:`, name);
    }
    if (!offersBackup) return { backsUpFirst: false };
    const answer = await ask('Back up the messages first? [Y/n]');
    if (answer === undefined) throw cancellation();
    return { backsUpFirst: !/^no?$/i.test(answer) };
  } finally {
    terminal.close();
  }
}
