import assert from 'node:assert/strict';
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { useKeepingSite } from '../../support/cli/useKeepingSite';
import { testKey } from '../../support/encryption/testKeys';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { natsServerPath, natsServerVersions, newestVersion } from '../../support/servers/tools';
import { consume, createConsumer, readConsumer } from '../../support/streams/consumerClients';
import { readStream } from '../../support/streams/sampleStreams';

const forget = ['forget', '--stream', 'PAY', '--subject', 'pay.c7.>', '--yes'];
const confirmed = [...forget, '--confirm', 'PAY'];

for (const version of natsServerVersions)
  describe(`the earlier backups of a customer whom forget has erased, on nats-server ${version}`, () => {
    const site = useKeepingSite(version);
    const quick = version === newestVersion ? ' @quick' : '';
    let base: string;
    let increment: string;

    beforeEach(async () => {
      await site.create('PAY');
      for (const subject of ['pay.c7.a', 'pay.c8.a', 'pay.c7.b']) await site.publish(subject, 20);
      await createConsumer(site.url(), 'PAY', 'billing');
      await consume(site.url(), 'PAY', 'billing', 25);
      base = await site.backUp(0, '--incremental');
      for (const subject of ['pay.c8.a', 'pay.c7.a']) await site.publish(subject, 2);
      increment = await site.backUp(0, '--incremental');
      await site.purge('PAY', 'pay.c7.>');
      await site.runUnchecked('backup', '--incremental');
      await site.run(0, ...confirmed);
    });

    it(`restore without those messages, with their sequences and consumers${quick}`, async () => {
      const { messages } = await readStream(site.url(), 'PAY');
      for (const [set, count] of [
        [base, 20],
        [increment, 22],
      ] as const) {
        await site.delete('PAY');
        await site.run(0, 'restore', set, '--yes');
        assert.deepEqual((await readStream(site.url(), 'PAY')).messages, messages.slice(0, count));
        assert.equal((await readConsumer(site.url(), 'PAY', 'billing')).ack_floor.stream_seq, 25);
      }
    });

    it('return nothing to a repair or a merge, and report no loss', async () => {
      assert.doesNotMatch(await site.print(0, 'status'), /repair|lost/);
      await site.run(0, 'repair', '--yes', '--confirm', '*');
      await site.run(0, 'restore', increment, '--stream', 'PAY', '--existing', 'merge', '--yes', '--confirm', 'PAY');
      assert.deepEqual(await site.count('PAY'), { 'pay.c8.a': 22 });
      await site.run(0, 'backup', '--incremental');
    });

    it('have no such message for messages, a standalone copy or a drill, and stay intact', async () => {
      for (const set of [base, increment]) {
        assert.doesNotMatch((await site.run(0, 'messages', set, 'PAY')).out, /pay\.c7/);
        await site.run(0, 'verify', set);
      }
      await site.run(0, 'drill', increment, '--server-binary', natsServerPath(version));
      await site.run(0, 'copy', base, 'plain', '--full');
      await site.delete('PAY');
      const archive = join(site.listSets('plain')[0]!, 'data', 'PAY');
      await runNatsCliOrThrow(['--server', site.url(), 'backup', 'restore', 'stream', archive], {
        configHome: site.folder('.config'),
      });
      assert.deepEqual(await site.count('PAY'), { 'pay.c8.a': 20 });
    });

    it('keep the erasure in a copy, and behind a symbolic link', async () => {
      symlinkSync(increment, site.folder('link'));
      assert.doesNotMatch((await site.run(0, 'messages', 'link', 'PAY')).out, /pay\.c7/);
      assert.match(await site.print(0, ...confirmed), /already forgotten/);
      await site.run(0, 'copy', 'link', 'offsite');
      await site.run(0, 'copy', increment, 'held', '--stream', 'PAY');
      for (const location of ['offsite', 'held'])
        assert.doesNotMatch((await site.run(0, 'messages', 'latest', 'PAY', '--directory', location)).out, /pay\.c7/);
    });

    it('have the messages again after --undo', async () => {
      const { id = '' } = (await site.list()).erasures?.[0] ?? {};
      assert.match(await site.print(0, 'list'), new RegExp(`^${id} +\\S+ +PAY +pay\\.c7\\.>$`, 'm'));
      assert.match(await site.print(2, 'forget', '--undo', id), /hides pay\.c7\.> in PAY[^]*--yes/);
      await site.run(0, 'forget', '--undo', id, '--yes');
      assert.match((await site.run(0, 'messages', base, 'PAY')).out, /pay\.c7/);
      assert.match(await site.print(2, 'forget', '--undo', id), /has no erasure/);
    });

    it(`are not read while the record is damaged, and are not called damaged${quick}`, async () => {
      const folder = site.folder('backups', 'prod', '.catalog', 'erasures');
      const [name = ''] = readdirSync(folder);
      writeFileSync(join(folder, name), '{"time":');
      const { out, log } = await site.run(1, 'messages', base, 'PAY');
      assert.equal(out, '');
      assert.ok(log.includes(`forget --undo ${basename(name, '.json')}`), log);
      await site.run(0, 'verify', base);
      await site.run(0, 'forget', '--undo', basename(name, '.json'), '--yes');
      await site.run(0, 'messages', base, 'PAY');
    });
  });

