import { exitCodes, type PlainError, type RunEvent, type RunProgress, type RunReport } from '../engine';
import { countOf, formatBytes, redact, stringifyRedacted, escapeInvisible } from '../engine/helpers';

/** A report together with the result or error that it describes. */
export type Outcome = RunReport & ({ result: object } | { error: PlainError });

/** Minimum interval between progress lines. The interval is long because a CI log keeps every line. */
const progressIntervalMs = 5000;

/** Prints a result to standard output. An error goes to standard error, unless JSON output is requested. */
export function printOutcome(outcome: Outcome, asJson: boolean): void {
  if (asJson) {
    process.stdout.write(`${stringifyRedacted({ exitCode: exitCodes[outcome.status], ...outcome })}\n`);
    return;
  }
  const output = 'error' in outcome ? process.stderr : process.stdout;
  for (const line of [...outcome.details, outcome.summary]) printLine(output, line);
}

/** Creates a listener that prints the messages and progress of a run to standard error. */
export function createEventLogger(quiet: boolean): (event: RunEvent<never>) => void {
  let lastProgressAt = performance.now();
  return (event) => {
    if (quiet) return;
    if (event.kind === 'message') printLine(process.stderr, `${event.level}: ${event.text}`);
    if (event.kind === 'progress' && performance.now() - lastProgressAt >= progressIntervalMs) {
      lastProgressAt = performance.now();
      printLine(process.stderr, `progress: ${describeProgress(event.progress)}`);
    }
  };
}

function describeProgress({ streamsDone, streamsTotal, bytes, total }: RunProgress): string {
  const streams = `${streamsDone} of ${countOf(streamsTotal, 'stream')}`;
  return total === 0 ? streams : `${streams}, ${formatBytes(bytes)} of ${formatBytes(total)}`;
}

/**
 * Prints a line with secrets redacted and control characters escaped. Names come from untrusted servers and folders,
 * and must not control the terminal.
 */
function printLine(output: NodeJS.WriteStream, text: string): void {
  output.write(`${escapeInvisible(redact(text))}\n`);
}
