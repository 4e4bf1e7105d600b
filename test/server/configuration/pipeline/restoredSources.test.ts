import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JetStreamManager } from 'nats';
import type { BackupResult, RestoreConfigurationResult } from '../../../../src/engine';
import { withAddedStarts } from '../../../../src/engine/config/fields/addedStarts';
import { planStreamChange } from '../../../../src/engine/jobs/configuration/plan/planStreamChange';
import { useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const orders = { name: 'ORDERS', subjects: ['orders'] };
const archive = { name: 'ARCHIVE', sources: [{ name: 'ORDERS' }] };

describe('the start that a restore has added to a source', () => {
  const { url, folder, run, runWithJson, write, read, plan, apply, restart } = useToolWithServer();
  const manage = <T>(body: (jsm: JetStreamManager) => Promise<T>) => withClient(url(), (_, jsm) => body(jsm));
  const readArchive = () => manage((jsm) => jsm.streams.info('ARCHIVE'));
  const readStart = async () => (await readArchive()).config.sources?.[0]?.opt_start_seq;
  const backUp = async () => (await runWithJson<BackupResult>(0, 'backup')).result.directory ?? '';
  let published = 0;
  let set = '';

  /** Publishes further orders, and asserts that the archive has then received each order once. */
  const assertCopiesOnce = async (count: number) => {
    await withClient(url(), async (connection, jsm) => {
      for (let left = count; left > 0; left -= 1) await connection.jetstream().publish('orders', `${(published += 1)}`);
      const last = await eventually(async () => {
        const message = await jsm.streams.getMessage('ARCHIVE', { last_by_subj: 'orders' });
        assert.equal(message.string(), `${published}`);
        return message;
      });
      assert.equal(last.seq, published);
    });
  };

  beforeEach(async () => {
    published = 0;
    write({ 'orders.json': orders, 'archive.json': archive });
    await apply(0);
    await assertCopiesOnce(80);
    set = await backUp();
    for (const name of ['ARCHIVE', 'ORDERS']) await deleteStream(url(), name);
    await run(0, 'restore', set, '--yes');
    assert.equal(await readStart(), 81);
  });

  it('prevents a second copy after a deploy and a restart @quick', async () => {
    write({ 'archive.json': { ...archive, metadata: { owner: 'billing' } } });
    const output = await apply(0);
    await restart();
    await assertCopiesOnce(1);
    assert.doesNotMatch(output, /start/);
    await run(0, 'drift', 'nats');
  });

  it('appears in no comparison and in no saved file', async () => {
    await run(0, 'drift', 'nats');
    await run(0, 'drift', set);
    assert.match(await plan(0), /: 0 changes/);
    await manage((jsm) => jsm.streams.update('ARCHIVE', { max_msgs: 500 }));
    await run(0, 'export', 'nats');
    assert.deepEqual(JSON.parse(read('archive.json')), { ...archive, max_msgs: 500 });
    await run(0, 'export', 'fresh');
    for (const saved of [folder('fresh'), join(await backUp(), 'config')])
      assert.doesNotMatch(readFileSync(join(saved, 'stream_ARCHIVE.json'), 'utf8'), /start/);
  });

  it('is kept by an undo and by an update from a backup', async () => {
    write({ 'archive.json': { ...archive, max_msgs: 500 } });
    const { result } = await runWithJson<RestoreConfigurationResult>(0, 'apply', 'nats', '--update-streams', '--yes');
    for (const args of [
      ['apply', result.saved ?? '', '--update-streams'],
      ['restore', set, '--existing', 'update'],
    ]) {
      await run(0, ...args, '--yes');
      assert.deepEqual([(await readArchive()).config.max_msgs, await readStart()], [-1, 81]);
      await apply(0);
    }
  });

  it('is removed by a deploy once the stream has a message from the restored origin', async () => {
    await assertCopiesOnce(1);
    await run(0, 'drift', 'nats');
    assert.match((await run(0, 'apply', 'nats', '--yes')).out, /2 unchanged/);
    assert.match(await plan(0), /opt_start_seq: 81 → [^]*no longer needed/);
    await apply(0);
    assert.doesNotMatch(JSON.stringify((await readArchive()).config), /start/);
    assert.match(await plan(0), /: 0 changes/);
    await restart();
    await assertCopiesOnce(1);
  });

  it('is kept while the stream still reports a later position in the previous origin', async () => {
    await assertCopiesOnce(5);
    // The archive notices the new origin only when it misses the heartbeats of the old one.
    await deleteStream(url(), 'ORDERS');
    await manage((jsm) => jsm.streams.add({ ...orders, first_seq: 84 }));
    await manage((jsm) => jsm.streams.update('ARCHIVE', withAddedStarts(archive, new Map([[0, 84n]])) as object));
    await apply(0);
    assert.equal(await readStart(), 84);
  });

  for (const creator of ['the deploy', 'the application']) {
    it(`skips no message after a deploy if ${creator} has created the origin again`, async () => {
      await deleteStream(url(), 'ORDERS');
      if (creator === 'the application') await manage((jsm) => jsm.streams.add(orders));
      await apply(0);
      assert.equal(await readStart(), undefined);
      await restart();
      await assertCopiesOnce(40);
    });
  }

  it("is not given to a stream that is created from a backup's configuration", async () => {
    const marked = await backUp();
    for (const name of ['ARCHIVE', 'ORDERS']) await deleteStream(url(), name);
    await run(0, 'apply', join(marked, 'data', 'ARCHIVE'), '--yes');
    assert.equal(await readStart(), undefined);
  });

  it('stays marked through a second restore that replaces the metadata', async () => {
    const metadata = { owner: 'billing' };
    const marked = await backUp();
    await deleteStream(url(), 'ARCHIVE');
    await run(0, 'restore', marked, '--stream', 'ARCHIVE', '--config', JSON.stringify({ metadata }), '--yes');
    write({ 'archive.json': { ...archive, metadata } });
    await run(0, 'drift', 'nats');
    await assertCopiesOnce(1);
  });

  it("does not become the user's own if an edit removes all metadata", async () => {
    const request = { settings: plainSettings(url()), streams: ['ARCHIVE'], change: { metadata: null } };
    const { result } = await finishRun((ctx) => planStreamChange(request, ctx));
    assert.equal(result.items[0]?.change.action, 'unchanged');
  });

  it('is drift without its mark', async () => {
    await manage((jsm) => jsm.streams.update('ARCHIVE', { metadata: {} }));
    assert.match((await run(5, 'drift', 'nats')).out, /opt_start_seq/);
  });
});
