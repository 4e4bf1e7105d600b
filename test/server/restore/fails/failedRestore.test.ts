import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readFileIdentity } from '../../../../src/engine/disk/archiveFile';
import type { ErrorCode } from '../../../../src/engine/errors';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import type { RestoreRequest } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { StreamRestoreResult } from '../../../../src/engine/results/runResults';
import { createBigStream } from '../../../support/streams/bigStream';
import { eachServerTiered } from '../../../support/servers/eachServer';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { withClient } from '../../../support/streams/sampleStreams';
import { useTempDir } from '../../../support/disk/tempDir';
import { hasArchiveV2, natsServerVersions } from '../../../support/servers/tools';

const slowBytesPerSecond = 8 * 1024 * 1024;
const megabytes = 16;
const bytesBeforeFault = 3 * 1024 * 1024;
const admin = { user: 'admin', pass: 'secret' };

const config = `authorization { users = [
  { user: admin, password: secret }
  { user: norestore, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.RESTORE.>" } } }
  { user: noupdate, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.UPDATE.>" } } }
  { user: noupload, password: secret, permissions: { publish: { deny: "$JS.SNAPSHOT.RESTORE.>" } } }
] }`;

function assertFailed(result: StreamRestoreResult | undefined, code: ErrorCode, text: RegExp): void {
  assert.equal(result?.error?.code, code, result?.error?.message);
  assert.match(result?.error?.message ?? '', text);
  assert.match(result?.error?.message ?? '', /\bBIG\b/);
  assert.equal(result?.outcome, code === 'cancelled' ? 'cancelled' : 'failed');
}

