import assert from 'node:assert/strict';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import type { ErrorCode } from '../../../../src/engine/errors';
import { backup } from '../../../../src/engine/jobs/backup/backup';
import type { BackupResult } from '../../../../src/engine/results/runResults';
import { createBigStream } from '../../../support/streams/bigStream';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { createSampleStreams, withClient } from '../../../support/streams/sampleStreams';
import { useTempDir } from '../../../support/disk/tempDir';
import { natsServerVersions } from '../../../support/servers/tools';
import { canMount, withFullDisk } from '../../../support/disk/fullDisk';
import type { BackupRequest } from '../../../../src/engine/jobs/backup/backupRequest';

/** Relay throughput in bytes per second. Keeps the tests short, but lets a fault occur mid-transfer. */
const relayBytesPerSecond = 8 * 1024 * 1024;
const megabytes = 16;
/** Number of bytes transferred before a test injects its fault. */
const bytesBeforeFault = 2 * 1024 * 1024;

function assertFailed(result: BackupResult, stream: string, code: ErrorCode, text: RegExp): void {
  const found = result.streams.find((each) => each.name === stream);
  assert.equal(found?.error?.code, code, found?.error?.message);
  assert.match(found?.error?.message ?? '', text);
  assert.match(found?.error?.message ?? '', new RegExp(`\\b${stream}\\b`));
  assert.equal(found?.outcome, code === 'cancelled' ? 'cancelled' : 'failed');
}

eachServerTiered('a backup that fails', (server, version) => {
  const folder = useTempDir();
  /** Defines a test for the newest server only, for behavior that does not depend on the server version. */
  const itOnNewestServer = version === natsServerVersions.at(-1) ? it : () => undefined;
  let relay: Relay;

  before(() => createBigStream(server().url, { name: 'BIG', megabytes }));

  beforeEach(async () => {
    relay = await startRelay({ target: new URL(server().url).host, bytesPerSecond: relayBytesPerSecond });
  });
  afterEach(() => relay.cut());

  const request = (overrides: Partial<BackupRequest> = {}) =>
    backupRequest(plainSettings(relay.url), folder('backups'), { streams: ['BIG'], ...overrides });
  const assertNothingKept = (result: BackupResult) => {
    assert.equal(result.directory, undefined);
    assert.deepEqual(readdirSync(folder()), []);
  };

  it('reports a cancellation during the transfer @quick', async () => {
    const cancel = new AbortController();
    void relay.waitForBytes(bytesBeforeFault).then(() => cancel.abort());
    const { result } = await runBackup(request(), cancel.signal);
    assertFailed(result, 'BIG', 'cancelled', /canceled/);
    assert.ok(relay.received < megabytes * 1024 * 1024);
    assertNothingKept(result);
  });

  itOnNewestServer('keeps completed streams after a cancellation unless keepPartial is false @quick', async () => {
    await createBigStream(server().url, { name: 'SMALL', megabytes: 0.1 });
    for (const keepPartial of [true, false]) {
      const cancel = new AbortController();
      const { result } = await finishRun(
        (ctx) => backup(request({ streams: ['BIG', 'SMALL'], keepPartial }), ctx),
        cancel.signal,
        (event) => {
          if (event.kind === 'progress' && event.progress.streamsDone === 1) cancel.abort();
        },
      );
      const outcomes = result.streams.map(({ name, outcome }) => [name, outcome]);
      assert.deepEqual(outcomes, [
        ['BIG', 'cancelled'],
        ['SMALL', 'backedUp'],
      ]);
      if (!keepPartial) assertNothingKept(result);
      else assert.deepEqual(readdirSync(`${result.directory}/data`), ['SMALL']);
      rmSync(folder('backups'), { recursive: true, force: true });
    }
  });

  itOnNewestServer('reports a lost connection', async () => {
    void relay.waitForBytes(bytesBeforeFault).then(() => relay.cut());
    const { result } = await runBackup(request({ serverAwayMs: 4000 }));
    assertFailed(result, 'BIG', 'connectionLost', /connection to .* was lost in the middle/);
    assertNothingKept(result);
  });

  itOnNewestServer('reports a stalled server', async () => {
    void relay.waitForBytes(bytesBeforeFault).then(() => server().signal('SIGSTOP'));
    try {
      const { result } = await runBackup(request({ idleTimeoutMs: 1500 }));
      assertFailed(result, 'BIG', 'stalled', /sent nothing for 2 s in the middle/);
      assertNothingKept(result);
    } finally {
      server().signal('SIGCONT');
    }
  });

  it('reports a missing stream and backs up the others', async () => {
    await relay.cut();
    const { result } = await runBackup({
      ...request({ streams: ['BIG', 'NONE'] }),
      settings: plainSettings(server().url),
    });
    assertFailed(result, 'NONE', 'streamNotFound', /the stream does not exist/);
    assert.equal(result.streams.find((stream) => stream.name === 'BIG')?.outcome, 'backedUp');
    assert.deepEqual(readdirSync(`${result.directory}/data`), ['BIG']);
  });

  if (canMount()) {
    itOnNewestServer('reports a full disk and leaves no files @quick', async () => {
      await withFullDisk(folder('small'), 8, async (smallDiskFolder) => {
        const fullDiskRun = await runBackup({
          ...request(),
          settings: plainSettings(server().url),
          backupFolder: smallDiskFolder,
        });
        assertFailed(fullDiskRun.result, 'BIG', 'diskFull', /full|space/i);
        assert.equal(fullDiskRun.result.directory, undefined);
        assert.deepEqual(readdirSync(smallDiskFolder), []);
      });
    });
  } else {
    console.log('    (a full disk is not tested: this machine does not allow mounting a small file system)');
  }

  itOnNewestServer('rejects a folder that cannot be written to', async () => {
    writeFileSync(folder('file'), '');
    await assert.rejects(runBackup(request({ backupFolder: folder('file', 'below') })), {
      code: 'fileAccess',
      message: /file.*below/,
    });
  });

  it('reports a stream that was deleted during the backup', async () => {
    await createBigStream(server().url, { name: 'GOING', megabytes });
    void relay
      .waitForBytes(bytesBeforeFault)
      .then(() => withClient(server().url, (_, jsm) => jsm.streams.delete('GOING')));
    const { result } = await runBackup(request({ streams: ['GOING'], idleTimeoutMs: 3000 }));
    assertFailed(result, 'GOING', 'streamNotFound', /was deleted during the backup/);
    assertNothingKept(result);
  });

  itOnNewestServer('reports a lost connection if the server is killed during the transfer', async () => {
    await withNatsServer({ version }, async (serverToKill) => {
      await createBigStream(serverToKill.url, { name: 'BIG', megabytes });
      const killedServerRelay = await startRelay({
        target: new URL(serverToKill.url).host,
        bytesPerSecond: relayBytesPerSecond,
      });
      void killedServerRelay.waitForBytes(bytesBeforeFault).then(() => serverToKill.signal('SIGKILL'));
      try {
        const { result } = await runBackup({
          ...request({ serverAwayMs: 4000 }),
          settings: plainSettings(killedServerRelay.url),
        });
        assertFailed(result, 'BIG', 'connectionLost', /was lost in the middle/);
        assertNothingKept(result);
      } finally {
        await killedServerRelay.cut();
      }
    });
  });
});

