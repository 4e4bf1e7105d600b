import { exitCodes, reportError, toPlainError, type Emit, type PlainError, type RunReport } from '../engine';
import { escapeInvisible, redact, ShellCommand, stringifyRedactedInParts } from '../engine/helpers';
import { ProgressDisplay } from './progressDisplay';
import type { Invocation } from './readArguments';
import { wrapText } from './wrapText';

/** A line of output. */
export type Line = string | ShellCommand;

/** A report together with the result or error that it describes. */
export type Outcome = RunReport<Line> &
  ({ result: object; error?: never } | { error: PlainError; result?: never }) & {
    /** True if the command has written its result to standard output, to which nothing may be added. */
    isPrinted?: true;
    /** Lines that follow the summary, such as the commands to run next or instead. */
    nextSteps?: Line[];
    /** Present if `steps` and `nextSteps` already have their command lines. */
    hasCommandLines?: true;
  };

type LogLevel = 'info' | 'warning' | 'error';

/** ANSI color numbers. */
const levelColors: Partial<Record<LogLevel, number>> = { warning: 33, error: 31 };

const progress = new ProgressDisplay(process.stderr);
/** Warnings and errors that the log has shown. */
const loggedProblems = new Set<string>();
/** Warnings that qualify what the command saves, restores or deletes. Both the plan and the result show them. */
const resultWarnings = new Set<string>();
/** Sentences about how the command line was understood. The plan shows them, or else the result. */
const planNotes: string[] = [];
let hasPrintedPlan = false;

/** Width below which wrapping would not make a terminal easier to read. */
const minWrapColumns = 20;

export function toErrorOutcome(error: unknown): Outcome {
  return { ...reportError(error), error: toPlainError(error) };
}

/** Prints a result to standard output. An error goes to standard error, unless JSON output is requested. */
export async function printOutcome(outcome: Outcome, asJson: boolean): Promise<void> {
  progress.clear();
  const warnings = [...resultWarnings];
  const unlogged = warnings.filter((text) => !loggedProblems.has(text)).map(formatWarning);
  if (outcome.isPrinted) return printLines(process.stderr, unlogged);
  if (asJson) {
    const { status, details, summary, result, error, nextSteps, steps } = outcome;
    return await printJson({
      exitCode: exitCodes[status],
      status,
      details: [...details, ...planNotes, ...warnings],
      warnings: warnings.length === 0 ? undefined : warnings,
      summary,
      result,
      error,
      nextSteps,
      steps,
    });
  }
  if (outcome.error !== undefined) {
    const { code } = outcome.error;
    const codeNote = code === 'invalidOption' || code === 'cancelled' ? '' : ` [${code}]`;
    printLines(process.stderr, [
      ...outcome.details,
      ...(hasPrintedPlan ? [] : [...planNotes, ...unlogged]),
      outcome.summary + codeNote,
      ...(outcome.nextSteps ?? []),
    ]);
    return;
  }
  // On a terminal, the log and the result appear together.
  const isLogVisible = process.stdout.isTTY && process.stderr.isTTY;
  const details = outcome.details.filter((line) => !isLogVisible || !loggedProblems.has(line.toString()));
  // A finding can repeat a warning after the name of its stream.
  const otherWarnings = warnings.filter((text) => !details.some((line) => line.toString().endsWith(text)));
  const remarks = [...(hasPrintedPlan ? [] : planNotes), ...otherWarnings.map(formatWarning)];
  printLines(process.stdout, [...details, ...remarks, outcome.summary, ...(outcome.nextSteps ?? [])]);
}

/** Prints a line of JSON, and waits for a slow reader. The entry point handles the errors of standard output. */
async function printJson(value: object): Promise<void> {
  let previous = '';
  for (const part of stringifyRedactedInParts(value)) {
    if (previous !== '' && (await new Promise((resolve) => process.stdout.write(previous, resolve)))) return;
    // JSON allows C1 control characters in strings, but a terminal would act on them.
    previous = part.replace(/[\u007f-\u009f]/g, escapeInvisible);
  }
  process.stdout.write(`${previous}\n`);
}

/** Prints a plan, followed by the notes and warnings so far, so that they are next to the prompt. */
export function printPlan(output: NodeJS.WriteStream, lines: readonly Line[]): void {
  hasPrintedPlan = true;
  printLines(output, [...lines, ...planNotes, ...[...resultWarnings].map(formatWarning)]);
}

