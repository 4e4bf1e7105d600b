import assert from 'node:assert/strict';
import { linkSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { numbered, useMergeSite } from '../../support/engine/useMergeSite';
import { eventually } from '../../support/eventually';
import { eachServerTiered } from '../../support/servers/eachServer';

const older = numbered('old', 5);
const newer = numbered('new', 4);

eachServerTiered('the archive of a planned merge', (server) => {
  const site = useMergeSite(() => server().url);
  const plan = async () => {
    await site.create();
    await site.publish(older);
    const backup = await site.backUp();
    await site.recreate();
    await site.addConsumer('worker', { filter_subject: 'orders.us' });
    await site.addConsumer('audit');
    await site.publish(newer, 'orders.us');
    const { upload, run } = await site.plan(backup);
    assert.ok(upload?.rewritten);
    return { path: upload.rewritten.path, run, merge: async () => assert.equal((await run()).compared, 'equal') };
  };

  it('is kept for the upload if the stream is unchanged', async () => {
    const { path, merge } = await plan();
    const link = site.temp('link');
    linkSync(path, link);
    const linkCounts: number[] = [];
    site.nc().subscribe('$JS.API.STREAM.DELETE.ORDERS', { callback: () => void linkCounts.push(statSync(link).nlink) });
    await site.nc().flush();
    await merge();
    assert.deepEqual([...linkCounts, statSync(link).nlink], [2, 1]);
    assert.deepEqual(await site.payloads(), [...older, ...newer]);
  });

  it('is written again if a consumer has advanced @quick', async () => {
    const { merge } = await plan();
    await site.consume('worker', 3);
    await merge();
    assert.deepEqual(await site.consume('worker'), ['new4']);
  });

  it('is written again if a pending message was acknowledged', async () => {
    await site.create();
    await site.publish(older);
    const backup = await site.backUp();
    await site.purge();
    await site.addConsumer('worker', { filter_subject: 'orders.us', ack_wait: 600e9 });
    await site.publish(newer, 'orders.us');
    const worker = await site.js().consumers.get('ORDERS', 'worker');
    await worker.next();
    const second = await worker.next();
    const { run } = await site.plan(backup);
    await second?.ackAck();
    assert.equal((await run()).compared, 'equal');
    assert.equal((await worker.info()).num_ack_pending, 1);
  });

  it('is written again if a message was deleted', async () => {
    const { merge } = await plan();
    await site.jsm().streams.deleteMessage('ORDERS', 2);
    await merge();
    assert.deepEqual(await site.payloads(), [...older, 'new1', 'new3', 'new4']);
  });

  it('is written again if a limit was lowered', async () => {
    const { run } = await plan();
    await site.jsm().streams.update('ORDERS', { max_msgs: 4 });
    assert.match((await run()).error?.message ?? '', /max_msgs of 4 is lower than in the backup/);
    assert.deepEqual(await site.payloads(), newer);
  });

  it('is written again if a returning message has expired', async () => {
    await site.create({ max_age: 20e9 });
    await site.publish(older);
    const backup = await site.backUp();
    const expiry = Date.now() + 20_000;
    await site.purge();
    const { action, run } = await site.plan(backup);
    assert.equal(action, 'merge');
    await eventually(() => assert.ok(Date.now() > expiry));
    assert.match((await run()).error?.message ?? '', /no longer has any message that would return/);
  });

  for (const [fate, harm] of Object.entries({
    removed: rmSync,
    overwritten: (path: string) => writeFileSync(path, 'text'),
  }))
    it(`is written again if its file was ${fate}`, async () => {
      const { path, merge } = await plan();
      harm(path);
      await merge();
      assert.deepEqual(await site.payloads(), [...older, ...newer]);
    });
});
