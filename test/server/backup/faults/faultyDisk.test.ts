import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { verifyBackup } from '../../../../src/engine/jobs/sets/verify/verify';
import { isBackupError, toPlainError, type PlainError } from '../../../../src/engine/errors';
import type { BackupResult } from '../../../../src/engine/results/runResults';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { withFault } from '../../../support/faults/withFault';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const version = natsServerVersions.at(-1) ?? '';
/** Names of all file system calls that modify the disk. */
const modifyingCalls = [
  ...['openSync', 'writeSync', 'fsyncSync', 'rmSync'],
  ...['open', 'writeFile', 'sync', 'mkdir', 'rename', 'rm', 'rmdir'],
];

describe('a backup with a fault injected at one file system call', () => {
  const folder = useTempDir();
  let server: NatsServer;

  before(async () => {
    server = await startNatsServer({ version });
    await withClient(server.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.*'] });
      for (let id = 1; id <= 20; id += 1) await nc.jetstream().publish(`orders.${id}`, `order ${id}`);
    });
  });
  after(() => server.stop());

  it('either writes a complete set or leaves no files and reports the cause, regardless of which call fails', async () => {
    const failed = await injectAtEachCall(
      () => ({ fail: 'ENOSPC' }),
      (error, hit) => {
        assert.equal(error.code, 'diskFull', hit);
        assert.match(error.message, /^Could not .*: the disk is full\. Free some space/, hit);
      },
    );
    assert.ok(failed > 20, `only ${failed} calls were found`);
  });

  it('either writes a complete set or leaves no files, regardless of the call during which it is canceled', async () => {
    await injectAtEachCall(
      (cancel) => () => Promise.resolve(cancel.abort()),
      (error, hit) => assert.equal(error.code, 'cancelled', hit),
      3,
    );
  });

  it('fails only the affected stream if flushing one of several small streams fails', async () => {
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'EMPTY', subjects: ['empty'] }));
    try {
      const backupFolder = folder('one-of-two');
      const fault = { calls: ['sync'], place: backupFolder, nth: 1, effect: { fail: 'EIO' } };
      const { value } = await withFault(fault, () => runBackup(backupRequest(plainSettings(server.url), backupFolder)));
      const { directory = '', streams } = value.result;
      assert.deepEqual(streams.map(({ outcome }) => outcome).sort(), ['backedUp', 'failed']);
      const source = { source: directory, parallel: 1 };
      const { result } = await finishRun((ctx) => verifyBackup(source, ctx));
      assert.deepEqual([result.whole, result.archives.length], [true, 1]);
    } finally {
      await withClient(server.url, (_, jsm) => jsm.streams.delete('EMPTY'));
    }
  });

  /**
   * Runs one backup per file system call (or per `step` calls), injects the effect at that call, and checks what is
   * left on disk. Returns the number of runs that reported an error.
   */
  async function injectAtEachCall(
    effect: (cancel: AbortController) => { fail: string } | (() => Promise<void>),
    assertError: (error: PlainError, hit: string) => void,
    step = 1,
  ): Promise<number> {
    for (let nth = 1, failed = 0; ; nth += step) {
      const backupFolder = folder(`backups-${nth}`);
      const cancel = new AbortController();
      const fault = { calls: modifyingCalls, place: backupFolder, nth, effect: effect(cancel) };
      const { value, hit } = await withFault(fault, () => backUp(backupFolder, cancel.signal));
      if (hit === undefined) return failed;
      const { directory, error } = value;
      if (error !== undefined) {
        failed += 1;
        assertError(error, hit);
        assert.equal(directory, undefined, hit);
        // Cancellation does not wait for a folder creation that is in progress, so the cleanup can finish later.
        await eventually(() =>
          assert.ok(!existsSync(backupFolder), `${hit}: the folder of a failed backup must be removed`),
        );
      } else {
        assert.ok(directory, hit);
        const source = { source: directory, parallel: 1 };
        const verified = await finishRun((ctx) => verifyBackup(source, ctx));
        assert.deepEqual([verified.result.whole, verified.result.archives.length], [true, 1], hit);
      }
    }
  }

  /**
   * Runs a backup and returns its folder or error. A run that cannot start rejects, whereas a started run reports the
   * error in the stream's result.
   */
  async function backUp(
    backupFolder: string,
    signal: AbortSignal,
  ): Promise<Pick<BackupResult, 'directory'> & { error?: PlainError }> {
    try {
      const { result } = await runBackup(backupRequest(plainSettings(server.url), backupFolder), signal);
      const [stream] = result.streams;
      assert.equal(stream?.name, 'ORDERS');
      const { directory } = result;
      return { ...(directory === undefined ? {} : { directory }), ...(stream.error && { error: stream.error }) };
    } catch (error) {
      assert.ok(isBackupError(error), String(error));
      return { error: toPlainError(error) };
    }
  }
});
