import assert from 'node:assert/strict';
import { Disposables } from '../../../src/extension/services/disposables';
import { EntriesRow } from '../../../src/extension/views/buckets/entriesRow';
import type { Row } from '../../../src/extension/views/row';
import type { RowTree } from '../../../src/extension/views/rowTree';
import { createBucketTrees } from '../../support/buckets/bucketTrees';
import { useBucketServer } from '../../support/buckets/useBucketServer';
import { useTempDir } from '../../support/disk/tempDir';
import { watchRequests } from '../../support/servers/watchRequests';
import { withClient } from '../../support/streams/sampleStreams';
import { tooltipOf, anySetRow, readRowTexts, row } from '../../support/vscode/trees/rowText';

const context = 'bucket-rows';
const bucket = { kind: 'kv', name: 'config' } as const;
const keysPath = [/^bucket-rows/, /^KV_config/, /^Keys/];

async function findRow(tree: RowTree, ...path: RegExp[]): Promise<Row> {
  let found: Row | undefined;
  for (const pattern of path) found = row(await tree.getChildren(found), pattern);
  return found ?? assert.fail('the path is empty');
}

/** Returns the text of the rows at a path, without times. */
async function readRows(tree: RowTree, ...path: RegExp[]): Promise<string[]> {
  return (await readRowTexts(tree, ...path)).map((text) => text.replace(' · just now', ''));
}

