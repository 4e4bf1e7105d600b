import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { useLossSite } from '../../support/cli/useLossSite';
import { containsPlaintext, plaintextMarker } from '../../support/encryption/plaintextSpy';
import { testKey } from '../../support/encryption/testKeys';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerPath, natsServerVersions, newestVersion } from '../../support/servers/tools';
import { createNumberedStream } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';

describe('a stream with encrypted backups', () => {
  const site = useLossSite();
  const encrypt = ['--recipient', testKey.recipient];
  const publish = (name: string) =>
    withClient(site.url(), async (nc, jsm) => {
      await jsm.streams.add({ name });
      await nc.jetstream().publish(name, plaintextMarker);
    });
  const listFiles = (folder: string) =>
    readdirSync(folder, { recursive: true })
      .map((name) => join(folder, String(name)))
      .filter((path) => statSync(path).isFile());
  const listTemporaryFiles = () => listFiles(site.folder('tmp'));
  beforeEach(async () => {
    await site.startServer({ version: newestVersion });
    mkdirSync((site.env['TMPDIR'] = site.folder('tmp')));
    writeFileSync(site.folder('key'), testKey.identity, { mode: 0o600 });
    await publish('ORDERS');
    await site.run(0, 'backup', ...encrypt, '--stream', 'ORDERS');
  });

  for (const command of ['repair', 'apply'])
    it(`leaves nothing readable in TMPDIR if the plan of ${command} is killed, and the next backup removes the rest${command === 'apply' ? ' @quick' : ''}`, async () => {
      const kill = await site.selectLink();
      await site.run(0, 'export', 'nats');
      await withClient(site.url(), (_, jsm) => jsm.streams.purge('ORDERS'));
      await publish('ORDERS');
      site.env['JETSTREAM_BACKUP_IDENTITY'] = site.folder('key');
      const isWritten = () => listTemporaryFiles().some((path) => /\.(s2|age|tmp)$/.test(path));
      const recreation = ['nats', '--update-streams', '--recreate', '--config', '{"storage":"memory"}'];
      await kill({ test: isWritten }, command, ...(command === 'apply' ? recreation : []), '--dry-run');
      assert.deepEqual(
        listTemporaryFiles().filter((path) => containsPlaintext(readFileSync(path))),
        [],
      );
      await site.runUnchecked('backup', ...encrypt);
      assert.deepEqual(listTemporaryFiles(), []);
    });

  it('keeps a new stream of its location from being saved readable @quick', async () => {
    await publish('NEW');
    const refusal = /would be unencrypted\. The latest backup of other streams, .*, is encrypted/;
    assert.match(await site.print(1, 'backup', '--stream', 'NEW'), refusal);
    site.write({ 'stream_NEW.json': { name: 'NEW', max_bytes: 1 } });
    assert.match(await site.print(1, 'apply', 'nats', '--update-streams', '--confirm', 'NEW', '--yes'), refusal);
  });

  it('does not stop the unencrypted job that selects a new stream', async () => {
    await publish('LOG_1');
    await site.run(0, 'backup', '--stream', 'LOG_*', '--no-encryption');
    await site.run(0, 'backup', ...encrypt, '--stream', 'ORDERS');
    await publish('LOG_2');
    await site.run(0, 'backup', '--stream', 'LOG_*');
  });

  it("is unreadable in the store of a drill's server @quick", async function () {
    if (process.platform === 'win32') this.skip();
    // The server is a script that links its store to a folder that outlives the drill.
    const script = `#!/bin/sh\n[ -z "$4" ] || ln -s '${site.folder('store')}' "$4"\nexec '${natsServerPath(newestVersion)}' "$@"\n`;
    mkdirSync(site.folder('store'));
    writeFileSync(site.folder('server'), script, { mode: 0o700 });
    await site.run(0, 'drill', '--identity', 'key', '--server-binary', site.folder('server'));
    const blocks = listFiles(site.folder('store')).filter((path) => path.endsWith('.blk'));
    assert.ok(blocks.length > 0);
    assert.deepEqual(
      blocks.filter((path) => containsPlaintext(readFileSync(path))),
      [],
    );
  });

  it('is backed up without its password in the process list @quick', async function () {
    if (process.platform !== 'linux') this.skip();
    let listed = '';
    const hold = () => void (listed ||= readFileSync(`/proc/${child.pid}/cmdline`, 'utf8'));
    const relay = await startRelay({ target: new URL(site.url()).host, hold });
    site.select(relay.url);
    const { child, ended } = site.start('backup', '--user', 'job', '--password=hunter2', ...encrypt);
    await ended.finally(() => relay.cut());
    assert.match(listed, /^jetstream-backup backup --user job /);
    assert.doesNotMatch(listed, /hunter2/);
  });
});

describe('the drill of an encrypted backup of nats-server 2.9 on a newer server', () => {
  const site = useLossSite();

  it('passes with an emptied stream, whose last sequence an encrypted store would lose', async () => {
    await site.startServer({ version: natsServerVersions[0] ?? '' });
    await createNumberedStream(site.url(), 'JOBS', 3);
    await withClient(site.url(), (_, jsm) => jsm.streams.purge('JOBS'));
    await site.run(0, 'backup', '--recipient', testKey.recipient);
    writeFileSync(site.folder('key'), testKey.identity, { mode: 0o600 });
    await site.run(0, 'drill', '--identity', 'key', '--server-binary', natsServerPath(newestVersion));
  });
});