export function addPlanNote(text: string): void {
  planNotes.push(text);
}

/** Adds a warning to the full log, the plan and the result, where `--quiet` does not hide it. Keeps the exit code. */
export function warnOfResult(invocation: Invocation, text: string): void {
  if (resultWarnings.has(withAccount(invocation, text))) return;
  resultWarnings.add(withAccount(invocation, text));
  if (!isLogBrief(invocation) || !process.stdout.isTTY) printLog(invocation, 'warning', text);
}

function withAccount({ account }: Invocation, text: string): string {
  return account === undefined ? text : `${account}: ${text}`;
}

function formatWarning(text: string): string {
  return `Warning: ${text}`;
}

/** Returns whether plans and results have their short form. Other programs and log files always get the full text. */
export function isBrief({ flags }: Invocation): boolean {
  return process.stdout.isTTY && !flags.verbose && !flags.json;
}

function isLogBrief({ flags }: Invocation): boolean {
  return progress.hasBar && !flags.verbose && !flags['no-progress'];
}

/** Creates a listener that prints the messages and progress of a run to standard error. */
export function createEventLogger(invocation: Invocation): Emit {
  const showsProgress = !invocation.quiet && invocation.flags['no-progress'] !== true;
  return (event) => {
    if (event.kind === 'progress' && showsProgress) progress.show(event.progress);
    if (event.kind !== 'message') return;
    const text = isLogBrief(invocation) ? (event.brief ?? event.text) : event.text;
    if (event.affectsResult) warnOfResult(invocation, text);
    else if (text !== '') printLog(invocation, event.level, text);
  };
}

/** Prints a message to standard error, unless `--quiet` is set. */
export function printLog(invocation: Invocation, level: LogLevel, message: string): void {
  if (invocation.quiet) return;
  const text = withAccount(invocation, message);
  if (level !== 'info') loggedProblems.add(text);
  const color = levelColors[level];
  const hasColor = process.stderr.isTTY && !process.env['NO_COLOR'] && process.env['TERM'] !== 'dumb';
  const label = hasColor && color !== undefined ? `\u001b[${color}m${level}\u001b[0m` : level;
  const line = `${level}: ${toTerminalText(text)}`;
  if (!isLogBrief(invocation)) progress.printAbove(line.replace(level, label));
  else if (level === 'info') progress.printAbove(fitLine(process.stderr, toTerminalText(text)));
  else progress.printAbove(fitLine(process.stderr, line).replace(level, label));
}

export function clearProgress(): void {
  progress.clear();
}

function printLines(output: NodeJS.WriteStream, lines: readonly Line[]): void {
  progress.clear();
  const toText = (line: Line) => (typeof line === 'string' ? fitLine(output, toTerminalText(line)) : line.toString());
  output.write(lines.map((line) => `${toText(line)}\n`).join(''));
}

/** Wraps prose and the last column of a table between words on a terminal. A sentence with a command stays on one line, to be copied. */
function fitLine({ isTTY, columns }: NodeJS.WriteStream, line: string): string {
  if (!isTTY || line.length <= columns || /(^| )(jetstream-backup|nats) [a-z]/.test(line)) return line;
  const [start = ''] = /^.* {2}/.exec(line) ?? [];
  const indent = ' '.repeat(/^ +$/.test(start) ? start.length + 2 : start.length);
  const width = columns - indent.length;
  return width >= minWrapColumns ? start + wrapText(line.slice(start.length), width).join(`\n${indent}`) : line;
}

/**
 * Redacts secrets and escapes control characters. Names come from untrusted servers and folders, and must not control
 * the terminal.
 */
export function toTerminalText(text: string): string {
  return escapeInvisible(redact(text));
}

export function indentLine(line: Line, spaces: number): Line {
  return line instanceof ShellCommand ? line.indented(spaces) : line && ' '.repeat(spaces) + line;
}

/** Returns the lines of a table with aligned columns. The first row is the heading. */
export function formatTable(rows: readonly (readonly string[])[]): string[] {
  const cells = rows.map((row) => row.map(toTerminalText));
  const widths: number[] = [];
  for (const row of cells) row.forEach((cell, column) => (widths[column] = Math.max(widths[column] ?? 0, cell.length)));
  return cells.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}
