import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, win32 } from 'node:path';
import type { BackupListing } from '../../src/engine';
import type {
  BackupResult,
  CopyBackupResult,
  ExportTgzResult,
  VerifyResult,
} from '../../src/engine/results/runResults';
import { testKey } from '../support/encryption/testKeys';
import { deleteStream, readStream, withClient } from '../support/streams/sampleStreams';
import { useWindowsTool } from './useWindowsTool';
import { runWindowsNode, toWindowsPath, windowsNodeVersions } from './wine';

const streams = ['EVENTS', 'KV_settings', 'ORDERS'];
const locationName = 'Sicherungen für NATS';

for (const version of windowsNodeVersions) {
  describe(`the command-line tool on Node.js ${version} for Windows`, () => {
    const { folder, url, run, runOnServer } = useWindowsTool(version);
    const location = () => ['--directory', toWindowsPath(folder(locationName))];
    const readStreams = () => Promise.all(streams.map((stream) => readStream(url(), stream)));
    const publishOrder = () => withClient(url(), (nc) => nc.jetstream().publish('orders.late', 'late order'));

    async function backUp(...args: string[]) {
      const { result } = await runOnServer<BackupResult>(0, 'backup', ...location(), ...args);
      return { set: result.directory ?? '', orders: result.streams.find(({ name }) => name === 'ORDERS') };
    }

    async function deleteStreams(): Promise<void> {
      for (const stream of streams) await deleteStream(url(), stream);
    }

    it('restores an increment from its verified copy', async () => {
      // An increment saves a consumer with unacknowledged messages at its ack floor, so its position would differ.
      await withClient(url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'NEW'));
      const base = await backUp('--incremental');
      await publishOrder();
      const { set, orders } = await backUp('--incremental');
      assert.equal(orders?.increment?.messages, 1);
      const listing = await run<BackupListing>(0, 'list', ...location(), '--name', 'prod');
      assert.deepEqual(listing.result.sets.map(({ directory }) => directory).sort(), [base.set, set]);

      const copy = await run<CopyBackupResult>(0, 'copy', set, 'off site');
      assert.equal(copy.result.ancestors?.length, 1);
      const verified = await run<VerifyResult>(0, 'verify', copy.result.directory);
      assert.deepEqual(verified.result.archives.map(({ stream }) => stream).sort(), streams);

      const expected = await readStreams();
      await deleteStreams();
      await runOnServer(0, 'restore', '--directory', 'off site', '--yes');
      assert.deepEqual(await readStreams(), expected);
    });

    it('restores an encrypted backup only with its key', async () => {
      const { set } = await backUp('--recipient', testKey.recipient);
      writeFileSync(folder('key.txt'), `${testKey.identity}\r\n`);
      await run(0, 'verify', set, '--identity', 'key.txt');

      const expected = await readStreams();
      await deleteStreams();
      const { details } = await runOnServer(1, 'restore', set, '--yes');
      assert.match(details.join('\n'), /is encrypted, and no private key is available/);
      await runOnServer(0, 'restore', set, '--identity', 'key.txt', '--yes');
      assert.deepEqual(await readStreams(), expected);
    });

    it('replaces a stream with the backup that a prune kept', async () => {
      await backUp();
      await publishOrder();
      const { set } = await backUp();
      await run(0, 'prune', ...location(), '--name', 'prod', '--keep-last', '1', '--yes');
      const entries = readdirSync(folder(locationName, 'prod')).filter((name) => name !== '.catalog');
      assert.deepEqual(entries, [win32.basename(set)]);

      const expected = await readStreams();
      await publishOrder();
      const replace = ['--stream', 'ORDERS', '--existing', 'replace', '--confirm', 'ORDERS', '--yes'];
      await runOnServer(0, 'restore', ...location(), ...replace, '--next-sequence', 'backup');
      assert.deepEqual(await readStreams(), expected);
    });

    it('restores a stream from its .tgz export', async () => {
      const { set } = await backUp('--stream', 'ORDERS');
      const args = [toWindowsPath(join(__dirname, 'exportTgzChild.js')), set, toWindowsPath(folder('exported'))];
      const { code, out, log } = await runWindowsNode(version, args, { cwd: folder() });
      assert.equal(code, 0, out + log);
      const file = toWindowsPath(folder('exported', 'stream_ORDERS.tgz'));
      assert.deepEqual((JSON.parse(out) as ExportTgzResult).files, [file]);

      const expected = await readStream(url(), 'ORDERS');
      await deleteStream(url(), 'ORDERS');
      await runOnServer(0, 'restore', file, '--yes');
      assert.deepEqual(await readStream(url(), 'ORDERS'), expected);
    });

    it('applies an edited configuration export', async () => {
      await runOnServer(0, 'export', 'nats\\config');
      await runOnServer(0, 'drift', 'nats\\config');
      const file = folder('nats', 'config', 'stream_ORDERS.json');
      const config = JSON.parse(readFileSync(file, 'utf8')) as object;
      writeFileSync(file, JSON.stringify({ ...config, description: 'edited' }, null, 2).replaceAll('\n', '\r\n'));
      await runOnServer(5, 'drift', 'nats\\config');

      await runOnServer(0, 'apply', 'nats\\config', '--update-streams', '--yes');
      const info = await withClient(url(), (_, jsm) => jsm.streams.info('ORDERS'));
      assert.equal(info.config.description, 'edited');
      await runOnServer(0, 'drift', 'nats\\config');
    });
  });
}
