import assert from 'node:assert/strict';
import { existsSync, lstatSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { findBackups, type FindBackupsOptions } from '../../../../src/engine/backupSet/read/findBackups';
import { listContextSets } from '../../../../src/engine/backupSet/read/listContextSets';
import { removeSet } from '../../../../src/engine/backupSet/write/removeSet';
import { createSet } from '../../../../src/engine/backupSet/write/writeSet';
import { CatalogReader } from '../../../../src/engine/catalog/catalogReader';
import { deleteSet } from '../../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { planPruning } from '../../../../src/engine/jobs/sets/prune/planPruning';
import { backdateSet } from '../../../support/disk/backupSetFixtures';
import { useTempDir } from '../../../support/disk/tempDir';
import { skipUnderWine } from '../../../support/skipUnderWine';
import { buildManifestContent, writeStreamData } from '../sampleSet';

describe('symbolic links in a backup location', () => {
  const temp = useTempDir();
  const setName = '2020-01-01T00-00-00Z';

  before(function () {
    skipUnderWine(this, 'symbolic links and junctions');
  });

  function createLink(target: string, ...path: string[]): string {
    const from = temp('location', ...path);
    mkdirSync(dirname(from), { recursive: true });
    symlinkSync(target, from, 'junction');
    return from;
  }

  async function writeSet(location: string): Promise<string> {
    const startedAt = new Date('2020-01-01T00:00:00Z');
    const set = await createSet({ backupFolder: temp(location), context: 'local', startedAt, streams: ['A'] });
    await writeStreamData(set, 'A');
    return await set.finish(buildManifestContent(['A']));
  }

  async function writeLinkedContext(): Promise<string> {
    mkdirSync(temp('disk'));
    createLink(temp('disk'), 'local');
    return await writeSet('location');
  }

  async function listBackups(options?: FindBackupsOptions): Promise<string[]> {
    const found: string[] = [];
    for await (const each of findBackups(temp('location'), options)) {
      const mark = each.kind === 'set' && each.isLink === true ? ' (link)' : '';
      found.push(`${each.kind} ${relative(temp('location'), each.path).replaceAll('\\', '/')}${mark}`);
    }
    return found;
  }

  it('lists the sets of a linked context folder under the path of the link', async () => {
    const set = await writeLinkedContext();
    assert.deepEqual(await listBackups(), [`set local/${setName}`]);
    assert.deepEqual(await listContextSets(temp('location'), 'local'), [set]);
  });

  it('passes the path of a linked context folder to visitLink', async () => {
    await writeLinkedContext();
    const links: string[] = [];
    await listBackups({ visitLink: (path) => links.push(path) });
    assert.deepEqual(links, [temp('location', 'local')]);
  });

  it('lists a linked set and marks it as a link', async () => {
    const linked = createLink(await writeSet('archive'), 'local', setName);
    assert.deepEqual(await listBackups(), [`set local/${setName} (link)`]);
    assert.deepEqual(await listContextSets(temp('location'), 'local'), [linked]);
  });

  it('lists a set once, under its real path, if links also lead to it', async () => {
    const set = await writeSet('location');
    createLink(dirname(set), 'alias');
    createLink(set, 'local', 'latest');
    createLink(set, 'local', '2020-01-02T00-00-00Z');
    assert.deepEqual(await listBackups(), [`set local/${setName}`]);
    assert.deepEqual(await listContextSets(temp('location'), 'local'), [set]);
  });

  it('lists a set once if two links lead to its context folder', async () => {
    await writeLinkedContext();
    createLink(temp('disk'), 'second');
    createLink(temp('disk', setName), 'latest');
    assert.deepEqual(await listBackups(), [`set local/${setName}`]);
  });

  it('ignores dangling links, link loops and links to a parent folder', async () => {
    const set = await writeSet('location');
    writeFileSync(temp('stream_A.json'), '{}');
    createLink(temp('missing'), 'dangling');
    createLink(temp('location', 'local', 'self'), 'local', 'self');
    createLink(temp('location'), 'local', 'up');
    createLink(temp(), 'outside');
    assert.deepEqual(await listBackups(), [`set local/${setName}`]);
    assert.deepEqual(await listContextSets(temp('location'), 'local'), [set]);
    assert.deepEqual(await listContextSets(temp('location'), 'dangling'), []);
  });

  it('does not search another location through a link', async () => {
    await writeSet('copies');
    createLink(temp('copies'), 'copies');
    assert.deepEqual(await listBackups(), []);
  });

  async function planPrune(): Promise<string[]> {
    const planned = await planPruning({ folders: [temp('location')], rule: { keepLast: 1 } });
    return planned.map(({ action, directory }) => `${action} ${basename(directory).slice(0, 10)}`);
  }

  it('includes the sets of a linked context folder in the catalog and in a prune plan', async () => {
    backdateSet(await writeLinkedContext(), '2020-02-01');
    const latest = backdateSet(await writeSet('location'), '2020-02-02');
    const catalog = await new CatalogReader().read([temp('location')], 'local');
    assert.equal((await catalog.selectRecoveryBackups()).get('A')?.directory, latest);
    assert.deepEqual(await planPrune(), ['keep 2020-02-02', 'remove 2020-02-01']);
  });

  it('keeps the newest local set when pruning, even if a newer linked set exists', async () => {
    backdateSet(await writeSet('location'), '2020-02-01');
    const newer = backdateSet(await writeSet('archive'), '2020-02-02');
    createLink(newer, 'local', basename(newer));
    assert.deepEqual(await planPrune(), ['keep 2020-02-01']);
  });

  for (const remove of [deleteSet, removeSet]) {
    it(`${remove.name} keeps the link to the context folder`, async () => {
      await remove(await writeLinkedContext());
      assert.deepEqual(readdirSync(temp('disk')), []);
      assert.ok(lstatSync(temp('location', 'local')).isSymbolicLink());
    });

    it(`${remove.name} does not follow a link out of the set`, async () => {
      const set = await writeLinkedContext();
      const other = await writeSet('archive');
      symlinkSync(other, join(set, 'data', basename(other)), 'junction');
      await remove(set);
      assert.deepEqual([existsSync(set), existsSync(join(other, 'data', 'A', 'backup.json'))], [false, true]);
    });
  }

  it('deleteSet rejects a linked set and explains why', async () => {
    const linked = createLink(await writeSet('archive'), 'local', setName);
    await assert.rejects(deleteSet(linked), /is a symbolic link/);
    assert.ok(existsSync(join(linked, 'manifest.json')));
  });
});
