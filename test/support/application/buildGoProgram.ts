import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { repositoryRoot } from '../servers/tools';

/** Builds one of the Go programs next to this file into `folder`, and returns its path. Go caches the compiled packages. */
export async function buildGoProgram(name: 'natsGo' | 'asyncjobs', folder: string): Promise<string> {
  const program = join(folder, name);
  const cwd = join(repositoryRoot, 'test', 'support', 'application', name);
  await promisify(execFile)('go', ['build', '-o', program], { cwd, env: { ...process.env, GOTOOLCHAIN: 'auto' } });
  return program;
}