describe('the rows of buckets', () => {
  let disposables: Disposables;
  afterEach(() => disposables.dispose());
  const { url, cli, backUp } = useBucketServer(context);
  const temp = useTempDir();
  const createTrees = () => createBucketTrees((disposables = new Disposables()), temp());

  for (const treeName of ['contextsTree', 'backupsTree'] as const) {
    it(`are paged and filtered in the ${treeName === 'contextsTree' ? 'Contexts' : 'Backups'} view`, async () => {
      await withClient(url(), async (nc) => {
        const kv = await nc.jetstream().views.kv('config');
        await Promise.all(Array.from({ length: 150 }, (_, index) => kv.put(`user.${100 + index}`, 'x')));
      });
      await backUp();
      const tree = createTrees()[treeName];
      const streamsPath = treeName === 'contextsTree' ? [/^bucket-rows/] : [/^bucket-rows/, anySetRow];
      const path = [...streamsPath, ...keysPath.slice(1)];
      const readKeys = () => readRows(tree, ...path);
      assert.deepEqual((await readKeys()).slice(99), ['user.199 | 1 B', 'Show More | 100 of 150']);
      const keysRow = await findRow(tree, ...path);
      assert.ok(keysRow instanceof EntriesRow);
      await keysRow.showMore();
      assert.deepEqual((await readKeys()).slice(149), ['user.249 | 1 B']);
      await keysRow.setFilter('*.123');
      assert.deepEqual(await readKeys(), ['user.123 | 1 B']);
      await keysRow.setFilter('admin');
      assert.deepEqual(await readKeys(), ['No keys match the filter']);
      assert.deepEqual(await readRows(tree, ...streamsPath, /^OBJ_files/, /^Objects/), ['No objects']);
    });
  }

  it('keep consumers reachable, and mark a changed bucket without listing it again', async () => {
    await cli().putKeys({ mode: 'a' });
    await withClient(url(), (_, jsm) => jsm.consumers.add('KV_config', { durable_name: 'AUDIT' }));
    const { contextsTree: tree, connections } = createTrees();
    assert.deepEqual(await readRows(tree, ...keysPath), ['mode | 1 B']);
    await cli().run('kv', 'del', 'config', 'mode', '--force');

    const { subjects, connection } = await watchRequests(url());
    await connections.use(context, (api) => tree.update(context, new Set(['KV_config']), api, true));
    const [keys, consumer] = await readRows(tree, /^bucket-rows/, /^KV_config/);
    assert.deepEqual([keys, consumer?.split(' ')[0]], ['Keys | outdated', 'AUDIT']);
    assert.deepEqual(await readRows(tree, ...keysPath), ['mode | 1 B']);
    await connection.drain();
    // The consumers are listed again only if the throttle is due, which depends on how long their first listing took.
    const bucketRequests = subjects.filter((each) => each.includes('KV_config') && each !== 'CONSUMER.LIST.KV_config');
    assert.deepEqual(bucketRequests, ['STREAM.INFO.KV_config']);

    await ((await findRow(tree, ...keysPath)) as EntriesRow).refresh();
    assert.deepEqual(await readRows(tree, ...keysPath), ['mode | deleted']);
    assert.equal((await findRow(tree, ...keysPath, /^mode/)).item().contextValue, 'entry history restore');
  });

  it('show the history of a deleted key with the backup that still has its value', async () => {
    await cli().putKeys({ mode: 'good' });
    const source = await backUp();
    await cli().run('kv', 'del', 'config', 'mode', '--force');
    await backUp();
    const { bucketView, bucketTree } = createTrees();
    await bucketView.show({ kind: 'history', origin: { bucket, context, name: 'mode' }, isContextChosen: true });
    const revisions = ['Revision 2 | deleted', 'Revision 1 | in backup'];
    assert.deepEqual(await readRows(bucketTree, /^mode/), revisions);
    const readTooltip = async (revision: RegExp) => tooltipOf(await findRow(bucketTree, /^mode/, revision));
    assert.match(await readTooltip(/^Revision 2/), /On the server: current revision\s+Backups: /);
    assert.match(await readTooltip(/^Revision 1/), /Content: 4 B\s+Backups: /);
    const { entries } = await findRow(bucketTree, /^mode/, /^Revision 1/);
    assert.deepEqual(entries, [{ bucket, name: 'mode', revision: 1n, source, context }]);
  });

  it('list the revisions on the server and in backups together', async () => {
    await cli().run('kv', 'edit', 'config', '--history=2');
    await cli().putKeys({ mode: 'stale' });
    await backUp();
    for (const mode of ['good', 'bad']) await cli().putKeys({ mode });
    const { bucketView, bucketTree } = createTrees();
    await bucketView.show({ kind: 'history', origin: { bucket, context, name: 'mode' }, isContextChosen: true });
    assert.deepEqual(await readRows(bucketTree, /^mode/), [
      'Revision 3 | current',
      'Revision 2 | on server',
      'Revision 1 | in backup',
    ]);
    const { entries } = await findRow(bucketTree, /^mode/, /^Revision 2/);
    assert.deepEqual(entries, [{ bucket, name: 'mode', revision: 2n, context }]);

    await cli().run('kv', 'del', 'config', '--force');
    await bucketView.show({ kind: 'history', origin: { bucket, context, name: 'mode' }, isContextChosen: true });
    const [problem = '', ...revisions] = await readRows(bucketTree, /^mode/);
    assert.match(problem, /The revisions on the server are not listed/);
    assert.deepEqual(revisions, ['Revision 1 | in backup']);
  });

  it('offer to restore a group of differences only if all of them are listed', async () => {
    await cli().putKeys({ a: '1', b: '1', c: '1' });
    const origin = { bucket, context, source: await backUp() };
    await cli().putKeys({ a: '2', b: '2' });
    const { bucketView, bucketTree } = createTrees();
    const readGroup = async () => (await findRow(bucketTree, /^KV_config/, /^Changed/)).entries;
    await bucketView.show({ kind: 'comparison', origin, filter: '', limit: 1 });
    const texts = ['Changed since backup | 2', 'Show More | 1 of 2', '1 key unchanged'];
    assert.deepEqual(await readRows(bucketTree, /^KV_config/), texts);
    assert.deepEqual(await readGroup(), []);
    await (await findRow(bucketTree, /^KV_config/, /^Show More/)).entryList?.showMore?.();
    assert.deepEqual(
      (await readGroup())?.map(({ name, expectedRevision }) => [name, expectedRevision]),
      [
        ['a', 4n],
        ['b', 5n],
      ],
    );
  });
});
