import { format } from 'node:util';

/**
 * Prints to the terminal from inside VS Code. An invisible prefix lets scripts/servedVscode.mjs distinguish test output
 * from VS Code's own log.
 */
export function printTestOutput(...args: unknown[]): void {
  for (const line of format(...args).split('\n')) console.log(`\u2063${line}`);
}
