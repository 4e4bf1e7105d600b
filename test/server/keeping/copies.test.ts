import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { useKeepingSite } from '../../support/cli/useKeepingSite';
import { flipBit } from '../../support/disk/flipBit';
import { readDecompressedTar } from '../../support/disk/readDecompressedTar';
import { otherTestKey, testKey } from '../../support/encryption/testKeys';
import { natsServerVersions, newestVersion } from '../../support/servers/tools';
import { readStream } from '../../support/streams/sampleStreams';

describe('a copy of one stream', () => {
  const site = useKeepingSite();
  const hold = ['copy', 'latest', 'held', '--stream', 'INVOICES'];

  beforeEach(async () => {
    for (const name of ['INVOICES', 'LOGS']) await site.create(name);
    for (const name of ['invoices', 'logs']) await site.publish(`${name}.a`, 50);
    await site.backUp(0, '--incremental');
    await site.publish('invoices.a');
    await site.backUp(0, '--incremental');
  });

  it('has only that stream and its chain, and adds only what is new', async () => {
    await site.run(0, ...hold);
    assert.match(await site.print(0, ...hold), /already has the 2 backup sets/);
    await site.publish('invoices.a');
    await site.backUp(0, '--incremental');
    await site.run(0, ...hold);
    assert.deepEqual(site.listContents('held'), ['INVOICES', 'INVOICES', 'INVOICES']);
    const original = await readStream(site.url(), 'INVOICES');
    await site.wipe();
    await site.run(0, 'restore', '--directory', 'held', '--yes');
    assert.deepEqual([await site.listStreams(), await readStream(site.url(), 'INVOICES')], [['INVOICES'], original]);
    assert.match(
      await site.print(1, 'copy', 'latest', 'held', '--stream', 'INVOICE'),
      /no good backup of stream INVOICE\./,
    );
  });

  it('includes the safety backup of its deletion', async () => {
    await site.publish('invoices.b', 3);
    await site.run(0, 'export', 'nats');
    for (const file of readdirSync(site.folder('nats'), { recursive: true, encoding: 'utf8' }))
      if (file.includes('INVOICES')) rmSync(site.folder('nats', file), { recursive: true, force: true });
    await site.apply(0, '--delete', 'INVOICES', '--confirm', 'INVOICES');
    await site.backUp(0, '--incremental');
    await site.run(0, ...hold);
    await site.run(0, 'restore', site.listSets('held').at(-1)!, '--yes');
    assert.deepEqual(await site.count('INVOICES'), { 'invoices.a': 51, 'invoices.b': 3 });
  });

  it('does not make a whole copy of the same sets incomplete', async () => {
    await site.run(0, ...hold);
    await site.run(0, 'copy', 'latest', 'held');
    await site.wipe();
    await site.run(0, 'restore', '--directory', 'held', '--yes');
    assert.deepEqual(
      [await site.count('INVOICES'), await site.count('LOGS')],
      [{ 'invoices.a': 51 }, { 'logs.a': 50 }],
    );
  });
});

for (const version of natsServerVersions.slice(1))
  describe(`a copy of all sets, from nats-server ${version}`, () => {
    const site = useKeepingSite(version);
    const quick = version === newestVersion ? ' @quick' : '';
    const rekey = ['copy', '--all', 'new', '--identity', 'old.key', '--recipient', otherTestKey.recipient];
    const names = (location?: string) => site.listSets(location).map((set) => basename(set));
    const readAll = (location: string, ...args: string[]) =>
      Promise.all(site.listSets(location).map(async (set) => (await site.run(0, 'messages', set, 'PAY', ...args)).out));

    async function backUpChain(...flags: string[]): Promise<void> {
      for (const name of ['PAY', 'LOGS']) await site.create(name);
      for (const count of [30, 2, 2]) {
        for (const subject of ['pay.c7', 'pay.c8', 'logs.a']) await site.publish(subject, count);
        await site.backUp(0, '--incremental', ...flags);
      }
    }

    it('has the same sets, and needs no key', async () => {
      await backUpChain('--recipient', testKey.recipient);
      assert.match(await site.print(0, 'copy', '--all', 'new'), /Copied and verified 3 backup sets/);
      assert.deepEqual(names('new'), names());
      await site.run(0, 'status', '--directory', 'new');
    });

    it('opens only with a new key, and its chain can be continued', async () => {
      await backUpChain('--recipient', testKey.recipient);
      assert.match(await site.print(1, ...rekey), /private key of a new recipient/);
      await site.run(0, ...rekey, '--identity', 'new.key');
      assert.deepEqual(
        await readAll('new', '--identity', 'new.key'),
        await readAll('backups', '--identity', 'old.key'),
      );
      for (const set of site.listSets('new')) await site.run(1, 'messages', set, 'PAY', '--identity', 'old.key');
      await site.publish('pay.c8');
      const next = await site.backUp(0, '--directory', 'new', '--incremental', '--recipient', otherTestKey.recipient);
      assert.ok(readdirSync(join(next, 'data', 'PAY')).some((name) => name.startsWith('increment')));
      await site.run(0, 'status', '--directory', 'new');
    });

    it('has no byte of an erased message, and continues after an interruption', async () => {
      await backUpChain();
      await site.purge('PAY', 'pay.c7');
      await site.runUnchecked('backup');
      await site.publish('pay.c8');
      await site.backUp(0, '--incremental');
      await site.run(0, 'forget', '--stream', 'PAY', '--subject', 'pay.c7', '--yes', '--confirm', 'PAY');
      await site.run(0, 'copy', '--all', 'new');
      for (const set of site.listSets('new').slice(2)) rmSync(set, { recursive: true });
      assert.match(await site.print(0, 'copy', '--all', 'new'), /3 backup sets \(2 already there\)/);

      assert.deepEqual(await readAll('new'), await readAll('backups'));
      const hasBytes = (location: string) => {
        const files = readdirSync(site.folder(location), { recursive: true, encoding: 'utf8' }).map((file) =>
          site.folder(location, file),
        );
        const archives = files.filter((file) => file.endsWith('.s2')).map(readDecompressedTar);
        return [...archives, ...files.filter((file) => file.endsWith('.json')).map((file) => readFileSync(file))].some(
          (bytes) => bytes.includes('pay.c7'),
        );
      };
      assert.deepEqual([hasBytes('backups'), hasBytes('new')], [true, false]);
      assert.doesNotMatch(await site.print(0, 'status', '--directory', 'new'), /repair|lost/);
      await site.run(0, 'repair', '--directory', 'new', '--yes');
      await site.backUp(0, '--directory', 'new', '--incremental');
      const original = await readStream(site.url(), 'PAY');
      await site.wipe();
      await site.run(0, 'restore', '--directory', 'new', '--yes');
      assert.deepEqual((await readStream(site.url(), 'PAY')).messages, original.messages);
    });

    it(`refuses its own location, a target with other sets, and a damaged source${quick}`, async () => {
      await backUpChain('--recipient', testKey.recipient);
      const both = [...rekey, '--identity', 'new.key'];
      assert.match(await site.print(2, 'copy', '--all', 'backups'), /another address/);
      await site.run(0, 'copy', 'latest', 'new');
      assert.match(await site.print(2, ...both), /Choose an empty location/);
      flipBit(site.listSets()[0]!, 'LOGS');
      await site.run(4, ...both.with(2, 'third'));
      await site.run(4, 'copy', '--all', 'fourth');
    });
  });
