import assert from 'node:assert/strict';
import { numbered } from '../../../support/engine/useMergeSite';
import { gap, saved, useMirrorSite } from '../../../support/engine/useMirrorSite';
import { eventually } from '../../../support/eventually';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';

const newer = numbered('new', 5);

const config = `
accounts { APP: { jetstream: enabled, users: [
  { user: app, password: secret }
  { user: narrow, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.SNAPSHOT.COPY" } } }
] } }
no_auth_user: app`;

describe(`a mirror that a repair leaves out, on nats-server ${newestVersion}`, () => {
  let server: NatsServer;
  before(async () => (server = await startNatsServer({ version: newestVersion, config })));
  after(() => server.stop());
  const site = useMirrorSite(() => server.url);
  const asNarrowUser = ['--user', 'narrow', '--password', 'secret'];

  for (const [how, options] of [
    ['its own transform', { mirror: { subject_transform: { src: 'orders.>', dest: 'copy.>' } } }],
    ['the transforms of its link', { link: { subject_transforms: [{ src: 'orders.>', dest: 'copy.>' }] } }],
  ] as const)
    it(`is named if it changes subjects with ${how}`, async () => {
      await site.createGap(options);
      await site.purge();
      assert.match(await site.repair(), /Mirror COPY may have later messages.* changes the subjects/);
      assert.match(await site.mergeMirror(2), /Mirror COPY cannot be merged, because it changes the subjects/);
      assert.deepEqual(await site.payloads(), saved);
    });

  it('is named if its origin is a bucket', async () => {
    const bucket = await site.js().views.kv('CONFIG');
    await site.addMirror({ mirror: { name: 'KV_CONFIG' } });
    await bucket.put('kept', 'value');
    await site.tool.run(0, 'backup', ...site.target(), '--stream', 'KV_CONFIG');
    await site.awaitMirror(await bucket.put('secret', 'value'));
    await site.jsm().streams.delete('KV_CONFIG');
    assert.match(await site.run(0, 'repair', '--stream', 'KV_CONFIG'), /Mirror COPY .* its origin is a bucket/);
    // The mirror replies to the bucket's direct reads too.
    assert.equal((await site.jsm().streams.info('KV_CONFIG')).state.messages, 1);
  });

  it('is not mentioned if its origin is a queue, whose finished jobs stay out', async () => {
    await site.create({ retention: 'interest' });
    await site.addConsumer('worker');
    await site.addMirror();
    await site.publish(saved);
    await site.backUpOrders();
    await site.awaitMirror(await site.publish(gap));
    await site.consume('worker');
    await site.remove();
    assert.doesNotMatch(await site.repair(), /Mirror COPY/);
    assert.match(await site.mergeMirror(2), /its origin is a queue/);
    assert.deepEqual(await site.payloads(), saved);
  });

  it('is named if its origin has sources, which would skip the messages that it lacks', async () => {
    await site.jsm().streams.add({ name: 'INPUT' });
    await site.createGap({ origin: { sources: [{ name: 'INPUT' }] } });
    await site.remove();
    assert.match(await site.repair(), /Mirror COPY .* a follower/);
  });

  it('is offered for a promotion if its recreated origin has counters', async () => {
    const origin = { allow_msg_counter: true };
    const count = (payloads: string[]) =>
      site.publish(
        payloads.map(() => ''),
        'orders.eu',
        { 'Nats-Incr': '+1' },
      );
    await site.create(origin);
    await site.addMirror();
    await count(saved);
    await site.backUpOrders();
    await site.awaitMirror(await count(gap));
    await site.recreate(origin);
    await eventually(async () => {
      const { out } = await site.tool.runUnchecked('assess', ...site.target());
      assert.match(out, /restore --from-mirror COPY/);
    });
    assert.match(await site.repair(), /Mirror COPY .* has counters/);
  });

  it('is merged only on request if the backup of its recreated origin is empty', async () => {
    await site.create();
    await site.addMirror();
    await site.addConsumer('worker');
    await site.backUpOrders();
    await site.awaitMirror(await site.publish(gap));
    await site.recreate();
    await site.publish(newer);
    await site.runPrintedMerge(await site.repair());
    assert.deepEqual(await site.payloads(), [...gap, ...newer]);
  });

  it('is not mentioned if it mirrors a stream of that name behind an API prefix', async () => {
    // The prefix leads back to this server, so that the messages would fit.
    site.nc().subscribe('REMOTE.API.>', {
      callback: (_, { subject, data, reply = '' }) =>
        site.nc().publish(subject.replace('REMOTE', '$JS'), data, { reply }),
    });
    await site.createGap({ link: { external: { api: 'REMOTE.API' } } });
    await site.purge();
    assert.doesNotMatch(await site.repair(), /Mirror COPY/);
    assert.deepEqual(await site.payloads(), saved);
  });

  it('is not read if the stream continues its backup', async () => {
    await site.createGap();
    await site.purge(saved.length + 1);
    assert.doesNotMatch(await site.repair(0, ...asNarrowUser), /Mirror COPY/);
    assert.deepEqual(await site.payloads(), [...saved, ...gap]);
  });

  it('adds no message if it has copied another stream of that name @quick', async () => {
    await site.create();
    await site.publish(saved);
    await site.backUpOrders();
    await site.recreate();
    await site.addMirror();
    await site.awaitMirror(await site.publish(numbered('foreign', 70)));
    await site.remove();
    assert.match(await site.repair(), /Mirror COPY .* has copied another stream/);
    assert.match(await site.mergeMirror(1), /Mirror COPY cannot be merged, because .* another stream/);
    assert.deepEqual(await site.payloads(), saved);
  });

  it('is merged only on request if it shares no message with the backup or the stream', async () => {
    await site.createGap({ mirror: { max_msgs: 30 } });
    await site.remove();
    const output = await site.repair();
    assert.deepEqual(await site.payloads(), saved);
    await site.runPrintedMerge(output);
    assert.deepEqual(await site.payloads(), [...saved, ...gap.slice(20)]);
  });

  it('is merged on request if it shares no message with the backup, and the stream has reused its sequences', async () => {
    await site.createGap({ link: { opt_start_seq: 26 } });
    await site.recreate();
    const many = numbered('new', 30);
    await site.publish(many);
    await site.runPrintedMerge(await site.repair());
    assert.deepEqual(await site.payloads(), [...saved, ...gap.slice(5), ...many]);
  });

  for (const kept of [[], newer])
    it(`is used if it shares only the ${kept.length > 0 ? 'newer messages' : 'end'} of the stream`, async () => {
      await site.createGap({ mirror: { max_msgs: 30 + kept.length } });
      await site.purge();
      await site.awaitMirror((await site.publish(kept)) ?? 70);
      await site.repair();
      assert.deepEqual(await site.payloads(), [...saved, ...gap.slice(20), ...kept]);
    });

  it('is merged only on request if a replace has discarded its messages', async () => {
    await site.createGap();
    await site.run(0, 'restore', '--stream', 'ORDERS', '--existing', 'replace');
    await site.purge();
    const output = await site.repair();
    assert.match(output, /Mirror COPY .* may have discarded its messages/);
    assert.deepEqual(await site.payloads(), saved);
    await site.runPrintedMerge(output);
    assert.deepEqual(await site.payloads(), [...saved, ...gap]);
  });

  for (const next of ['backup', 'auto'])
    it(`returns no message that a replace with --next-sequence ${next} has discarded before the last backup`, async () => {
      await site.createGap();
      await site.run(0, 'restore', '--stream', 'ORDERS', '--existing', 'replace', '--next-sequence', next);
      await site.backUpOrders();
      const kept = next === 'auto' ? newer : [];
      await site.awaitMirror((await site.publish(kept)) ?? 70);
      await site.remove();
      await site.repair();
      assert.deepEqual(await site.payloads(), [...saved, ...kept]);
    });

  for (const [state, lose] of [
    ['purged', () => site.purge()],
    ['missing', () => site.remove()],
  ] as const) {
    it(`is not used if a repair takes a ${state} stream back to its backup`, async () => {
      await site.createGap();
      await lose();
      assert.doesNotMatch(await site.repair(0, '--existing', 'replace'), /Mirror COPY/);
      assert.deepEqual(await site.payloads(), saved);
    });

    it(`makes the repair of a ${state} stream incomplete if the user may not read it`, async () => {
      await site.createGap();
      await lose();
      const output = await site.repair(3, ...asNarrowUser);
      assert.match(output, /Mirror COPY cannot be backed up/);
      assert.deepEqual(await site.payloads(), saved);
      assert.match(output, /--existing merge --from-mirror COPY/);
      await site.mergeMirror(0);
      assert.deepEqual(await site.payloads(), [...saved, ...gap]);
    });

    it(`makes the repair of a ${state} stream incomplete if its messages do not fit${state === 'purged' ? ' @quick' : ''}`, async () => {
      await site.create({ max_msgs: 60, discard: 'new' });
      await site.addMirror();
      await site.publish(saved);
      await site.backUpOrders();
      await site.awaitMirror(saved.length);
      await site.purge();
      await site.awaitMirror(await site.publish(gap));
      await lose();
      const output = await site.repair(3);
      assert.match(output, /Mirror COPY .* max_msgs of 60/);
      assert.deepEqual(await site.payloads(), saved);
      await site.runPrintedMerge(output);
      assert.deepEqual(await site.payloads(), [...saved, ...gap]);
    });
  }

  it('makes a repair incomplete if it has passed the requested next sequence', async () => {
    await site.createGap();
    await site.remove();
    assert.match(await site.repair(3, '--next-sequence', '30'), /Mirror COPY has reached sequence 70/);
    assert.equal(await site.publish(['next']), 30);
  });

  it('is refused on request if it does not mirror the selected stream, or without a merge', async () => {
    await site.createGap();
    await site.jsm().streams.add({ name: 'PLAIN' });
    const merge = (mirror: string, existing = 'merge') =>
      site.run(2, 'restore', '--stream', 'ORDERS', '--existing', existing, '--from-mirror', mirror);
    assert.match(await merge('NONE'), /Mirror NONE cannot be merged, because it does not exist/);
    assert.match(await merge('PLAIN'), /it mirrors no stream/);
    assert.match(await merge('COPY', 'replace'), /Set --existing to merge/);
    await site.addMirror({ name: 'OTHER', mirror: { name: 'PLAIN' } });
    assert.match(await merge('OTHER'), /it mirrors PLAIN/);
  });
});

describe(`a memory mirror on nats-server ${newestV1Version}`, () => {
  let server: NatsServer;
  before(async () => (server = await startNatsServer({ version: newestV1Version })));
  after(() => server.stop());
  const site = useMirrorSite(() => server.url);

  it('is named by a repair without a merge command, which would fail', async () => {
    await site.createGap({ mirror: { storage: 'memory' } });
    await site.remove();
    const output = await site.repair(3);
    assert.match(output, /Mirror COPY may have later messages.* memory streams/);
    assert.doesNotMatch(output, /--from-mirror/);
    assert.deepEqual(await site.payloads(), saved);
  });
});
