import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, existsSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { StorageType } from 'nats';
import type { BackupResult, PlainError, RunReport, VerifyResult } from '../../../src/engine';
import { useTempDir } from '../../support/disk/tempDir';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { hasArchiveV2, natsServerVersions, repositoryRoot } from '../../support/servers/tools';
import { deleteStream, createSampleStreams, withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('the command-line tool', () => {
  const folder = useTempDir();
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version: natsServerVersions[0] ?? '' });
    await createSampleStreams(server.url);
  });
  beforeEach(() => writeContextFiles(folder(), { local: { url: server.url } }));
  after(() => server.stop());

  function spawnCli(...args: string[]) {
    const env = { ...process.env, XDG_CONFIG_HOME: folder(), NATS_CONTEXT: 'local', PATH: folder('bin') };
    const child = spawn(process.execPath, [join(repositoryRoot, 'dist', 'cli.js'), ...args], { cwd: folder(), env });
    const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    return { child, ended: ended.then(([out, log]) => ({ code: child.exitCode, out, log })) };
  }

  async function runExpectingExit(expected: number, ...args: string[]) {
    const { code, out, log } = await spawnCli(...args).ended;
    assert.equal(code, expected, out + log);
    return { out, log };
  }

  async function runWithJson<Result>(expected: number, ...args: string[]) {
    const { out } = await runExpectingExit(expected, ...args, '--json');
    const printed = JSON.parse(out) as RunReport & { exitCode: number; result: Result; error?: PlainError };
    assert.equal(printed.exitCode, expected);
    return printed;
  }

  it('prints its version, and its usage if there are no arguments @quick', async () => {
    assert.match((await runExpectingExit(0, '--version')).out, /^\d+\.\d+\.\d+\n$/);
    assert.match((await runExpectingExit(2)).log, /Usage: jetstream-backup <command>/);
  });

  it('backs up an account, verifies the newest set, and detects a truncated archive @quick', async () => {
    const { out } = await runExpectingExit(0, 'backup');
    assert.match(out, /^Backed up and verified 3 streams \(561 messages, .*jetstream-backups.local.\S+Z\n$/);
    const { result } = await runWithJson<VerifyResult>(0, 'verify');
    truncateSync(result.archives[0]?.path ?? '', 100);
    assert.match(
      (await runExpectingExit(4, 'verify', result.source)).out,
      /EVENTS.* is 100 bytes long, but the manifest lists[^]*is damaged/,
    );
  });

  it('reports a set as incomplete in both "backup" and "verify" if a requested stream does not exist @quick', async () => {
    const { out } = await runExpectingExit(3, 'backup', '--stream', 'ORDERS', '--stream', 'GONE');
    assert.match(out, /^GONE: .*\nThe backup is incomplete\. Backed up 1 of 2 streams/);
    assert.match((await runExpectingExit(3, 'verify')).out, /^GONE: /);
  });

  it('reports a backup as incomplete if the server cannot back up the messages of a memory stream', async () => {
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'CACHE', storage: StorageType.Memory }));
    const code = hasArchiveV2(server.version) ? 0 : 3;
    const { directory = '' } = (
      await runWithJson<BackupResult>(code, 'backup', '--stream', 'CACHE', '--no-memory-streams')
    ).result;
    await runExpectingExit(code, 'verify', directory);
    await deleteStream(server.url, 'CACHE');
  });

  it('reports drift field by field, and does not succeed if a requested stream was not compared', async () => {
    const { directory = '' } = (await runWithJson<BackupResult>(0, 'backup', '--no-data')).result;
    assert.equal((await runExpectingExit(0, 'drift', directory)).out, 'No drift in 5 configurations.\n');
    await runExpectingExit(3, 'drift', directory, '--stream', 'ORDERS', '--stream', 'EVNETS');
    await withClient(server.url, (_, jsm) => jsm.streams.update('EVENTS', { description: 'new\u009b2J' }));
    const { out } = await runExpectingExit(5, 'drift', directory);
    assert.match(out, /^Stream EVENTS differs.*\n {2}description: "new\\u009b2J" → ""\nDrift in 1 of 5/);
  });

  it('reports why it cannot connect without revealing the password', async () => {
    writeContextFiles(folder(), { away: { url: 'nats://joe:s3cret@127.0.0.1:1' } });
    const { out, log } = await runExpectingExit(1, 'backup', '--context', 'away', '--json');
    assert.match(out, /"code":"connectionRefused"/);
    assert.match(out, /In a container, this address refers to the container itself/);
    assert.doesNotMatch(out + log, /s3cret/);
  });

  it('runs the credential program of a context only with --allow-programs', async () => {
    mkdirSync(folder('bin'));
    writeFileSync(folder('bin', 'op'), `#!/bin/sh\n: > '${folder('ran')}'\necho t0ken\n`, { mode: 0o700 });
    writeContextFiles(folder(), { local: { url: server.url, token: 'op://vault/nats/token' } });
    assert.match((await runExpectingExit(2, 'backup', '--no-data')).log, /op read .*--allow-programs/);
    assert.equal(existsSync(folder('ran')), false);
    await runExpectingExit(0, 'backup', '--no-data', '--allow-programs');
    assert.equal(existsSync(folder('ran')), true);
  });

  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    it(`cancels a running backup on ${signal} and leaves no partial files${signal === 'SIGINT' ? ' @quick' : ''}`, async () => {
      const relay = await startRelay({ target: `127.0.0.1:${server.port}` });
      try {
        writeContextFiles(folder(), { local: { url: relay.url } });
        const snapshotRequested = relay.dropRepliesAfter('STREAM.SNAPSHOT');
        const { child, ended } = spawnCli('backup', '--stream', signal === 'SIGINT' ? 'ORDERS' : 'EVENTS');
        await Promise.race([snapshotRequested, ended]);
        child.kill(signal);
        const { code, out } = await ended;
        assert.equal(code, 130);
        assert.match(out, /The backup was canceled\. No backup was created\./);
        const remainingPaths = readdirSync(folder(), { recursive: true, encoding: 'utf8' });
        assert.deepEqual(
          remainingPaths.filter((path) => /partial|manifest/.test(path)),
          [],
        );
      } finally {
        await relay.cut();
      }
    });
  }
});
