import assert from 'node:assert/strict';
import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { DiscardPolicy, RetentionPolicy, AckPolicy, nanos, type StreamConfig } from 'nats';
import { acceptResets } from '../../../src/engine/catalog/acceptResets';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { findOpenResets } from '../../../src/engine/catalog/queries/recoveryBackups';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import { removeFromStreams, type Removal } from '../../../src/engine/jobs/delete/removeFromStreams';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { withoutNameSuffix } from '../../support/disk/backupSetFixtures';
import { flipBit } from '../../support/disk/flipBit';
import { useTempDir } from '../../support/disk/tempDir';
import { deletedSetDirectories, runPrune } from '../../support/engine/catalogRun';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { buildDeleteStreamRequest, planReplace, runReplace } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { eachServerTiered } from '../../support/servers/eachServer';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { withClient } from '../../support/streams/sampleStreams';

eachServerTiered('the catalog of real backups', (server, version) => {
  const temp = useTempDir();

  const publish = (count: number, name = 'ORDERS', url = server().url) =>
    withClient(url, async (nc) => {
      await Promise.all(Array.from({ length: count }, (_, id) => nc.jetstream().publish(name, `order ${id}`)));
    });
  async function recreateStream(count: number, config: Partial<StreamConfig> = {}, url = server().url): Promise<void> {
    const { name = 'ORDERS' } = config;
    await withClient(url, async (_, jsm) => {
      await jsm.streams.delete(name).catch(() => undefined);
      await jsm.streams.add({ name, subjects: [name], ...config });
    });
    await publish(count, name, url);
  }
  const deleteAllStreams = () =>
    withClient(server().url, async (_, jsm) => {
      for await (const name of jsm.streams.names()) await jsm.streams.delete(name);
    });
  async function backUp(url = server().url) {
    const { result } = await runBackup(backupRequest(plainSettings(url), temp()));
    return { ...result, directory: result.directory ?? '' };
  }
  async function assess() {
    const request = { settings: plainSettings(server().url), catalog: await readCatalog(temp(), 'test') };
    return (await finishRun((ctx) => assessRecovery(request, ctx))).result;
  }
  async function readRecoveryStatus() {
    const [stream] = (await assess()).streams;
    return [stream?.verdict, stream?.lastVerifiedBackup?.directory];
  }
  const remove = (removal: Removal, backUpFirst = true) =>
    finishRun((ctx) =>
      removeFromStreams({ ...buildDeleteStreamRequest(server().url, 'ORDERS', temp()), removal, backUpFirst }, ctx),
    );
  const replaceWith = async (source: string) =>
    await runReplace(await planReplace(server().url, 'ORDERS', { source, safetyFolder: temp() }));

  afterEach(deleteAllStreams);

  it('reports a reset stream and keeps its last pre-reset backup until the reset is accepted @quick', async () => {
    await recreateStream(500);
    const goodBackup = await backUp();
    await recreateStream(0);
    const first = await backUp();
    const second = await backUp();
    const third = await backUp();
    const { status: backupStatus, details } = assessBackup(first);
    assert.equal(backupStatus, 'ok');
    assert.match(details[0] ?? '', /^Stream ORDERS lost data: it ends at sequence 0, .* has 500 messages/);
    assert.deepEqual([first.resets?.[0]?.directory, second.resets], [goodBackup.directory, undefined]);
    assert.deepEqual(await readRecoveryStatus(), ['behindBackup', goodBackup.directory]);
    assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { keepLast: 3 })), []);

    await acceptResets(await readCatalog(temp(), 'test'), new Map([['ORDERS', undefined]]));
    assert.deepEqual(await readRecoveryStatus(), ['healthy', third.directory]);
    assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { keepLast: 3 })), [goodBackup.directory]);
  });

  it('reports a reset and keeps the earlier backup even if that backup is damaged @quick', async () => {
    await recreateStream(40);
    const { directory } = await backUp();
    appendFileSync(join(directory, 'config', 'stream_ORDERS.json'), '\n');
    await withClient(server().url, (_, jsm) => jsm.streams.purge('ORDERS'));
    const afterPurge = await backUp();
    assert.match(assessBackup(afterPurge).details[0] ?? '', /^Stream ORDERS lost data: .* is damaged or unverified/);
    assert.deepEqual([afterPurge.resets?.[0]?.directory, afterPurge.resets?.[0]?.isVerified], [directory, false]);
    assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { keepLast: 1 })), []);
  });

  it('can accept a reset that is visible on the server but not yet in any backup', async () => {
    await recreateStream(20);
    const goodBackup = await backUp();
    await recreateStream(3);
    const [stream] = (await assess()).streams;
    assert.equal(stream?.verdict, 'behindBackup');
    await acceptResets(await readCatalog(temp(), 'test'), new Map([['ORDERS', stream.holds]]));
    assert.deepEqual(await readRecoveryStatus(), ['healthy', goodBackup.directory]);
    assert.equal((await backUp()).resets, undefined);
  });

  it('reports no further wipe after an accepted loss, until the stream is backed up again', async () => {
    const countOpenResets = async () => findOpenResets(await assess()).length;
    await recreateStream(20);
    await backUp();
    await recreateStream(30);
    const [stream] = (await assess()).streams;
    await acceptResets(await readCatalog(temp(), 'test'), new Map([['ORDERS', stream?.holds]]));
    await deleteAllStreams();
    assert.equal(await countOpenResets(), 0);
    await recreateStream(2);
    assert.equal(await countOpenResets(), 0);
    assert.equal((await backUp()).resets, undefined);
    await recreateStream(1);
    assert.equal(await countOpenResets(), 1);
  });

  it('treats the restored backup as the latest one after a replace, not the safety backup or an empty backup', async () => {
    await recreateStream(500);
    const goodBackup = await backUp();
    await recreateStream(0);
    await backUp();
    const { replaced } = await replaceWith(goodBackup.directory);
    assert.deepEqual(await readRecoveryStatus(), ['healthy', goodBackup.directory]);
    assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { daily: 1 })), []);
    assert.ok(existsSync(replaced?.savedIn ?? ''));
    assert.equal((await backUp()).resets, undefined);
  });

  it('stops reporting a reset after the stream is deleted and restored from an earlier backup', async () => {
    await recreateStream(20);
    const goodBackup = await backUp();
    await recreateStream(0);
    await backUp();
    await deleteAllStreams();
    await runRestore(restoreRequest(plainSettings(server().url), goodBackup.directory));
    assert.deepEqual(await readRecoveryStatus(), ['healthy', goodBackup.directory]);
  });

  const confirmedChanges: Record<string, (older: string) => Promise<unknown>> = {
    'a replace with an older backup': replaceWith,
    'a purge': () => remove({ kind: 'messages' }),
    'a purge without a backup': () => remove({ kind: 'messages' }, false),
    'a deletion': () => remove({ kind: 'stream' }).then(() => recreateStream(1)),
    'a deletion without a backup': () => remove({ kind: 'stream' }, false).then(() => recreateStream(1)),
  };
  for (const [changeDescription, change] of Object.entries(confirmedChanges)) {
    it(`does not report a reset after the user confirms ${changeDescription}`, async () => {
      await recreateStream(10);
      const older = await backUp();
      await publish(10);
      const newer = await backUp();
      await change(older.directory);
      assert.deepEqual(await readRecoveryStatus(), ['healthy', newer.directory]);
      assert.equal((await backUp()).resets, undefined);
    });
  }

  it('reports a reset if another client purges the stream', async () => {
    await recreateStream(20);
    await backUp();
    await withClient(server().url, (_, jsm) => jsm.streams.purge('ORDERS'));
    assert.match((await backUp()).resets?.[0]?.reason ?? '', /none of the 20 messages/);
  });

  for (const operation of ['a verification', 'a restore plan']) {
    it(`skips a backup that ${operation} found damaged until it passes verification again @quick`, async () => {
      await recreateStream(500);
      const intact = await backUp();
      const damaged = await backUp();
      const source = damaged.directory;
      flipBit(source, 'ORDERS');
      const verify = async () => (await finishRun((ctx) => verifyBackup({ source, parallel: 1 }, ctx))).result.whole;
      if (operation === 'a verification') assert.equal(await verify(), false);
      else
        await finishRun((ctx) =>
          planRestore(restoreRequest(plainSettings(server().url), source, { existing: 'replace' }), ctx),
        );
      assert.deepEqual(await readRecoveryStatus(), ['healthy', intact.directory]);
      assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { keepLast: 1 })), []);
      flipBit(source, 'ORDERS');
      assert.equal(await verify(), true);
      assert.deepEqual(await readRecoveryStatus(), ['healthy', source]);
    });
  }

  it('reports a missing stream once, and keeps its last backup', async () => {
    await recreateStream(5);
    await recreateStream(5, { name: 'OLD' });
    const last = await backUp();
    await withClient(server().url, (_, jsm) => jsm.streams.delete('OLD'));
    const first = await backUp();
    const second = await backUp();
    assert.deepEqual([first.missingStreams, first.resets, second.missingStreams], [['OLD'], undefined, undefined]);
    assert.deepEqual(deletedSetDirectories(await runPrune(temp(), { keepLast: 1 })), [last.directory, first.directory]);
    const report = await assess();
    assert.deepEqual(
      [withoutNameSuffix(report.onlyInBackups?.[0]?.lastVerifiedBackup.directory ?? ''), findOpenResets(report)],
      [withoutNameSuffix(last.directory ?? ''), []],
    );
  });

  it('reports the loss of all streams as a reset', async () => {
    await recreateStream(5);
    await backUp();
    await deleteAllStreams();
    assert.deepEqual(
      (await backUp()).resets?.map(({ stream, reason }) => [stream, reason]),
      [['ORDERS', 'it no longer exists']],
    );
    assert.deepEqual(
      findOpenResets(await assess()).map(({ name }) => name),
      ['ORDERS'],
    );
  });

  it('reports streams as lost before the next backup if only a queue was recreated, until each is accepted', async () => {
    const queue = { name: 'QUEUE', retention: RetentionPolicy.Workqueue };
    await recreateStream(5);
    await recreateStream(5, { name: 'PAYMENTS' });
    await recreateStream(0, queue);
    await backUp();
    await deleteAllStreams();
    await recreateStream(0, queue);
    const listOpenResets = async () => findOpenResets(await assess()).map(({ name }) => name);
    assert.deepEqual(await listOpenResets(), ['ORDERS', 'PAYMENTS']);
    await acceptResets(await readCatalog(temp(), 'test'), new Map([['ORDERS', 'missing']]));
    assert.deepEqual(await listOpenResets(), ['PAYMENTS']);
    assert.deepEqual(
      (await backUp()).resets?.map(({ stream }) => stream),
      ['PAYMENTS'],
    );
    assert.deepEqual(await listOpenResets(), ['PAYMENTS']);
  });

  it('rejects a restore from a set that has no messages', async () => {
    await recreateStream(5);
    const { directory = '' } = (await runBackup(backupRequest(plainSettings(server().url), temp(), { data: false })))
      .result;
    await assert.rejects(runRestore(restoreRequest(plainSettings(server().url), directory)), {
      code: 'notABackup',
      message: /has no messages to restore/,
    });
  });

  it('offers the safety backup of a deleted stream that has no other backup @quick', async () => {
    await recreateStream(5);
    const [deleted] = (await remove({ kind: 'stream' })).result.streams;
    const { directory, safety } = (await assess()).onlyInBackups?.[0]?.lastVerifiedBackup ?? {};
    assert.deepEqual([directory, safety], [deleted?.savedIn, 'delete']);
  });

  it('reports no reset after consumed work queues, limit evictions, overwritten keys, a restart or a move to another server', async () => {
    const [originalServer, targetServer] = await Promise.all([
      startNatsServer({ version }),
      startNatsServer({ version }),
    ]);
    let restarted: NatsServer | undefined;
    try {
      await recreateStream(50, {}, originalServer.url);
      await recreateStream(50, { name: 'QUEUE', retention: RetentionPolicy.Workqueue }, originalServer.url);
      await recreateStream(50, { name: 'RING', max_msgs: 50, discard: DiscardPolicy.Old }, originalServer.url);
      const putKeys = () =>
        withClient(originalServer.url, async (nc) => {
          const kv = await nc.jetstream().views.kv('SETTINGS');
          for (let key = 0; key < 20; key += 1) await kv.put(`key${key}`, 'value');
        });
      await putKeys();
      await recreateStream(50, { name: 'BRIEF' }, originalServer.url);
      const results = [await backUp(originalServer.url)];
      await publish(200, 'RING', originalServer.url);
      await putKeys();
      await withClient(originalServer.url, async (nc, jsm) => {
        await jsm.streams.update('BRIEF', { max_age: nanos(200), duplicate_window: nanos(100) });
        await jsm.consumers.add('QUEUE', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
        const consumer = await nc.jetstream().consumers.get('QUEUE', 'worker');
        for await (const message of await consumer.fetch({ max_messages: 50 })) message.ack();
        for (const name of ['QUEUE', 'BRIEF']) {
          await eventually(async () => assert.equal((await jsm.streams.info(name)).state.messages, 0));
        }
      });
      results.push(await backUp(originalServer.url));
      await originalServer.end();
      restarted = await originalServer.restart();
      const last = await backUp(originalServer.url);
      await runRestore(restoreRequest(plainSettings(targetServer.url), last.directory));
      results.push(last, await backUp(targetServer.url));
      assert.deepEqual(
        results.map(({ streams, resets }) => [streams.length, resets]),
        Array(4).fill([5, undefined]),
      );

      await recreateStream(80, {}, targetServer.url);
      assert.deepEqual(
        (await backUp(targetServer.url)).resets?.map(({ stream }) => stream),
        ['ORDERS'],
      );
    } finally {
      await restarted?.stop();
      await Promise.all([originalServer.stop(), targetServer.stop()]);
    }
  });
});
