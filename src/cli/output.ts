import {
  countOf,
  exitCodes,
  formatBytes,
  redact,
  redactedJson,
  visible,
  type PlainError,
  type RunEvent,
  type RunProgress,
  type RunReport,
} from '../engine';

/** A report, with the result or the error that it is about. */
export type Outcome = RunReport & ({ result: object } | { error: PlainError });

/** Seldom enough for the log of a pipeline, which keeps every line. */
const progressMs = 5000;

/** A result goes to standard output; so does an error where JSON is wanted. */
export function printOutcome(outcome: Outcome, asJson: boolean): void {
  if (asJson) {
    process.stdout.write(`${redactedJson({ exitCode: exitCodes[outcome.status], ...outcome })}\n`);
    return;
  }
  const output = 'error' in outcome ? process.stderr : process.stdout;
  for (const line of [...outcome.details, outcome.summary]) printLine(output, line);
}

/** Prints to standard error what a run tells on its way. */
export function createLog(quiet: boolean): (event: RunEvent<never>) => void {
  let lastProgress = performance.now();
  return (event) => {
    if (quiet) return;
    if (event.kind === 'message') printLine(process.stderr, `${event.level}: ${event.text}`);
    if (event.kind === 'progress' && performance.now() - lastProgress >= progressMs) {
      lastProgress = performance.now();
      printLine(process.stderr, `progress: ${describeProgress(event.progress)}`);
    }
  };
}

function describeProgress({ streamsDone, streamsTotal, bytes, total }: RunProgress): string {
  const streams = `${streamsDone} of ${countOf(streamsTotal, 'stream')}`;
  return total === 0 ? streams : `${streams}, ${formatBytes(bytes)} of ${formatBytes(total)}`;
}

/** Names come from servers and folders of others: none may steer the terminal. */
function printLine(output: NodeJS.WriteStream, text: string): void {
  output.write(`${visible(redact(text))}\n`);
}