describe('forget', () => {
  const site = useKeepingSite();
  let before: string;

  beforeEach(async () => {
    await site.create('PAY');
    for (const subject of ['pay.c7.a', 'pay.c8.a']) await site.publish(subject, 20);
  });

  async function eraseOnServer(...flags: string[]): Promise<void> {
    before = await site.backUp(0, ...flags);
    await site.purge('PAY', 'pay.c7.>');
    await site.runUnchecked('backup', ...flags);
  }

  it('refuses a subject that the latest backup has, or that no backup has @quick', async () => {
    await eraseOnServer();
    const refuse = (subject: string) => site.print(2, 'forget', '--stream', 'PAY', '--subject', subject, '--yes');
    assert.match(await refuse('pay.>'), /latest backup of PAY has 20 such messages/);
    assert.match(await refuse('pay.C7.>'), /no earlier backup has a message of "pay\.C7\.>"/);
    assert.match(await site.print(2, ...confirmed, '--subject', 'pay.c77.>'), /a message of "pay\.c77\.>"/);
    assert.match(await refuse('pay.>.a'), /not a valid subject/);
    await site.run(0, ...forget, '--dry-run');
    assert.equal((await site.list()).erasures, undefined);
  });

  it('needs a confirmation to change the last copy of a deleted stream @quick', async () => {
    await site.create('OTHER');
    const set = await site.backUp();
    await site.delete('PAY');
    await site.runUnchecked('backup');
    assert.match(await site.print(2, ...forget), /forget 20 of 40 messages[^]*last copy[^]*--confirm PAY/);
    await site.run(0, ...confirmed);
    await site.run(0, 'restore', set, '--stream', 'PAY', '--yes');
    assert.deepEqual(await site.count('PAY'), { 'pay.c8.a': 20 });
  });

  it('leaves the later messages of a subject in later backups, and with --until in earlier ones', async () => {
    const until = new Date().toISOString();
    await site.publish('pay.c7.a', 3);
    before = await site.backUp();
    await site.withServer((_, jsm) => jsm.streams.purge('PAY', { filter: 'pay.c7.>', keep: 3 }));
    await site.runUnchecked('backup');
    await site.run(0, ...confirmed, '--until', until);
    await site.delete('PAY');
    await site.run(0, 'restore', before, '--yes');
    assert.deepEqual(await site.count('PAY'), { 'pay.c7.a': 3, 'pay.c8.a': 20 });
  });

  it('keeps a loss open that is larger than the erasure, until a repair returns the rest', async () => {
    await site.publish('pay.c9.a', 60);
    await site.backUp();
    for (const filter of ['pay.c7.>', 'pay.c8.>']) await site.purge('PAY', filter);
    await site.runUnchecked('backup');
    await site.run(0, ...confirmed);
    assert.match((await site.runUnchecked('status')).out, /repair/);
    await site.run(0, 'repair', '--stream', 'PAY', '--yes', '--confirm', 'PAY');
    assert.deepEqual(await site.count('PAY'), { 'pay.c8.a': 20, 'pay.c9.a': 60 });
    await site.backUp();
    assert.doesNotMatch(await site.print(0, 'status'), /repair|lost/);
  });

  for (const [operation, ...args] of [
    ['a repair', 'repair'],
    ['a replace', 'restore', '--existing', 'replace'],
  ])
    for (const erased of ['pay.c7.>', 'pay.c8.>'])
      it(`closes a reset without the messages of ${erased} through ${operation}`, async () => {
        await site.backUp();
        await site.purge('PAY');
        await site.backUp();
        await site.run(0, ...confirmed.with(4, erased));
        await site.run(7, 'status');
        await site.run(0, ...args, '--yes', '--confirm', 'PAY');
        assert.deepEqual(Object.values(await site.count('PAY')), [20]);
        await site.run(0, 'status');
        await site.backUp();
        assert.doesNotMatch(await site.print(0, 'status'), /repair|lost/);
      });

  it('accepts no loss of other messages, even if their number is similar or small @quick', async () => {
    for (const [subject, count] of [
      ['pay.lost', 30],
      ['pay.c7.a', 20],
      ['pay.few', 2],
      ['pay.c8.a', 100],
    ] as const)
      await site.publish(subject, count);
    await site.backUp();
    await site.purge('PAY', 'pay.lost');
    await site.backUp();
    for (const filter of ['pay.c7.>', 'pay.few']) await site.purge('PAY', filter);
    await site.backUp();
    assert.doesNotMatch(await site.print(0, ...confirmed), /no longer reported/);
    await site.run(0, 'prune', '--keep-last', '1', '--yes');
    assert.equal(site.listSets().length, 3);
  });

  it('refuses while a later safety backup has the messages @quick', async () => {
    await eraseOnServer();
    for (const set of site.listSets())
      await site.run(0, 'restore', set, '--existing', 'replace', '--confirm', 'PAY', '--yes');
    assert.match(await site.print(2, ...confirmed), /has 20 such messages, and is newer than the latest backup of PAY/);
    await site.backUp();
    await site.run(0, ...confirmed);
    for (const set of site.listSets()) assert.doesNotMatch((await site.run(0, 'messages', set, 'PAY')).out, /pay\.c7/);
  });

  it('erases a customer from the archive of a deleted stream', async () => {
    await site.backUp();
    await site.run(0, 'copy', 'latest', 'archive', '--stream', 'PAY');
    await site.run(2, ...forget, '--directory', 'archive');
    await site.run(0, ...confirmed, '--directory', 'archive');
    assert.doesNotMatch((await site.run(0, 'messages', 'latest', 'PAY', '--directory', 'archive')).out, /pay\.c7/);
  });

  it('stores no readable subject for encrypted backups, and needs their key', async () => {
    await eraseOnServer('--recipient', testKey.recipient);
    assert.match(await site.print(1, ...confirmed), /--identity/);
    await site.run(0, ...confirmed, '--identity', 'old.key');
    const folder = site.folder('backups', 'prod', '.catalog', 'erasures');
    assert.doesNotMatch(readFileSync(join(folder, readdirSync(folder)[0]!), 'utf8'), /pay\.c7/);
    const undo = ['forget', '--undo', basename(readdirSync(folder)[0]!, '.json'), '--dry-run'];
    assert.match(await site.print(0, ...undo), /only a private key shows/);
    assert.match(await site.print(0, ...undo, '--identity', 'old.key'), /hides pay\.c7/);
    const { out } = await site.run(0, 'messages', before, 'PAY', '--identity', 'old.key');
    assert.deepEqual([/pay\.c7/.test(out), /pay\.c8/.test(out)], [false, true]);
  });
});
