import assert from 'node:assert/strict';
import type { PlainError } from '../../src/engine';
import { useTempDir } from '../support/disk/tempDir';
import { toolFile } from '../support/engine/useTool';
import { startNatsServer, type NatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { createSampleStreams } from '../support/streams/sampleStreams';
import { runWindowsNode, toWindowsPath } from './wine';

/**
 * Runs the bundled command-line tool on Node.js for Windows. Each test gets a new working folder, and a Linux server
 * with the sample streams. Call this inside a `describe`.
 */
export function useWindowsTool(nodeVersion: string) {
  const folder = useTempDir();
  let server: NatsServer | undefined;
  const url = () => server?.url ?? assert.fail('the server is not running');
  beforeEach(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await createSampleStreams(url());
  });
  afterEach(() => server?.stop());

  const run = async <Result>(exitCode: number, ...args: string[]) => {
    const { code, out, log } = await runWindowsNode(nodeVersion, [toWindowsPath(toolFile), ...args, '--json'], {
      cwd: folder(),
    });
    assert.equal(code, exitCode, `${args.join(' ')}\n${out}${log}`);
    return JSON.parse(out) as { result: Result; details: string[]; error?: PlainError };
  };
  const runOnServer = <Result>(exitCode: number, ...args: string[]) =>
    run<Result>(exitCode, ...args, '--no-context', '--server', url(), '--name', 'prod');
  return { folder, url, run, runOnServer };
}
