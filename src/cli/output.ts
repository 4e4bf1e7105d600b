import { exitCodes, type Emit, type PlainError, type RunReport } from '../engine';
import { escapeInvisible, redact, stringifyRedacted } from '../engine/helpers';
import { ProgressDisplay } from './progressDisplay';
import type { Invocation } from './readArguments';

/** A report together with the result or error that it describes. */
export type Outcome = RunReport &
  ({ result: object; error?: never } | { error: PlainError; result?: never }) & {
    /** True if the command has written its result to standard output, to which nothing may be added. */
    isPrinted?: true;
    /** Lines that follow the summary, such as the commands to run next or instead. */
    nextSteps?: string[];
  };

type LogLevel = 'info' | 'warning' | 'error';

/** ANSI color numbers. */
const levelColors: Partial<Record<LogLevel, number>> = { warning: 33, error: 31 };

const progress = new ProgressDisplay(process.stderr);
/** Warnings and errors that the log has shown. */
const loggedProblems = new Set<string>();

/** Prints a result to standard output. An error goes to standard error, unless JSON output is requested. */
export function printOutcome(outcome: Outcome, asJson: boolean): void {
  progress.clear();
  if (outcome.isPrinted) return;
  if (asJson) {
    const { status, details, summary, result, error, nextSteps, steps } = outcome;
    const json = stringifyRedacted({
      exitCode: exitCodes[status],
      status,
      details,
      summary,
      result,
      error,
      nextSteps,
      steps,
    });
    // JSON allows C1 control characters in strings, but a terminal would act on them.
    process.stdout.write(`${json.replace(/[\u007f-\u009f]/g, escapeInvisible)}\n`);
    return;
  }
  if (outcome.error !== undefined) {
    const { code } = outcome.error;
    const codeNote = code === 'invalidOption' || code === 'cancelled' ? '' : ` [${code}]`;
    printLines(process.stderr, [...outcome.details, outcome.summary + codeNote, ...(outcome.nextSteps ?? [])]);
    return;
  }
  // On a terminal, the log and the result appear together.
  const isLogVisible = process.stdout.isTTY && process.stderr.isTTY;
  const details = outcome.details.filter((line) => !isLogVisible || !loggedProblems.has(line));
  printLines(process.stdout, [...details, outcome.summary, ...(outcome.nextSteps ?? [])]);
}

/** Creates a listener that prints the messages and progress of a run to standard error. */
export function createEventLogger(invocation: Invocation): Emit {
  const showsProgress = !invocation.quiet && invocation.flags['no-progress'] !== true;
  return (event) => {
    if (event.kind === 'message') printLog(invocation, event.level, event.text);
    if (event.kind === 'progress' && showsProgress) progress.show(event.progress);
  };
}

/** Prints a message to standard error, unless `--quiet` is set. */
export function printLog({ quiet }: Invocation, level: LogLevel, text: string): void {
  if (quiet) return;
  if (level !== 'info') loggedProblems.add(text);
  const color = levelColors[level];
  const hasColor = process.stderr.isTTY && !process.env['NO_COLOR'] && process.env['TERM'] !== 'dumb';
  const label = hasColor && color !== undefined ? `\u001b[${color}m${level}\u001b[0m` : level;
  progress.clear();
  process.stderr.write(`${label}: ${toTerminalText(text)}\n`);
}

export function clearProgress(): void {
  progress.clear();
}

export function printLines(output: NodeJS.WriteStream, lines: readonly string[]): void {
  progress.clear();
  output.write(lines.map((line) => `${toTerminalText(line)}\n`).join(''));
}

/**
 * Redacts secrets and escapes control characters. Names come from untrusted servers and folders, and must not control
 * the terminal.
 */
export function toTerminalText(text: string): string {
  return escapeInvisible(redact(text));
}
