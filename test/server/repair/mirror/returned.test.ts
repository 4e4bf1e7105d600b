import assert from 'node:assert/strict';
import { numbered } from '../../../support/engine/useMergeSite';
import { gap, saved, useMirrorSite } from '../../../support/engine/useMirrorSite';
import { eachServerTiered } from '../../../support/servers/eachServer';

const newer = numbered('new', 5);

eachServerTiered('the repair of a stream whose mirror has later messages than its backup', (server) => {
  const site = useMirrorSite(() => server().url);

  it('brings them back into a purged stream, as assess advises @quick', async () => {
    await site.createGap();
    await site.purge();
    const { out } = await site.tool.runUnchecked('assess', ...site.target());
    assert.match(out, /jetstream-backup repair/);
    assert.doesNotMatch(out, /--from-mirror/);
    const output = await site.repair();
    assert.match(output, /Mirror COPY provides 50 messages/);
    assert.doesNotMatch(output, /cannot return/);
    assert.deepEqual(await site.payloads(), [...saved, ...gap]);
    assert.deepEqual(await site.consume('worker'), gap);
  });

  for (const [state, lose, kept] of [
    ['purged and used again', () => site.purge().then(() => site.publish(newer)), newer],
    ['missing', () => site.remove(), []],
    ['recreated', () => site.recreate(), []],
    ['recreated and used again', () => site.recreate().then(() => site.publish(newer)), newer],
  ] as const)
    it(`brings them back into a stream that is ${state}`, async () => {
      await site.createGap();
      await lose();
      const { out } = await site.tool.runUnchecked('assess', ...site.target());
      assert.doesNotMatch(out, /--from-mirror/);
      assert.match(out, /A repair also brings back the later messages that mirror COPY has/);
      const output = await site.repair();
      assert.deepEqual(await site.payloads(), [...saved, ...gap, ...kept]);
      assert.deepEqual(await site.consume('worker'), [...gap, ...kept]);
      assert.match(output, /ORDERS: Mirror COPY provides 50 messages/);
      assert.match(output, /worker \(50\)|up to 50 messages from the mirror.*: worker/);
      await site.assertLossClosed();
      await site.awaitMirror(await site.publish(['last']));
      assert.equal((await site.jsm().streams.info('COPY')).state.messages, 71 + kept.length);
    });

  it('needs no confirmation for a missing stream, and brings them back after a second loss too', async () => {
    await site.createGap();
    for (let losses = 0; losses < 2; losses++) {
      await site.remove();
      await site.tool.run(0, 'repair', '--stream', 'ORDERS', ...site.target(), '--yes');
      assert.deepEqual(await site.payloads(), [...saved, ...gap]);
    }
  });

  it('doubles no message of a recreated origin that has passed the mirror', async () => {
    await site.createGap();
    await site.recreate();
    const many = numbered('new', 80);
    await site.publish(many);
    await site.awaitMirror(80);
    await site.repair();
    assert.deepEqual(await site.payloads(), [...saved, ...gap, ...many]);
  });

  it('prefers an unfiltered mirror to one that reaches further', async () => {
    await site.createGap({ mirror: { max_msgs: 60 } });
    await site.jsm().streams.add({ name: 'PART', mirror: { name: 'ORDERS', filter_subject: 'orders.us' } });
    await site.jsm().streams.update('COPY', { max_msgs: 55 });
    await site.awaitMirror(await site.publish(numbered('us', 60), 'orders.us'), 'PART');
    await site.awaitMirror(130);
    await site.purge();
    const { plan, streams } = await site.repairWithJson();
    assert.deepEqual(plan[0]?.mirror, { name: 'COPY' });
    assert.deepEqual(streams[0]?.merged?.gap, { first: '21', last: '130', messages: 55 });
  });

  it('counts only the messages that a filtered mirror lacks as gone', async () => {
    await site.createGap({ link: { filter_subject: 'orders.eu' } });
    await site.publish(numbered('us', 7), 'orders.us');
    await site.purge();
    assert.match(await site.repair(), /Sequences 71 to 77 .* up to 7 messages cannot return/);
    assert.deepEqual(await site.payloads(), [...saved, ...gap]);
  });

  for (const [state, lose] of [
    ['purged', () => site.purge()],
    ['missing', () => site.remove()],
  ] as const) {
    it(`applies their rollups to the backup of a ${state} stream`, async () => {
      await site.createGap({ origin: { allow_rollup_hdrs: true } });
      await site.publish(['total'], 'orders.eu', { 'Nats-Rollup': 'sub' });
      await site.awaitMirror(await site.publish(['other'], 'orders.us'));
      await lose();
      await site.repair();
      assert.deepEqual(await site.payloads(), ['total', 'other']);
      await site.assertLossClosed();
    });

    it(`applies the limits of a ${state} stream to them`, async () => {
      await site.createGap({ origin: { max_msgs_per_subject: 30, max_msgs: 32 } });
      await site.awaitMirror(await site.publish(newer, 'orders.us'));
      const before = await site.payloads();
      await lose();
      await site.repair();
      assert.deepEqual(await site.payloads(), before);
    });
  }

  it('gives each consumer only those that it has missed, and names the consumers that may lack more @quick', async () => {
    await site.createGap();
    await site.addConsumer('late');
    await site.addConsumer('idle');
    await site.consume('worker', 30);
    await site.consume('late');
    await site.purge();
    await site.publish(newer);
    await site.consume('worker');
    const { streams } = await site.repairWithJson();
    assert.deepEqual(streams[0]?.merged?.mirror?.uncertainConsumers?.sort(), ['late', 'worker']);
    assert.deepEqual(await site.consume('worker'), gap.slice(30));
    assert.deepEqual((await site.consume('late')).sort(), [...saved, ...newer].sort());
    assert.deepEqual(await site.consume('idle'), [...saved, ...gap, ...newer]);
  });

  it('merges the mirror on request into a stream that was restored without it', async () => {
    await site.createGap();
    await site.remove();
    await site.run(0, 'restore', '--stream', 'ORDERS');
    assert.deepEqual(await site.payloads(), saved);
    await site.publish(newer);
    await site.mergeMirror(0, '--until', '60');
    assert.deepEqual(await site.payloads(), [...saved, ...gap.slice(0, 40), ...newer]);
    assert.match(await site.mergeMirror(0), /Mirror COPY has no message that can return/);
  });
});
