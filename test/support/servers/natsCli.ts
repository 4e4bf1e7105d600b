import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { natsCliPath, oldNatsCliPath } from './tools';

export interface NatsCliResult {
  code: number;
  stdout: string;
  stderr: string;
}

/** Runs the real NATS CLI. It reads contexts from `configHome`, or from an empty temporary folder by default. */
export async function natsCli(args: string[], options: { configHome?: string } = {}): Promise<NatsCliResult> {
  const home = options.configHome ?? mkdtempSync(join(tmpdir(), 'nats-cli-'));
  try {
    return await execNatsCli(args, home);
  } finally {
    if (options.configHome === undefined) rmSync(home, { recursive: true, force: true });
  }
}

/**
 * Backs up an account into one folder with the last NATS CLI version that has `nats backup`. That command keeps only
 * the last stream's data.
 */
export async function backUpWithOldNatsCli(url: string, folder: string): Promise<void> {
  const home = mkdtempSync(join(tmpdir(), 'nats-cli-'));
  try {
    const args = ['--server', url, 'backup', folder, '--data'];
    const result = await execNatsCli(args, home, oldNatsCliPath());
    if (result.code !== 0) throw new Error(`nats ${args.join(' ')} failed:\n${result.stdout}${result.stderr}`);
  } finally {
    rmSync(home, { recursive: true, force: true });
  }
}

/** Runs {@link natsCli} and returns its stdout. Throws with the command's output if the exit code is not 0. */
export async function runNatsCliOrThrow(args: string[], options: { configHome?: string } = {}): Promise<string> {
  const result = await natsCli(args, options);
  if (result.code !== 0) {
    throw new Error(`nats ${args.join(' ')} exited with ${result.code}:\n${result.stdout}${result.stderr}`);
  }
  return result.stdout;
}

function execNatsCli(args: string[], configHome: string, program = natsCliPath()): Promise<NatsCliResult> {
  // Drop NATS_URL, NATS_CONTEXT, NATS_USER and similar variables, which would point at the developer's own server.
  const nonNatsVariables = Object.entries(process.env).filter(([name]) => !name.startsWith('NATS_'));
  const env = { ...Object.fromEntries(nonNatsVariables), XDG_CONFIG_HOME: configHome, NO_COLOR: '1' };
  return new Promise((resolve) => {
    execFile(program, args, { env, maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) => {
      const code = error === null ? 0 : typeof error.code === 'number' ? error.code : 1;
      resolve({ code, stdout, stderr });
    });
  });
}
