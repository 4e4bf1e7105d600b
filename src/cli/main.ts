/** Entry point of `dist/cli.js`. Loads the engine only if a command runs, so that the help starts quickly. */
import { prepareProcess } from './startup/prepareProcess';
import { findRequestedText, formatCompletionHelp, formatOverview } from './usage/help';

const okExitCode = 0;
const failedExitCode = 1;
const invalidExitCode = 2;

async function main(args: string[]): Promise<number> {
  const text = findRequestedText(args);
  if (text !== undefined) {
    process.stdout.write(text);
    return okExitCode;
  }
  if (args.length === 0 || args[0] === 'completion') {
    process.stderr.write(args.length === 0 ? formatOverview() : formatCompletionHelp());
    return invalidExitCode;
  }
  if (isNodeTooOld()) {
    process.stderr.write(`Node.js ${process.versions.node} is too old. Install Node.js 26 or later.\n`);
    return failedExitCode;
  }
  const threads = prepareProcess(args);
  return await (await import('./runCommandLine.js')).runCommandLine(args, threads);
}

/** Returns whether Node.js is older than that of the oldest VS Code, so that the engine would fail. */
function isNodeTooOld(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  return major < 22 || (major === 22 && minor < 15);
}

// A closed log pipe must not abort a backup.
process.stderr.on('error', () => undefined);
// A reader such as `head` may stop early. Any other error means that the result was lost.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') setImmediate(() => (process.exitCode ||= failedExitCode));
});
// Node exits with this code if the event loop drains before there is a result.
process.exitCode = failedExitCode;
void main(process.argv.slice(2)).then((code) => (process.exitCode = code));
