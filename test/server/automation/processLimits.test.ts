import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { assessVerification } from '../../../src/engine/jobs/sets/verify/assessVerification';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { WorkerThreads } from '../../../src/engine/transfer/threads/workerThreads';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions, repositoryRoot } from '../../support/servers/tools';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('a process that runs out of resources', () => {
  const folder = useTempDir();
  let server: NatsServer;
  let set: string;
  before(async function () {
    if (process.platform !== 'linux') this.skip();
    server = await startNatsServer({ version: natsServerVersions[0] ?? '' });
    await createSampleStreams(server.url);
  });
  beforeEach(async () => {
    writeContextFiles(folder(), { local: { url: server.url } });
    set = (await runBackup(backupRequest(plainSettings(server.url), folder('sets')))).result.directory ?? '';
  });
  after(() => server?.stop());

  /** Runs the command-line tool under the limit that the options of `ulimit` set. */
  async function runCli(limit: string, nodeOptions: string[], ...args: string[]) {
    const env = { ...process.env, XDG_CONFIG_HOME: folder(), NATS_CONTEXT: 'local' };
    const command = [process.execPath, ...nodeOptions, join(repositoryRoot, 'dist', 'cli.js'), ...args];
    const child = spawn('sh', ['-c', `ulimit ${limit} && exec "$@"`, 'sh', ...command], { cwd: folder(), env });
    const [out, log] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    return { code: child.exitCode, output: out + log };
  }

  const verifyWithoutMemory = () => runCli('-c 0', ['--wasm-max-mem-pages=1'], 'verify', set);
  const readFailures = () => new VerificationLog().read(set, 'failures');

  it('exits with 1 and names the cause if WebAssembly gets no memory', async () => {
    const { code, output } = await verifyWithoutMemory();
    assert.equal(code, 1, output);
    assert.match(output, /Could not reserve memory/);
    assert.doesNotMatch(output, /damaged|another backup/);
    assert.deepEqual(await readFailures(), []);
  });

  it('exits with 1 and names the cause on a processor without SSE4.1', async function () {
    if (process.arch !== 'x64') this.skip();
    for (const args of [['verify', set], ['backup']]) {
      const { code, output } = await runCli('-c 0', ['--no-enable-sse4-1'], ...args);
      assert.equal(code, 1, output);
      assert.match(output, /needs a processor with SSE4\.1/);
      assert.doesNotMatch(output, /damaged|another backup|internal/);
    }
    assert.deepEqual(await readFailures(), []);
  });

  it('still reports damage in the files that it could check', async () => {
    truncateSync(join(set, 'config', 'stream_ORDERS.json'), 10);
    const { code, output } = await verifyWithoutMemory();
    assert.equal(code, 4, output);
    assert.match(output, /is damaged \(1 problem\)/);
  });

  it('does not report damage if a worker crashes', async () => {
    const workerFile = join(folder(), 'worker.js');
    writeFileSync(workerFile, 'process.exit(1);');
    const run = (ctx: OperationContext) =>
      verifyBackup({ source: set, parallel: 1 }, { ...ctx, threads: new WorkerThreads(workerFile) });
    assert.equal(assessVerification((await finishRun(run)).result).status, 'failed');
    assert.deepEqual(await readFailures(), []);
  });

  it('does not report damage at any limit on open files', async () => {
    let output = '';
    for (let limit = 21; limit <= 32; limit++) {
      const run = await runCli(`-n ${limit}`, [], 'verify', set);
      assert.doesNotMatch(run.output, /damaged/, `with ${limit} files`);
      if (run.code === 1) output += run.output;
    }
    assert.match(output, /too many files are open/);
    assert.deepEqual(await readFailures(), []);
  });

  it('backs up and verifies under a limit on virtual memory', async () => {
    for (const args of [['backup'], ['verify']]) {
      const { code, output } = await runCli('-v 8000000', [], ...args);
      assert.equal(code, 0, output);
    }
    assert.equal((await runCli('-v 8000000', [], 'backup', '--stream', 'ORDERS', '--stream', 'GONE')).code, 3);
  });
});
