import assert from 'node:assert/strict';
import { rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { randomBytes } from 'node:crypto';
import type { BackupRequest } from '../../../src/engine';
import { flipBit } from '../../support/disk/flipBit';
import { otherTestKey, setKeys, testKey, useKeys } from '../../support/encryption/testKeys';
import { plainSettings } from '../../support/engine/engineRun';
import { useChain } from '../../support/engine/useChain';
import { withFault } from '../../support/faults/withFault';
import { eachServer, eachServerTiered } from '../../support/servers/eachServer';
import { hasArchiveV2, newestV1Version } from '../../support/servers/tools';
import { deleteStream } from '../../support/streams/sampleStreams';

eachServerTiered('a run with the incremental option', (server, version) => {
  const chain = useChain(() => server().url);
  const { withServer, request, create, publish, backUp, addIncrement, observe, replaceFrom, verify } = chain;
  useKeys([], []);
  async function assertFullBackup(reason: RegExp, extra: Partial<BackupRequest> = {}): Promise<void> {
    const { stream } = await backUp(extra);
    assert.deepEqual([stream.outcome, stream.increment], ['backedUp', undefined]);
    assert.match(stream.fullBecause ?? '', reason);
  }

  it('does not continue a backup that was taken without the option', async () => {
    assert.equal((await backUp({ incremental: false })).stream.fullBecause, undefined);
    await assertFullBackup(/no earlier backup with the incremental option/);
    await addIncrement();
  });

  for (const retention of ['workqueue', 'interest']) {
    it(`takes a snapshot of a stream with ${retention} retention, and removes nothing @quick`, async () => {
      await create('JOBS', { retention });
      await request('CONSUMER.DURABLE.CREATE.JOBS.W', {
        stream_name: 'JOBS',
        config: { durable_name: 'W', ack_policy: 'explicit' },
      });
      await publish(10, 'jobs.a');
      await backUp();
      await assertFullBackup(new RegExp(`${retention} retention`));
      assert.equal((await observe('JOBS')).messages.size, 10);
    });
  }

  it('creates no consumer in a read-only context', async () => {
    await backUp();
    await publish(1);
    await assertFullBackup(/read-only/, { settings: { ...plainSettings(server().url), readOnly: true } });
  });

  it('takes a snapshot if the stream has no free consumer slot', async () => {
    await create('FULL', { max_consumers: 1 });
    await request('CONSUMER.DURABLE.CREATE.FULL.W', {
      stream_name: 'FULL',
      config: { durable_name: 'W', ack_policy: 'explicit' },
    });
    await publish(10, 'full.a');
    await backUp();
    await publish(1, 'full.a');
    await assertFullBackup(/maximum consumers limit reached \(10026\)/);
  });

  it('takes a snapshot if most of the bytes are new, although few messages are', async () => {
    await backUp();
    await withServer((nc) => nc.jetstream().publish('log.big', randomBytes(20_000)));
    await assertFullBackup(/More than 70% of the bytes/);
  });

  it('takes an increment if most of the messages are new, but few of the bytes', async () => {
    await withServer((nc) => nc.jetstream().publish('log.big', randomBytes(200_000)));
    await backUp();
    await publish(400);
    assert.deepEqual((await backUp()).stream.increment, { messages: 400 });
  });

  it('takes a snapshot once the increments are larger than their base', async () => {
    await backUp();
    for (let run = 1; run <= 2; run++) {
      await publish(150);
      const { stream } = await backUp({ ignoresIncrementSize: true });
      assert.ok(stream.increment, stream.fullBecause);
    }
    await assertFullBackup(/larger than their base/);
  });

  it('takes a snapshot of a recreated stream @quick', async () => {
    await backUp();
    await deleteStream(server().url, 'LOG');
    await create('LOG');
    await publish(101);
    await assertFullBackup(/creation time/);
  });

  it('does not mix in the messages of an abandoned history', async () => {
    const { set: common } = await backUp({ incremental: false });
    await publish(3);
    const { set: abandoned } = await backUp({ incremental: false });
    await replaceFrom(common);
    await publish(5);
    await backUp();
    await replaceFrom(abandoned);
    await publish(3);
    // The remaining messages are all older than the newest one in the base, and have sequences that the base has.
    for (const seq of [104, 105]) await request('STREAM.MSG.DELETE.LOG', { seq });
    const { set } = await backUp();
    const state = await observe();
    assert.deepEqual((await replaceFrom(set)).messages, state.messages);
  });

  it('takes a snapshot if a deleted message is back', async () => {
    const { set } = await backUp({ incremental: false });
    await request('STREAM.MSG.DELETE.LOG', { seq: 5 });
    await backUp();
    await replaceFrom(set);
    await assertFullBackup(hasArchiveV2(version) ? /creation time/ : /older messages that the previous backup lacks/);
  });

  it('takes a snapshot if the base is missing', async () => {
    const { set } = await backUp();
    await addIncrement();
    rmSync(set, { recursive: true });
    await assertFullBackup(/damaged or missing/);
  });

  it('takes a snapshot after the verification of an increment found its base damaged', async () => {
    const { set } = await backUp();
    const increment = await addIncrement();
    flipBit(set, 'LOG');
    assert.equal((await verify(increment)).whole, false);
    await assertFullBackup(/damaged or missing/);
  });

  it('starts a new chain for every stream if one stream of the base is damaged', async () => {
    await create('OTHER');
    const { set } = await backUp();
    rmSync(join(set, 'config', 'stream_OTHER.json'));
    await assertFullBackup(/damaged or missing/);
  });

  for (const hasConsumer of [false, true]) {
    it(`saves a consumer that is created while a stream ${hasConsumer ? 'with' : 'without'} consumers waits`, async () => {
      const addConsumer = (name: string) =>
        request(`CONSUMER.DURABLE.CREATE.LOG.${name}`, {
          stream_name: 'LOG',
          config: { durable_name: name, ack_policy: 'explicit' },
        });
      if (hasConsumer) await addConsumer('EARLY');
      await backUp();
      // The run has listed the streams and consumers when it creates the configuration folder.
      const effect = async () => void (await addConsumer('LATE'));
      const { value, hit } = await withFault({ calls: ['mkdir'], place: chain.folder('sets'), nth: 2, effect }, () =>
        backUp(),
      );
      assert.match(hit ?? '', /config$/);
      assert.ok((await replaceFrom(value.set)).consumers.has('LATE'));
    });
  }

  it('continues a modified base only after it was verified', async () => {
    await withServer(async (nc) => {
      for (let count = 0; count < 3; count++) await nc.jetstream().publish('log.big', randomBytes(500_000));
    });
    const touch = (set: string) => {
      const later = new Date(Date.now() + 30_000);
      utimesSync(join(set, 'data', 'LOG', hasArchiveV2(version) ? 'stream.arc.s2' : 'stream.tar.s2'), later, later);
    };
    const { set } = await backUp();
    touch(set);
    await verify(set);
    await addIncrement();
    touch(set);
    await assertFullBackup(/modified or copied/);
  });

  it('takes a snapshot after the recipients changed', async () => {
    setKeys([testKey], []);
    await backUp();
    await addIncrement();
    setKeys([otherTestKey], []);
    await assertFullBackup(/keys have changed/);
  });

  it('starts a new chain for all streams after 30 runs', async () => {
    await backUp();
    await create('LATE');
    await publish(10, 'late.a');
    for (let run = 1; run <= 30; run++) assert.ok((await backUp({ ignoresIncrementSize: true })).streams[1]?.increment);
    const { streams } = await backUp();
    assert.deepEqual(
      new Set(streams.map(({ fullBecause }) => fullBecause)),
      new Set(['The chain has reached 30 increments.']),
    );
  });
});

eachServer('a run with the incremental option after a rewind', (server, version) => {
  const { publish, backUp, addIncrement, replaceFrom } = useChain(() => server().url);
  useKeys([], []);

  // A V1 archive keeps the creation time, so that only the messages show the rewind.
  it(`takes a snapshot of a stream that has grown again${version === newestV1Version ? ' @quick' : ''}`, async () => {
    const { set } = await backUp();
    await addIncrement();
    await replaceFrom(set);
    await publish(2);
    const { stream } = await backUp();
    assert.deepEqual([stream.outcome, stream.increment], ['backedUp', undefined]);
    assert.match(stream.fullBecause ?? '', hasArchiveV2(version) ? /creation time/ : /was replaced/);
  });
});