eachServerTiered(
  'a backup with invalid credentials or missing permissions',
  (server) => {
    const folder = useTempDir();
    const admin = { user: 'admin', pass: 'secret' };
    const settings = (user: string, password = 'secret') => ({
      ...plainSettings(server().url),
      credentials: { user, password },
    });
    const request = (user: string, password?: string) =>
      backupRequest(settings(user, password), folder('backups'), { streams: ['EVENTS', 'ORDERS'] });

    before(async () => {
      await createSampleStreams(server().url, admin);
      // Make the stream larger than the amount of snapshot data that the server sends without waiting for an
      // acknowledgment.
      await createBigStream(server().url, { name: 'BIG', megabytes: 12, credentials: admin });
    });

    it('rejects wrong credentials', async () => {
      await assert.rejects(runBackup(request('admin', 'wrong')), {
        code: 'unauthorized',
        message: /the user name or password/,
      });
      assert.deepEqual(readdirSync(folder()), []);
    });

    it('reports a missing snapshot permission for one stream and backs up the others', async () => {
      const { result } = await runBackup(request('nosnapshot'));
      assertFailed(
        result,
        'ORDERS',
        'permissionDenied',
        /no permission to publish to "\$JS.API.STREAM.SNAPSHOT.ORDERS"/,
      );
      assert.equal(result.streams.find((stream) => stream.name === 'EVENTS')?.outcome, 'backedUp');
      assert.deepEqual(readdirSync(`${result.directory}/data`), ['EVENTS']);
    });

    it('reports a missing permission to publish acknowledgments', async () => {
      const { result } = await runBackup({ ...request('noack'), streams: ['BIG'] });
      assertFailed(result, 'BIG', 'permissionDenied', /no permission to publish to "\$JS.SNAPSHOT.ACK.BIG/);
      assert.deepEqual(readdirSync(folder()), []);
    });

    it('reports a missing permission to subscribe to the inbox', async () => {
      const { result } = await runBackup(request('noinbox'));
      assertFailed(result, 'ORDERS', 'permissionDenied', /_INBOX.*inbox_prefix/);
    });
  },
  {
    config: `authorization { users = [
      { user: admin, password: secret }
      { user: nosnapshot, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.SNAPSHOT.ORDERS" } } }
      { user: noack, password: secret, permissions: { publish: { deny: "$JS.SNAPSHOT.ACK.>" } } }
      { user: noinbox, password: secret, permissions: { subscribe: { deny: "_INBOX.>" } } }
    ] }`,
  },
);

eachServerTiered(
  'a backup without JetStream',
  (server) => {
    const folder = useTempDir();

    it('is rejected with advice to enable JetStream', async () => {
      const request = backupRequest(plainSettings(server().url), folder('backups'));
      await assert.rejects(runBackup(request), { code: 'jetStreamNotEnabled', message: /Enable JetStream/ });
    });
  },
  { jetstream: false },
);
