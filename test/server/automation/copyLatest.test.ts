import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, readdirSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { CopyBackupResult } from '../../../src/engine';
import { testKey } from '../../support/encryption/testKeys';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { withClient } from '../../support/streams/sampleStreams';

const copy = ['copy', 'latest', 'offsite'];

describe('copy latest', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  beforeEach(async () => {
    await site.create('ORDERS', 3);
    await site.create('EVENTS', 2);
  });

  const namesOf = (sets: string[]) => sets.map((set) => basename(set));
  const assertCopied = (...sets: string[]) => assert.deepEqual(namesOf(site.listSets('offsite')), namesOf(sets));
  const copyOf = (set: string) => join(site.folder, 'offsite', 'prod', basename(set));

  const archiveOf = (set: string, stream: string) => {
    const data = join(set, 'data', stream);
    return join(data, readdirSync(data).find((name) => name.endsWith('.s2')) ?? '');
  };

  it('copies the sets of both jobs of an account, so that a repair returns every stream @quick', async () => {
    const orders = await site.backUp('--stream', 'ORDERS');
    const events = await site.backUp('--stream', 'EVENTS');
    const { directory, extraSets = [] } = await site.runForResult<CopyBackupResult>(0, ...copy);
    assert.equal(directory, copyOf(events));
    assert.deepEqual(
      extraSets.map((each) => [each.source, each.streams, each.copy?.directory]),
      [[orders, ['ORDERS'], copyOf(orders)]],
    );
    await site.wipe();
    await site.run(0, 'repair', '--directory', 'offsite', '--yes');
    assert.deepEqual(await site.countMessages(), { EVENTS: 2, ORDERS: 3 });
  });

  it('copies only the newest set if it has every stream that is not deleted', async () => {
    await site.backUp();
    await site.delete('EVENTS');
    const newest = await site.backUp();
    assert.equal((await site.runForResult<CopyBackupResult>(0, ...copy)).extraSets, undefined);
    assertCopied(newest);
  });

  it('copies the set that a backup without data has displaced, and finds it in the next run', async () => {
    await site.backUp();
    const night = await site.backUp();
    const manual = await site.backUp('--no-data');
    const purpose = `${copyOf(night)}, which a restore of EVENTS and ORDERS needs.`;
    assert.ok((await site.run(0, ...copy)).includes(`Also copied ${purpose}`));
    assertCopied(night, manual);
    assert.ok((await site.run(0, ...copy)).includes(`The target already has ${purpose}`));
  });

  it('copies the last set before an open loss, even if a restore would refuse to choose', async () => {
    const before = await site.backUp();
    await site.delete('ORDERS');
    await site.create('ORDERS', 1);
    await site.backUp();
    const newest = await site.backUp();
    await site.run(2, 'restore', '--dry-run');
    await site.run(0, ...copy);
    assertCopied(before, newest);
    await site.run(7, 'status', '--directory', 'offsite');
  });

  it('copies the last set before an open loss of an excluded stream @quick', async () => {
    const before = await site.backUp();
    await site.delete('ORDERS');
    await site.create('ORDERS', 1);
    await site.backUp();
    const newest = await site.backUp('--exclude', 'ORDERS');
    await site.run(0, ...copy, '--exclude', 'ORDERS');
    assertCopied(before, newest);
  });

  it('copies a base once if the newest set continues it', async () => {
    await site.publish('ORDERS', 100);
    const base = await site.backUp('--incremental');
    await site.publish('ORDERS', 1);
    await site.backUp('--incremental', '--stream', 'ORDERS');
    const { ancestors, extraSets } = await site.runForResult<CopyBackupResult>(0, ...copy);
    assert.deepEqual([ancestors, extraSets], [[copyOf(base)], undefined]);
  });

  it('copies a named set alone', async () => {
    await site.backUp('--stream', 'ORDERS');
    const events = await site.backUp('--stream', 'EVENTS');
    await site.run(0, 'copy', basename(events), 'offsite');
    assertCopied(events);
  });

  it('is incomplete if the key of an extra set is missing for a standalone copy', async () => {
    const encrypted = await site.backUp('--stream', 'ORDERS', '--recipient', testKey.recipient);
    await site.backUp('--stream', 'EVENTS', '--no-encryption');
    assert.ok((await site.run(3, ...copy, '--full', '--quiet')).includes(`Could not copy ${encrypted}`));
    // A standalone copy is a new set, whose name lacks the suffix of a second backup within one second.
    assert.deepEqual(
      site.listSets('offsite').map((set) => readdirSync(join(copyOf(set), 'data'))),
      [['EVENTS']],
    );
  });

  it('names the way to do without a damaged extra set', async () => {
    const old = await site.backUp();
    truncateSync(archiveOf(old, 'EVENTS'), 1);
    await site.backUp('--stream', 'EVENTS');
    assert.match(await site.run(4, ...copy), /To do without that set, back up ORDERS again/);
    await site.backUp('--stream', 'ORDERS');
    await site.run(0, ...copy);
  });

  it('omits the damaged set of a retired stream with the --exclude that its error names', async () => {
    truncateSync(archiveOf(await site.backUp(), 'EVENTS'), 1);
    const newest = await site.backUp('--exclude', 'ORDERS');
    assert.match(await site.run(4, ...copy), /back up ORDERS again, or omit retired streams with --exclude/);
    await site.run(0, 'copy', 'latest', 'other', '--exclude', 'ORD*', '--exclude', 'EVENTS');
    assert.deepEqual(namesOf(site.listSets('other')), namesOf([newest]));
    assert.match(await site.run(2, 'copy', newest, 'other', '--exclude', 'ORDERS'), /--exclude only/);
  });

  it('does not advise --exclude for a damaged set from before an open loss', async () => {
    const before = await site.backUp();
    await site.delete('ORDERS');
    await site.create('ORDERS', 1);
    await site.backUp();
    truncateSync(archiveOf(before, 'EVENTS'), 1);
    const output = await site.run(4, ...copy);
    assert.match(output, /repair or accept any open data loss/);
    assert.doesNotMatch(output, /--exclude/);
  });

  it('fails if another set has the name of an extra set in the target @quick', async () => {
    const orders = await site.backUp('--stream', 'ORDERS');
    cpSync(await site.backUp('--stream', 'EVENTS'), copyOf(orders), { recursive: true, preserveTimestamps: true });
    const output = await site.run(1, ...copy);
    assert.match(output, /already exists, and is another backup with the same name/);
    assert.doesNotMatch(output, /delete that folder/);
  });

  it('reads the copy of an extra set whose large archive has been modified', async () => {
    await withClient(site.server.url, async (nc) => {
      for (let count = 0; count < 2; count += 1) await nc.jetstream().publish('ORDERS', randomBytes(600_000));
    });
    const orders = await site.backUp('--stream', 'ORDERS');
    await site.backUp('--stream', 'EVENTS');
    await site.run(0, ...copy);
    const archive = archiveOf(copyOf(orders), 'ORDERS');
    const later = new Date(Date.now() + 3_600_000);
    utimesSync(archive, later, later);
    await site.run(0, ...copy);
    writeFileSync(archive, Buffer.alloc(statSync(archive).size));
    utimesSync(archive, later, later);
    assert.match(await site.run(1, ...copy), /is not an intact copy of the set/);
  });

  it('fails after it has copied the other sets if the existing copy of an extra set is damaged', async () => {
    const events = await site.backUp('--stream', 'EVENTS');
    const orders = await site.backUp('--stream', 'ORDERS');
    await site.run(0, 'copy', orders, 'offsite');
    const archive = archiveOf(copyOf(orders), 'ORDERS');
    truncateSync(archive, statSync(archive).size - 1);
    const newest = await site.backUp('--no-data');
    assert.match(await site.run(1, ...copy), /is not an intact copy of the set/);
    assertCopied(events, orders, newest);
  });
});
