import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { BackupListing } from '../../../src/engine';
import { isReducedSet } from '../../../src/engine/backupSet/layout/layout';
import { useKeepingSite } from '../../support/cli/useKeepingSite';
import { otherTestKey, testKey } from '../../support/encryption/testKeys';
import { readPage } from '../../support/manual';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore, useS3Server } from '../../support/storage/s3Server';
import { readStream, type MessageContents } from '../../support/streams/sampleStreams';

/** Returns the lines of the task page that start with a command of the tool and contain a text. */
function findExample(text: string): string {
  const lines = readPage('docs/keeping.md')
    .replaceAll(/\\\n */g, '')
    .split('\n');
  return (
    lines.find((line) => line.startsWith('jetstream-backup ') && line.includes(text)) ??
    assert.fail(`No example has ${text}`)
  );
}

describe('a year of an encrypted, incremental job to a bucket, managed as the manual describes', () => {
  const site = useKeepingSite();
  const s3 = useS3Server();
  const otherProvider = useObjectStore(startMinio);

  it('ends without an erased message or data for the old key, and with every restore point of its rule', async function () {
    this.timeout(1_200_000);
    const { env, folder } = site;
    const location = await s3.newLocation();
    const target = `s3://${await otherProvider.store.createBucket()}/nats`;
    const { accessKeyId, secretAccessKey } = otherProvider.credentials;
    mkdirSync(folder('.aws'));
    writeFileSync(
      folder('.aws', 'new'),
      `[new]\naws_access_key_id=${accessKeyId}\naws_secret_access_key=${secretAccessKey}\n`,
    );
    writeFileSync(folder('new.txt'), otherTestKey.recipient);
    Object.assign(env, s3.env, {
      AWS_SHARED_CREDENTIALS_FILE: folder('.aws', 'new'),
      JETSTREAM_BACKUP_DIRECTORY: location,
    });
    const follow = (text: string, flags = '') =>
      site.runInShell(
        `${findExample(text)} ${flags}`
          .replaceAll(/\/mnt\/backups|s3:\/\/acme-backups\/nats/g, location)
          .replaceAll('s3://acme-new/nats', target)
          .replace('https://s3.example.com', otherProvider.endpoint)
          .replaceAll('/mnt/', ''),
      );
    /** The messages of ORDERS that each backup must restore. */
    const expected = new Map<string, MessageContents[]>();
    async function passNights(...daysAgo: number[]): Promise<void> {
      for (const day of daysAgo) {
        site.travelTo(day);
        for (const subject of ['orders.c8.new', 'logs.a']) await site.publish(subject, 2);
        const set = await site.backUp(0, '--incremental', '--recipient', testKey.recipient);
        const { messages } = await readStream(site.url(), 'ORDERS');
        expected.set(
          basename(set),
          messages.filter(({ subject }) => !subject.includes('c7')),
        );
        await site.run(0, 'prune', '--keep-weekly', '4', '--keep-monthly', '3', '--yes');
      }
    }

    for (const name of ['INVOICES', 'LOGS', 'ORDERS']) await site.create(name);
    for (const subject of ['orders.c7.new', 'orders.c8.new', 'invoices.a', 'logs.a']) await site.publish(subject, 40);
    await passNights(365, 358, 351);
    const invoices = await readStream(site.url(), 'INVOICES');
    await site.delete('INVOICES');
    await passNights(...Array.from({ length: 34 }, (_, index) => 344 - 10 * index));
    await follow('--stream INVOICES');
    await site.publish('orders.c7.paid', 3);
    await passNights(10);
    await site.purge('ORDERS', 'orders.c7.>');
    await passNights(7);
    await follow('forget', '--identity old.key');
    await passNights(3, 0);
    assert.doesNotMatch(await site.print(0, 'status'), /repair/);
    const kept = await site.list('--stream', '*');
    await follow('--target-s3-profile', '--identity old.key --identity new.key --recipients-file new.txt');

    Object.assign(env, otherProvider.env, { JETSTREAM_BACKUP_DIRECTORY: target });
    const describe = ({ restorePoints = [] }: BackupListing) =>
      restorePoints.map(({ stream, directory, condition }) => `${stream} ${basename(directory)} ${condition}`);
    const moved = await site.list('--stream', '*');
    assert.deepEqual([describe(moved), moved.erasures], [describe(kept), undefined]);
    assert.ok(moved.sets.length < expected.size && moved.sets.some(({ directory }) => isReducedSet(directory)));
    for (const { stream, directory } of moved.restorePoints ?? []) {
      await site.run(1, 'messages', directory, stream, '--identity', 'old.key');
      if (stream === 'LOGS') continue;
      await site.wipe();
      await site.run(0, 'restore', directory, '--stream', stream, '--identity', 'new.key', '--yes');
      const { messages } = await readStream(site.url(), stream);
      assert.deepEqual(messages, stream === 'ORDERS' ? expected.get(basename(directory)) : invoices.messages);
    }
    await site.wipe();
    // The copy includes any record of the stream's deletion, and a deleted stream is restored only by name.
    await site.run(0, 'restore', '--directory', 'archive', '--stream', 'INVOICES', '--identity', 'old.key', '--yes');
    assert.deepEqual(await readStream(site.url(), 'INVOICES'), invoices);
  });
});
