import { createInterface } from 'node:readline/promises';
import {
  BackupError,
  formatMessageCount,
  sumLossesByStream,
  type Confirmation,
  type ConfirmationKind,
} from '../engine';
import { countOf, quoteInSentence } from '../engine/helpers';
import { formatFlag } from './formatFlags';
import { clearProgress, printPlan, toTerminalText, type Line } from './output';
import type { Invocation } from './readArguments';

/** A plan that changes a server or deletes backups. */
interface PlanToApprove {
  lines: readonly Line[];
  /** The question, such as "Delete 3 sets?" */
  question: string;
  /** The name that answers the question instead of "yes". Typing it also confirms the streams in `merged`. */
  context?: string;
  /** Whether the user has already typed `context` for this question. */
  isAnswered?: boolean;
  /** Names of the streams that lose messages or are in `confirmations`. Each needs `--confirm`, or is typed on a terminal. */
  destroyed?: readonly string[];
  /** The entries of `destroyed` that are only recreated, and keep their messages. */
  merged?: readonly string[];
  /** The entries of `destroyed` that lose no message, but whose restore may still be running. */
  mayBeRunning?: readonly string[] | undefined;
  /** The effects of configuration changes on entries of `destroyed`. */
  confirmations?: readonly Confirmation[] | undefined;
  /** Returns `confirmations` with current counts. It is called before each name is typed, because a prompt can stay open for long. */
  recount?: (() => Promise<readonly Confirmation[]>) | undefined;
  /** Throws if the plan cannot run. It is called after the plan is printed, so that the user answers no prompt in vain. */
  check?: () => Promise<void>;
}

/**
 * The wording of each effect: as a clause about one stream or consumer, and as a sentence about a number of streams.
 * `loss` counts the deleted messages, if they are known.
 */
const effectTexts: Readonly<
  Record<
    ConfirmationKind,
    { clause: (effect: Confirmation, loss?: string) => string; total?: (streams: string) => string }
  >
> = {
  deletesStream: {
    clause: ({ stream }, loss) => `Stream ${stream} will be deleted${loss ? `, with ${loss}` : ''}`,
    total: (streams) => `The plan deletes ${streams}.`,
  },
  deletesConsumer: {
    clause: ({ stream, consumer }, loss) =>
      `Stream ${stream} will lose its consumer ${consumer}${loss ? `, with ${loss}` : ''}`,
    total: (streams) => `The plan deletes consumers of ${streams}.`,
  },
  deletesMessages: {
    clause: ({ stream }, loss) => (loss ? `${stream} will lose ${loss}` : `Messages of ${stream} will be deleted`),
    total: (streams) => `The plan deletes messages of ${streams}.`,
  },
  seals: {
    clause: ({ stream }) => `${stream} will be sealed, which cannot be undone`,
    total: (streams) => `The plan seals ${streams}, which cannot be undone.`,
  },
  skipsMessages: {
    clause: ({ stream, consumer }) => `Stream ${stream} has messages that consumer ${consumer} will skip`,
    total: (streams) => `New consumers would skip messages of ${streams}, unless you restore them instead.`,
  },
  pausesPublishers: {
    clause: ({ stream }) => `${stream} will reject publishers until its new replicas are ready`,
    total: (streams) => `The plan pauses the publishers of ${streams}.`,
  },
  recreates: { clause: ({ stream }) => `${stream} will reject publishers while it is recreated` },
};

/**
 * Prints a plan and returns once the user has approved it, by flags or on a terminal.
 *
 * @throws BackupError `invalidOption` if a flag is missing and there is no terminal; `cancelled` if the user declines.
 */
export async function approvePlan(invocation: Invocation, plan: PlanToApprove, signal: AbortSignal): Promise<void> {
  const { yes = false, confirm = [], json = false } = invocation.flags;
  const lines = invocation.account === undefined ? plan.lines : [`Plan for ${invocation.account}:`, ...plan.lines];
  // With `--json`, standard output holds only the result. A prompt must follow the plan even if the result is piped.
  const isInteractive = !yes && process.stdin.isTTY && process.stderr.isTTY;
  const unconfirmed = (plan.destroyed ?? []).filter((name) => !confirm.includes(name));
  const wildcardNote = unconfirmed.length > 0 && confirm.includes('*') ? [describeWildcard(invocation)] : [];
  if (isInteractive) printPlan(process.stderr, [...lines, ...wildcardNote]);
  else if (!json || !invocation.quiet) printPlan(json ? process.stderr : process.stdout, lines);
  const words = isInteractive ? [] : [...(yes ? [] : ['--yes']), ...formatFlag('confirm', unconfirmed)];
  const missing = words.map(quoteInSentence);
  if (missing.length === 0) {
    await plan.check?.();
    if (isInteractive) await promptForApproval(plan, unconfirmed, signal);
    return;
  }
  const effects = unconfirmed.flatMap((name) => listEffects(plan, name));
  const totals = [...Map.groupBy(effects, ({ kind }) => kind)].flatMap(
    ([kind, all]) => effectTexts[kind].total?.(countOf(new Set(all.map(({ stream }) => stream)).size, 'stream')) ?? [],
  );
  const hasUnusualName = missing.includes(undefined);
  const advice = hasUnusualName ? 'The plan needs a confirmation.' : `To proceed, add ${missing.join(' ')}`;
  const text = ['Nothing was changed.', ...totals, ...wildcardNote, advice].join(' ');
  const confirmed = [...confirm.filter((name) => name !== '*'), ...unconfirmed];
  const isRepeated = hasUnusualName || (invocation.command === 'restore' && unconfirmed.length > 0);
  throw new BackupError(
    'invalidOption',
    text,
    isRepeated ? { steps: [{ kind: 'repeatConfirmed', confirm: confirmed }] } : {},
  );
}

function describeWildcard({ command }: Invocation): string {
  return command === 'repair'
    ? "--confirm '*' confirms no stream that can lose messages, so each stream must be named."
    : "Only repair accepts --confirm '*'. Name each stream.";
}

/** Returns the effects on a stream. A restore either recreates it in a merge, or deletes its messages. */
function listEffects(
  {
    confirmations = [],
    merged = [],
    mayBeRunning = [],
  }: Pick<PlanToApprove, 'confirmations' | 'merged' | 'mayBeRunning'>,
  stream: string,
): Confirmation[] {
  if (mayBeRunning.includes(stream)) return [];
  const own = confirmations.filter((each) => each.stream === stream);
  return own.length > 0 ? own : [{ kind: merged.includes(stream) ? 'recreates' : 'deletesMessages', stream }];
}

/** Words the effects on one stream. The messages that several updates delete are added up. */
function describeEffects(effects: readonly Confirmation[]): string {
  const [total] = sumLossesByStream(effects.filter(({ kind }) => kind === 'deletesMessages'));
  const sentences = effects.map((effect) => {
    const loss = effect.kind === 'deletesMessages' ? total : effect.deletes;
    return `${effectTexts[effect.kind].clause(effect, loss && formatMessageCount(loss))}.`;
  });
  return [...new Set(sentences)].join(' ');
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
  plan: Omit<PlanToApprove, 'lines'>,
  streams: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { question, context, isAnswered, merged = [] } = plan;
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
      const confirmations = (await plan.recount?.()) ?? plan.confirmations;
      const effects = describeEffects(listEffects({ ...plan, confirmations }, name));
      await requireName(
        `${effects || `Make sure that the restore of ${name} has ended.`} Type its name to confirm:`,
        name,
      );
    }
  } finally {
    terminal.close();
  }
}
