import { execFile, execFileSync } from 'node:child_process';
import { promisify } from 'node:util';

/**
 * Runs a program as root: directly if the tests run as root, otherwise through passwordless sudo, as on hosted CI
 * runners.
 */
export async function asRoot(program: string, ...args: string[]): Promise<void> {
  await promisify(execFile)(...buildRootCommand(program, args));
}

/** Runs a program as root like {@link asRoot}, but synchronously. */
export function asRootSync(program: string, ...args: string[]): void {
  execFileSync(...buildRootCommand(program, args), { stdio: 'pipe' });
}

function buildRootCommand(program: string, args: string[]): [program: string, args: string[]] {
  return process.getuid?.() === 0 ? [program, args] : ['sudo', ['-n', program, ...args]];
}
