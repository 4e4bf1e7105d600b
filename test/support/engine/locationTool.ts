import assert from 'node:assert/strict';
import { compileCacheEnv, runTool, startTool } from './useTool';

/** Runs the command-line tool in `folder()` without a context, on the backups named `prod` in `<folder>/backups`. */
export function useLocationTool(folder: () => string, url: () => string) {
  const buildEnv = () => ({ ...compileCacheEnv, XDG_CONFIG_HOME: folder(), HOME: folder(), NATS_URL: url() });
  const buildLine = (command: string, args: string[]) =>
    command === 'copy' ? [command, ...args] : [command, '--directory', 'backups', '--name', 'prod', ...args];

  const start = (command: string, ...args: string[]) => startTool(buildLine(command, args), folder(), buildEnv());

  async function run(expectedCode: number, command: string, ...args: string[]) {
    const { code, out, log } = await runTool(buildLine(command, args), folder(), buildEnv());
    assert.equal(code, expectedCode, out + log);
    return { out, log };
  }

  async function runForResult<Result>(expectedCode: number, command: string, ...args: string[]): Promise<Result> {
    return (JSON.parse((await run(expectedCode, command, ...args, '--json')).out) as { result: Result }).result;
  }

  return { start, run, runForResult };
}
