import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { repositoryRoot } from '../servers/tools';

interface PackedTarball {
  filename: string;
  files: { path: string }[];
}

/** Runs a program and returns its standard output. Throws with all of its output unless it exits with 0. */
export function runOrThrow(
  program: string,
  args: readonly string[],
  cwd: string,
  env: NodeJS.ProcessEnv,
): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, args, { cwd, env }, (error, stdout) =>
      error === null ? resolve(stdout) : reject(new Error(`${error.message}\n${stdout}`)),
    );
  });
}

/** Runs a package's command from PATH with {@link runOrThrow}. On Windows, that is a batch file, which needs a shell. */
export function runPackageCommand(
  command: string,
  args: readonly string[],
  cwd: string,
  env: NodeJS.ProcessEnv,
): Promise<string> {
  return process.platform === 'win32'
    ? runOrThrow(process.env['ComSpec'] ?? 'cmd.exe', ['/d', '/c', command, ...args], cwd, env)
    : runOrThrow(command, args, cwd, env);
}

/** Runs npm without the variables that `npm test` sets for its scripts, except for the user's own configuration. */
export function runNpm(args: readonly string[], cwd: string): Promise<string> {
  const isSetByNpm = /^(npm_(package|lifecycle|command|config_(local_|global_)?prefix)|INIT_CWD$)/;
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !isSetByNpm.test(name)));
  return runPackageCommand('npm', [...args, '--no-audit', '--no-fund', '--no-update-notifier'], cwd, env);
}

/** Packs the checkout into `folder` and returns the tarball's path and files. Uses `dist` as it is, because other tests read it. */
export async function packCheckout(folder: string): Promise<{ tarball: string; files: string[] }> {
  const args = ['pack', '--ignore-scripts', '--json', '--pack-destination', folder, '--cache', join(folder, 'cache')];
  // npm 11 prints an array, and npm 12 prints an object with the package's name as its key.
  const [packed] = Object.values(JSON.parse(await runNpm(args, repositoryRoot)) as Record<string, PackedTarball>);
  assert.ok(packed);
  return { tarball: join(folder, packed.filename), files: packed.files.map(({ path }) => path) };
}
