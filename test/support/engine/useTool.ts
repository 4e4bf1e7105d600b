import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { PlainError, RunReport } from '../../../src/engine';
import { useTempDir } from '../disk/tempDir';
import { canUseToolHost, runInToolHost, type ToolRun } from '../reuse/runInToolHost';
import { repositoryRoot } from '../servers/tools';

export const toolFile = join(repositoryRoot, 'dist', 'cli.js');

/** The variable with which the tool shares the runner's cache of compiled code. */
export const compileCacheEnv = { NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] };

/** Returns an environment in which the tool sees only the contexts in `home`, and no `NATS_` variable. */
export function buildToolEnv(home: string): NodeJS.ProcessEnv {
  return { ...compileCacheEnv, XDG_CONFIG_HOME: home, HOME: home, PATH: process.env['PATH'] };
}

/** Starts the tool in a new process, for a test that sends it signals or reads its output early. */
export function startTool(args: readonly string[], cwd: string, env: NodeJS.ProcessEnv, file = toolFile) {
  const child = spawn(process.execPath, [file, ...args], { cwd, env });
  const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return { child, ended: ended.then(([out, log]) => ({ code: child.exitCode, out, log })) };
}

/** Runs the tool to its end, in a reused process if possible. */
export async function runTool(args: readonly string[], cwd: string, env: NodeJS.ProcessEnv): Promise<ToolRun> {
  return await (canUseToolHost(env)
    ? runInToolHost({ file: toolFile, args, cwd, env })
    : startTool(args, cwd, env).ended);
}

/**
 * Runs the bundled command-line tool in a new folder for each test. That folder also holds its contexts, and the tool
 * sees no `NATS_` variable unless the test adds it to `env`. Call this inside a `describe`.
 */
export function useTool() {
  const folder = useTempDir();
  const env: NodeJS.ProcessEnv = {};
  beforeEach(() => {
    for (const name of Object.keys(env)) delete env[name];
    Object.assign(env, buildToolEnv(folder()));
  });

  const start = (...args: string[]) => startTool(args, folder(), env);
  const runUnchecked = (...args: string[]) => runTool(args, folder(), env);
  const run = async (exitCode: number, ...args: string[]) => {
    const { code, out, log } = await runUnchecked(...args);
    assert.equal(code, exitCode, out + log);
    return { out, log };
  };
  const runWithJson = async <Result>(exitCode: number, ...args: string[]) => {
    const { out } = await run(exitCode, ...args, '--json');
    const printed = JSON.parse(out) as RunReport & { exitCode: number; result: Result; error?: PlainError };
    assert.equal(printed.exitCode, exitCode);
    return printed;
  };
  return { folder, env, start, runUnchecked, run, runWithJson };
}
