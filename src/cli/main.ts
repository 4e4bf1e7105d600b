/** The entry of `dist/cli.js`. */
import { exitCodes, reportError, toPlainError, type RunStatus } from '../engine';
import { help } from './help';
import { readVersion } from './installation';
import { printOutcome, type Outcome } from './output';
import { readArguments } from './readArguments';
import { runCommand } from './runCommand';

async function main(args: string[]): Promise<RunStatus> {
  let outcome: Outcome;
  try {
    const invocation = readArguments(args);
    if (typeof invocation === 'string') {
      process.stdout.write(invocation === 'help' ? help : `${readVersion()}\n`);
      return 'ok';
    }
    outcome = await runCommand(invocation, cancelledBySignals());
  } catch (error) {
    outcome = { ...reportError(error), error: toPlainError(error) };
  }
  // Also where the arguments could not be read.
  printOutcome(outcome, args.includes('--json'));
  return outcome.status;
}

/** A second signal does no more than the first: `timeout` and npm send each one twice. */
function cancelledBySignals(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => controller.abort());
  return controller.signal;
}

// A log that nobody reads any more ends no backup.
process.stderr.on('error', () => undefined);
process.stdout.on('error', () => setImmediate(() => (process.exitCode ||= exitCodes.failed)));
// Node ends with this if it runs out of work before there is a result.
process.exitCode = exitCodes.failed;
void main(process.argv.slice(2)).then((status) => (process.exitCode = exitCodes[status]));