eachServerTiered(
  'a restore that fails',
  (server, version) => {
    const folder = useTempDir();
    /** Variant of `it` that runs only on the newest server, for tests that do not depend on the version. */
    const itOnNewestServer = version === natsServerVersions.at(-1) ? it : () => undefined;
    let originalBackupFolder: string;
    let set: string;
    let relay: Relay;

    const settings = (url: string, user = 'admin') => ({
      ...plainSettings(url),
      credentials: { user, password: 'secret' },
    });
    const request = (overrides: Partial<RestoreRequest> = {}) => restoreRequest(settings(relay.url), set, overrides);
    const listStreamNames = () => withClient(server().url, async (_, jsm) => await jsm.streams.names().next(), admin);
    const deleteBigStream = () => withClient(server().url, (_, jsm) => jsm.streams.delete('BIG'), admin);
    const findArchivePath = () => {
      const data = join(set, 'data', 'BIG');
      return join(data, readdirSync(data).find((name) => name.startsWith('stream.')) ?? '');
    };

    before(async () => {
      await createBigStream(server().url, {
        name: 'BIG',
        megabytes,
        credentials: admin,
        keepsFormat: hasArchiveV2(version),
      });
      originalBackupFolder = mkdtempSync(join(tmpdir(), 'jetstream-backup-original-'));
      await runBackup(backupRequest(settings(server().url), originalBackupFolder));
      await deleteBigStream();
    });
    after(() => rmSync(originalBackupFolder, { recursive: true, force: true }));

    beforeEach(async () => {
      const [name = ''] = readdirSync(join(originalBackupFolder, 'test'));
      set = folder('set');
      cpSync(join(originalBackupFolder, 'test', name), set, { recursive: true });
      relay = await startRelay({ target: new URL(server().url).host, bytesPerSecond: slowBytesPerSecond });
    });
    afterEach(async () => {
      await relay.cut();
      // Delete leftovers so that they do not affect other tests.
      if ((await listStreamNames()).includes('BIG')) await deleteBigStream();
    });

    it('removes the partial stream of a canceled restore without a confirmation', async () => {
      const cancel = new AbortController();
      void relay.waitForBytes(bytesBeforeFault).then(() => cancel.abort());
      const { result } = await runRestore(request(), cancel.signal);
      assertFailed(result.streams[0], 'cancelled', /canceled/);
      // The leftover is unknown if the server is too busy to reply within the cancellation grace period.
      if (result.streams[0]?.leftBehind === 'unknown') return;
      assert.deepEqual([result.streams[0]?.leftBehind, await listStreamNames()], ['nothing', []]);
    });

    itOnNewestServer('does not report a canceled upload as complete', async () => {
      const cancel = new AbortController();
      void relay.waitForBytes(bytesBeforeFault).then(() => cancel.abort());
      const { events } = await runRestore(request(), cancel.signal);
      const { phase, fraction = 1 } = events.findLast((event) => event.kind === 'progress')?.progress ?? {};
      assert.equal(phase, 'upload');
      assert.ok(fraction < 1);
    });

    /** Fails the upload before its last chunk, without the time limits of a cancellation. */
    const failLate = async (url: string, user: string) => {
      const failing = { ...request(), settings: settings(url, user) };
      const plan = (await finishRun((ctx) => planRestore(failing, ctx))).result;
      plan.streams[0]!.upload!.sha256 = '0'.repeat(64);
      return (await finishRun((ctx) => restore(failing, plan, ctx))).result.streams[0]?.leftBehind;
    };

    itOnNewestServer('removes the partial stream of a failed restore without a confirmation @quick', async () => {
      assert.deepEqual([await failLate(server().url, 'admin'), await listStreamNames()], ['nothing', []]);
    });

    itOnNewestServer('keeps a partial stream that it may not pause', async () => {
      assert.deepEqual([await failLate(server().url, 'noupdate'), await listStreamNames()], ['partial', ['BIG']]);
    });

    itOnNewestServer('keeps a partial stream open if a message arrives just before its pause', async () => {
      await withClient(
        server().url,
        async (nc, jsm) => {
          const publish = async () => {
            const [subject = ''] = (await jsm.streams.info('BIG')).config.subjects;
            assert.doesNotMatch(subject, /PAUSED/);
            return await nc.jetstream().publish(subject.replace(/[*>]/, 'late'), 'late');
          };
          let late: ReturnType<typeof publish> | undefined;
          const hold = (bytes: Buffer) => (bytes.includes('STREAM.UPDATE.BIG') ? (late ??= publish()) : undefined);
          const link = await startRelay({ target: new URL(server().url).host, hold });
          assert.equal(await failLate(link.url, 'admin').finally(() => link.cut()), 'unknown');
          assert.equal((await jsm.streams.getMessage('BIG', { seq: (await late!).seq })).string(), 'late');
          await publish();
        },
        admin,
      );
    });

    it('deletes the leftovers of a canceled restore if requested @quick', async () => {
      const cancel = new AbortController();
      void relay.waitForBytes(bytesBeforeFault).then(() => cancel.abort());
      const { result } = await runRestore(request({ confirmedDeletions: ['BIG'] }), cancel.signal);
      assertFailed(result.streams[0], 'cancelled', /canceled/);
      assert.equal(result.streams[0]?.leftBehind, 'nothing');
      assert.deepEqual(await listStreamNames(), []);
      const again = await runRestore({ ...request(), settings: settings(server().url) });
      assert.equal(again.result.streams[0]?.outcome, 'restored', 'the name can be restored immediately');
    });

    itOnNewestServer('reports a lost connection and that a partial stream may remain', async () => {
      void relay.waitForBytes(bytesBeforeFault).then(() => relay.cut());
      const { result, messages } = await runRestore(request({ serverAwayMs: 4000 }));
      assertFailed(result.streams[0], 'connectionLost', /connection to .* was lost/);
      assert.equal(result.streams[0]?.leftBehind, 'unknown');
      assert.match(messages.join('\n'), /unknown whether this restore left all or part of stream BIG/);
    });

    itOnNewestServer('reports that the server stalled', async () => {
      void relay.waitForBytes(bytesBeforeFault).then(() => server().signal('SIGSTOP'));
      try {
        const { result } = await runRestore(request({ idleTimeoutMs: 1500 }));
        assertFailed(result.streams[0], 'stalled', /sent no acknowledgment for 2 s/);
        assert.equal(result.streams[0]?.leftBehind, 'unknown', 'the state of an unreachable server is unknown');
      } finally {
        server().signal('SIGCONT');
      }
    });

    it('reports missing permissions immediately and leaves nothing behind', async () => {
      const deniedRequestRun = await runRestore({ ...request(), settings: settings(server().url, 'norestore') });
      assertFailed(deniedRequestRun.result.streams[0], 'permissionDenied', /publish to "\$JS.API.STREAM.RESTORE.BIG"/);
      assert.equal(deniedRequestRun.result.streams[0]?.leftBehind, 'nothing');
      const deniedUploadRun = await runRestore({ ...request(), settings: settings(server().url, 'noupload') });
      assertFailed(deniedUploadRun.result.streams[0], 'permissionDenied', /publish to "\$JS.SNAPSHOT.RESTORE.BIG/);
      assert.equal(deniedUploadRun.result.streams[0]?.leftBehind, 'nothing');
      assert.deepEqual(await listStreamNames(), []);
    });

    itOnNewestServer('does not upload an archive that was truncated or modified on disk @quick', async () => {
      const bytes = readFileSync(findArchivePath());
      for (const damage of [
        () => truncateSync(findArchivePath(), bytes.length - 20_000),
        () => writeFileSync(findArchivePath(), flipBit(bytes, Math.floor(bytes.length / 2))),
      ]) {
        damage();
        const { plan, result } = await runRestore(request());
        assert.equal(plan.streams[0]?.action, 'refused');
        assertFailed(result.streams[0], plan.streams[0].error?.code ?? 'internal', /BIG/);
        assert.match(plan.streams[0].error?.code ?? '', /^archive/);
        assert.ok(relay.sent < 10_000, 'no archive was sent');
        assert.deepEqual(await listStreamNames(), []);
      }
    });

    it('does not complete the upload of a file that changed after planning', async () => {
      const directRequest = { ...request(), settings: settings(server().url) };
      const plan = (await finishRun((ctx) => planRestore(directRequest, ctx))).result;
      const planned = plan.streams[0];
      assert.ok(planned?.upload);
      const bytes = readFileSync(findArchivePath());
      // Corrupt the last chunk, which is not sent until the entire archive is verified.
      writeFileSync(findArchivePath(), flipBit(bytes, bytes.length - 1));
      const { result } = await finishRun((ctx) => restore(directRequest, plan, ctx));
      assertArchiveChangeDetected(result.streams[0], /changed after it was checked/);

      // Simulate a different file with the same size and timestamp, which only the hash can detect.
      const identity = await readFileIdentity(findArchivePath());
      const tamperedPlan = { ...plan, streams: [{ ...planned, upload: { ...planned.upload, identity } }] };
      const second = await finishRun((ctx) =>
        restore({ ...directRequest, confirmedDeletions: ['BIG'] }, tamperedPlan, ctx),
      );
      assertArchiveChangeDetected(second.result.streams[0], /changed after it was verified/);
      assert.deepEqual(await listStreamNames(), []);
    });

    itOnNewestServer('reports a lost connection if the server is killed during the upload', async () => {
      await withNatsServer({ version, config }, async (serverToKill) => {
        const link = await startRelay({ target: new URL(serverToKill.url).host, bytesPerSecond: slowBytesPerSecond });
        void link.waitForBytes(bytesBeforeFault).then(() => serverToKill.signal('SIGKILL'));
        try {
          const { result } = await runRestore({ ...request({ serverAwayMs: 4000 }), settings: settings(link.url) });
          assertFailed(result.streams[0], 'connectionLost', /connection to .* was lost/);
          assert.equal(result.streams[0]?.leftBehind, 'unknown', 'the state of an unreachable server is unknown');
        } finally {
          await link.cut();
        }
      });
    });
  },
  { config },
);

function assertArchiveChangeDetected(result: StreamRestoreResult | undefined, text: RegExp): void {
  assert.equal(result?.outcome, 'failed');
  assert.equal(result.error?.code, 'archiveMismatch');
  assert.match(result.error.message, text);
  assert.equal(result.leftBehind, 'nothing');
}

function flipBit(bytes: Buffer, position: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[position]! ^= 0x10;
  return copy;
}
