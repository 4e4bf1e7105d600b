import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, copyFileSync, cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { useSuiteTempDir, useTempDir } from '../disk/tempDir';
import { natsServerPath, repositoryRoot } from '../servers/tools';

/** An ID from the range that OpenShift assigns. */
const arbitraryId = 1_000_680_000;

/**
 * Runs the tool as a container does under an arbitrary user ID: without `HOME`, and without an entry in the user database.
 * Only root can change the user ID, so for other users a preload hides the entry. Call this inside a `describe`.
 */
export function useContainerUser(serverVersion: string) {
  const image = useSuiteTempDir();
  const folder = useTempDir();
  const env: NodeJS.ProcessEnv = {};
  const isRoot = process.getuid?.() === 0;
  const user = isRoot ? { uid: arbitraryId, gid: arbitraryId } : {};
  const nodeOptions = isRoot ? [] : ['--require', join(__dirname, 'hideUserDatabase.js')];

  before(function () {
    if (process.platform === 'win32') this.skip();
    // The originals can be in a folder that only root may enter.
    chmodSync(image(), 0o755);
    for (const name of ['dist', 'package.json']) cpSync(join(repositoryRoot, name), image(name), { recursive: true });
    for (const [name, path] of Object.entries({ node: process.execPath, server: natsServerPath(serverVersion) })) {
      copyFileSync(path, image(name));
      chmodSync(image(name), 0o755);
    }
    const probe = spawnSync(image('node'), [...nodeOptions, '-e', 'os.homedir()'], { ...user, env: {}, cwd: image() });
    assert.match(String(probe.stderr), /uv_os_homedir returned ENOENT/);
  });
  beforeEach(() => {
    mkdirSync(folder('tmp'));
    for (const path of [folder(), folder('tmp')]) chmodSync(path, 0o777);
    for (const name of Object.keys(env)) delete env[name];
    env['TMPDIR'] = folder('tmp');
  });

  /** Runs the tool with `input` on its standard input, checks the exit code, and returns the output and the log. */
  async function runWithInput(input: string, exitCode: number, ...args: string[]): Promise<string> {
    const line = [...nodeOptions, image('dist', 'cli.js'), ...args];
    const child = spawn(image('node'), line, { ...user, cwd: folder(), env });
    child.stdin.on('error', () => undefined).end(input);
    const [out, log] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    assert.equal(child.exitCode, exitCode, `${args.join(' ')}\n${out}${log}`);
    return out + log;
  }

  const run = (exitCode: number, ...args: string[]) => runWithInput('', exitCode, ...args);
  return { folder, env, run, runWithInput, serverBinary: image('server') };
}
