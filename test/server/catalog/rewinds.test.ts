import assert from 'node:assert/strict';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nanos, RetentionPolicy } from 'nats';
import type { BackupResult } from '../../../src/engine';
import { removeFromStreams } from '../../../src/engine/jobs/delete/removeFromStreams';
import { rollBackToPoint } from '../../../src/engine/jobs/restore/rollBackToPoint';
import { useCleanUp } from '../../support/disk/cleanUp';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { mainLocation, useToolSite, type ToolSite } from '../../support/history/toolSite';
import { startCluster } from '../../support/servers/cluster';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay, type Relay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { watchRequests } from '../../support/servers/watchRequests';
import { moveLeader } from '../../support/streams/moveLeader';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const repairAll = ['repair', '--yes', '--confirm', '*'];
const confirmation = ['--yes', '--confirm', 'ORDERS'];

let site: ToolSite;

const prune = () => site.run(0, 'prune', '--keep-last', '1', '--yes');
const restore = (set: string, existing: string, ...args: string[]) =>
  site.run(0, 'restore', set, '--existing', existing, ...confirmation, ...args);
const buildEngineRequest = () => ({
  settings: plainSettings(site.server.url, 'prod'),
  safetyFolder: join(site.folder, mainLocation),
  parallel: 1,
  toolVersion: '0.0.0',
});

/** Takes a backup, and returns the streams in which it found a data loss. */
async function findLosses(...args: string[]): Promise<string[]> {
  const { resets = [] } = await site.runForResult<BackupResult>(0, 'backup', ...args);
  return resets.map(({ stream }) => stream);
}

async function assertNoAlarm(): Promise<void> {
  assert.match(await site.run(0, ...repairAll), /no selected stream in prod needs a repair/);
  assert.deepEqual(await findLosses(), []);
  await site.run(0, 'status');
}

/** Returns the times of the messages in ORDERS, which identify them. */
function readTimes(): Promise<string[]> {
  return withClient(site.server.url, async (_, jsm) => {
    const { last_seq: length } = (await jsm.streams.info('ORDERS')).state;
    const requests = Array.from({ length }, (_, at) => jsm.streams.getMessage('ORDERS', { seq: at + 1 }));
    return (await Promise.all(requests)).map(({ timestamp }) => timestamp);
  });
}

/** Backs up 100 messages, rolls the disk back to the first 40, and publishes 80 new ones. */
async function loseMessages(...backupArgs: string[]) {
  await site.create('ORDERS', 40);
  const rollBack = await site.snapshotDisk();
  await site.publish('ORDERS', 60);
  const set = await site.backUp(...backupArgs);
  const saved = await readTimes();
  await rollBack();
  await site.publish('ORDERS', 80);
  return { set, rollBack, expected: [...saved, ...(await readTimes()).slice(40)] };
}

for (const version of natsServerVersions) {
  describe(`a disk rollback that the publishers have passed, on nats-server ${version}`, () => {
    useToolSite((started) => (site = started), version);

    for (const args of [[], ['--incremental']])
      it(`is a data loss from the next ${args.length > 0 ? 'incremental' : 'full'} backup until its repair @versions`, async () => {
        const { set, expected } = await loseMessages(...args);
        assert.match(await site.run(0, 'backup', ...args), /ORDERS lost data: it was rewound, and sequence 100/);
        assert.deepEqual(await findLosses(...args), []);
        await prune();
        assert.equal(site.listSets()[0], set);
        await site.runPrinted(0, await site.run(7, 'status'), 'repair', '--confirm', '*');
        assert.deepEqual(await readTimes(), expected);
        await site.restart();
        await site.publish('ORDERS', 1);
        await assertNoAlarm();
      });

    it(`keeps the earlier backup from prune${version === natsServerVersions.at(-1) ? ' @quick' : ''}`, async () => {
      const { set } = await loseMessages();
      await site.backUp();
      await prune();
      assert.equal(site.listSets()[0], set);
    });

    it('is repaired before any backup has seen it, even twice', async () => {
      const { expected, rollBack } = await loseMessages();
      await site.run(0, ...repairAll);
      assert.deepEqual(await readTimes(), expected);
      await rollBack();
      await site.publish('ORDERS', 200);
      const newest = (await readTimes()).slice(40);
      await site.run(0, ...repairAll);
      assert.deepEqual(await readTimes(), [...expected, ...newest]);
      await assertNoAlarm();
    });

    it('is not presented as a routine purge', async () => {
      await loseMessages();
      assert.doesNotMatch((await site.run(0, 'backup')) + (await site.run(7, 'status')), /--expect-resets/);
    });

    it('gets a working command for the copy of a mirror', async () => {
      const awaitMirror = (count: number) =>
        eventually(async () => assert.equal((await site.countMessages())['COPY'], count));
      await site.create('ORDERS', 4);
      await site.create('COPY', 0, { mirror: { name: 'ORDERS' } });
      await awaitMirror(4);
      const rollBack = await site.snapshotDisk();
      await site.publish('ORDERS', 6);
      await awaitMirror(10);
      await site.backUp();
      await rollBack();
      await site.publish('ORDERS', 8);
      await awaitMirror(12);
      await site.runPrinted(0, await site.run(3, ...repairAll), '--rename-to COPY_restored');
      await eventually(async () => assert.equal((await site.countMessages())['COPY_restored'], 18));
    });

    it('is not hidden by a confirmed deletion of a message', async () => {
      await loseMessages();
      const request = { ...buildEngineRequest(), streams: ['ORDERS'], backUpFirst: false };
      await finishRun((ctx) => removeFromStreams({ ...request, removal: { kind: 'message', seq: 5n } }, ctx));
      assert.deepEqual(await site.countMessages(), { ORDERS: 119 });
      assert.deepEqual(await findLosses(), ['ORDERS']);
    });

    it('stays open after a merge of a backup from after the rollback', async () => {
      await loseMessages();
      await restore(await site.backUp(), 'merge');
      await site.run(7, 'status');
    });

    for (const isSeen of [true, false])
      it(`is not repaired from a salvage of the rewound disk, ${isSeen ? 'after' : 'before'} a backup has seen it`, async () => {
        const { expected } = await loseMessages();
        if (isSeen) await site.backUp();
        await site.restart(() => cpSync(site.server.storeDirectory, join(site.folder, 'disk'), { recursive: true }));
        await site.run(0, 'salvage', 'disk');
        await site.run(0, ...repairAll);
        assert.deepEqual(await readTimes(), expected);
      });

    for (const state of ['unrecorded', 'open', 'accepted'])
      it(`raises no alarm after a repair from another machine, if the loss was ${state}`, async () => {
        const { set, expected } = await loseMessages();
        site.copyFolder(set, 'second');
        if (state !== 'unrecorded') await site.backUp();
        if (state === 'accepted') await site.run(0, 'status', '--accept-reset', 'ORDERS');
        await site.run(0, ...repairAll, '--directory', 'second');
        assert.deepEqual(await readTimes(), expected);
        await site.publish('ORDERS', 1);
        await assertNoAlarm();
      });

    for (const first of [['backup'], repairAll])
      it(`keeps the backup of a queue that cannot be checked, if a ${first[0]} finds the rewind of another stream`, async () => {
        await site.create('ORDERS', 10);
        await site.create('JOBS', 0, { retention: RetentionPolicy.Workqueue });
        await site.addConsumer('JOBS');
        const rollBack = await site.snapshotDisk();
        for (const name of ['JOBS', 'ORDERS']) await site.publish(name, 3);
        await site.backUp();
        await rollBack();
        for (const name of ['JOBS', 'ORDERS']) await site.publish(name, 5);
        await site.drain('JOBS');
        assert.match(await site.run(0, ...first), /JOBS.*could not be checked for a rewind/);
        await site.run(0, ...repairAll);
        await site.backUp();
        await prune();
        await site.run(0, ...repairAll, '--stream', 'JOBS');
        assert.deepEqual(await site.countMessages(), { JOBS: 3, ORDERS: 18 });
      });

    it('is repaired in a queue and in a stream with gaps', async () => {
      await site.create('JOBS', 10, { retention: RetentionPolicy.Workqueue });
      await site.create('ORDERS', 10);
      for (const name of ['JOBS', 'ORDERS']) await site.deleteMessages(name, 3, 4);
      const rollBack = await site.snapshotDisk();
      for (const name of ['JOBS', 'ORDERS']) await site.publish(name, 5);
      await site.backUp();
      await rollBack();
      await site.publish('JOBS', 5);
      await site.publish('ORDERS', 6);
      assert.deepEqual(await findLosses(), ['JOBS', 'ORDERS']);
      await site.run(0, ...repairAll);
      assert.deepEqual(await site.countMessages(), { JOBS: 18, ORDERS: 19 });
      await assertNoAlarm();
    });

    it('is repaired in a bucket, whose backup is kept for its superseded values', async () => {
      await site.changeKeys('KV_A', 'put', ['first', 'busy', 'busy']);
      const rollBack = await site.snapshotDisk();
      await site.changeKeys('KV_A', 'put', ['lost', 'both']);
      const set = await site.backUp();
      await rollBack();
      await site.changeKeys('KV_A', 'put', ['new', 'newer']);
      await site.changeKeys('KV_A', 'delete', ['both']);
      await site.run(0, ...repairAll);
      assert.deepEqual(await site.countMessages(), { KV_A: 6 });
      await site.restart();
      await assertNoAlarm();
      await prune();
      assert.equal(site.listSets()[0], set);
    });
  });

  describe(`a disk rollback to the predecessor of a stream, on nats-server ${version}`, () => {
    useToolSite((started) => (site = started), version);

    it('holds back only that stream', async () => {
      for (const name of ['EVENTS', 'ORDERS']) await site.create(name, 40);
      const rollBack = await site.snapshotDisk();
      await site.delete('EVENTS');
      await site.create('EVENTS', 10);
      await site.publish('ORDERS', 60);
      await site.backUp();
      await rollBack();
      const output = await site.run(3, ...repairAll);
      assert.doesNotMatch(output, /another server/);
      assert.deepEqual(await site.countMessages(), { EVENTS: 40, ORDERS: 100 });
      await site.runPrinted(0, output, 'repair --stream EVENTS', '--confirm', '*');
      assert.deepEqual(await site.countMessages(), { EVENTS: 50, ORDERS: 100 });
      await assertNoAlarm();
    });

    it('is a data loss if the predecessor was empty', async () => {
      await site.create('ORDERS');
      await site.backUp();
      const rollBack = await site.snapshotDisk();
      await site.delete('ORDERS');
      await site.create('ORDERS', 100);
      await site.backUp();
      await rollBack();
      assert.deepEqual(await findLosses(), ['ORDERS']);
      await site.runPrinted(0, await site.run(7, 'status'), 'repair');
      assert.deepEqual(await site.countMessages(), { ORDERS: 100 });
    });
  });

  describe(`the check for a rewind, on nats-server ${version}`, () => {
    const cleanUp = useCleanUp();
    useToolSite((started) => (site = started), version);

    const operations: Record<string, (sets: Record<'older' | 'newer', string>) => Promise<unknown>> = {
      'a replace that reuses sequences': ({ older }) => restore(older, 'replace', '--next-sequence', 'backup'),
      'a replace that continues the sequences': ({ older }) => restore(older, 'replace'),
      'an unrecorded merge into the skipped sequences': async ({ older, newer }) => {
        await restore(older, 'replace');
        await site.backUp();
        site.copyFolder(newer, 'second');
        await restore(site.listSets('second')[0] ?? '', 'merge', '--directory', 'second');
      },
      'a merge that renumbers': async ({ older, newer }) => {
        await restore(older, 'replace');
        await site.publish('ORDERS', 70);
        await site.backUp();
        await restore(newer, 'merge');
      },
      'a merge that appends a part of a backup': async ({ older, newer }) => {
        await restore(older, 'replace');
        await site.publish('ORDERS', 70);
        const diverged = await site.backUp();
        await restore(newer, 'replace');
        await restore(diverged, 'merge', '--until', '50');
      },
      'a rollback to a point in time': async () => {
        const request = { ...buildEngineRequest(), stream: 'ORDERS', until: { seq: 50n }, confirmed: ['ORDERS'] };
        await finishRun((ctx) => rollBackToPoint(request, ctx));
        assert.deepEqual(await site.countMessages(), { ORDERS: 50 });
      },
      'a recreation': async () => {
        const { config } = await withClient(site.server.url, (_, jsm) => jsm.streams.info('ORDERS'));
        writeFileSync(join(site.folder, 'ORDERS.json'), JSON.stringify({ ...config, retention: 'workqueue' }));
        await site.run(0, 'apply', 'ORDERS.json', '--update-streams', '--recreate', ...confirmation);
      },
    };
    for (const [title, operate] of Object.entries(operations))
      it(`raises no alarm after ${title}`, async () => {
        await site.create('ORDERS', 40);
        const older = await site.backUp();
        await site.publish('ORDERS', 60);
        const newer = await site.backUp();
        // A restart changes the name of this server, so only the messages show where the operation ran.
        await site.restart();
        await operate({ older, newer });
        await site.publish('ORDERS', 80);
        assert.match(await site.run(0, ...repairAll), /no selected stream/);
        await site.restart();
        await assertNoAlarm();
      });

    it('raises no alarm after a restore into a cluster, whichever replica leads', async () => {
      await site.create('ORDERS', 40);
      await site.backUp();
      const cluster = cleanUp(await startCluster({ version }), (each) => each.stop());
      site.moveTo(cluster.servers[0] ?? assert.fail());
      await site.run(0, 'restore', '--replicas', '3', '--yes');
      for (let round = 0; round < 2; round++) {
        await site.publish('ORDERS', 10);
        await withClient(cluster.url, (nc) => moveLeader(nc, 'STREAM', 'ORDERS'));
        await assertNoAlarm();
      }
    });

    it('raises no alarm for queues, buckets, mirrors and expiring streams in use @versions', async () => {
      await site.create('ORDERS');
      await site.create('COPY', 0, { mirror: { name: 'ORDERS' } });
      await site.create('JOBS', 0, { retention: RetentionPolicy.Workqueue });
      await site.create('NEWS', 0, { retention: RetentionPolicy.Interest });
      await site.create('TICKS', 0, { max_age: nanos(500) });
      for (const name of ['JOBS', 'NEWS']) await site.addConsumer(name);
      for (const round of [1, 2, 3, 4]) {
        if (round === 3) for (const name of ['JOBS', 'NEWS']) await site.drain(name);
        if (round === 4) await site.restart();
        await site.waitUntilEmpty('TICKS');
        for (const name of ['ORDERS', 'JOBS', 'NEWS', 'TICKS']) await site.publish(name, 10);
        await site.changeKeys('KV_A', 'put', [`key${round}`, 'busy', ...(round === 2 ? ['idle'] : [])]);
        await eventually(async () => assert.equal((await site.countMessages())['COPY'], 10 * round));
        assert.deepEqual(await findLosses(...(round > 2 ? ['--incremental'] : [])), []);
      }
      await assertNoAlarm();
    });

    it('raises no alarm for a mirror that has copied its messages again', async () => {
      const createMirror = async (count: number) => {
        await site.create('COPY', 0, { mirror: { name: 'ORDERS' } });
        await eventually(async () => assert.equal((await site.countMessages())['COPY'], count));
      };
      await site.create('ORDERS', 10);
      await createMirror(10);
      await site.backUp();
      await site.delete('COPY');
      await site.publish('ORDERS', 10);
      await createMirror(20);
      await assertNoAlarm();
    });

    /** Returns the requests for messages that a backup sends. */
    async function listReads(...args: string[]): Promise<string[]> {
      const { subjects, connection } = cleanUp(await watchRequests(site.server.url), (each) => each.connection.close());
      await site.backUp(...args);
      await connection.flush();
      return subjects.filter((subject) => subject.includes('MSG.GET'));
    }

    it('reads one message, and only from the changed streams whose messages were saved', async () => {
      for (const name of ['IDLE', 'ORDERS']) await site.create(name, 10);
      assert.deepEqual(await listReads(), []);
      await site.publish('ORDERS', 1);
      assert.deepEqual(await listReads('--no-data'), []);
      assert.deepEqual(await listReads(), ['STREAM.MSG.GET.ORDERS']);
    });

    it('reads no message that could close a leaf node connection', async () => {
      const leafVersion = natsServerVersions.at(-1) ?? '';
      const { hub, leaf } = cleanUp(await startHubAndLeaf(version, leafVersion), (each) => each.stop());
      site.moveTo(leaf);
      site.server = hub;
      await site.create('LARGE', 1000);
      await site.create('SMALL', 10);
      await site.backUp('--js-domain', 'hub');
      for (const name of ['LARGE', 'SMALL']) await site.publish(name, 1);
      assert.deepEqual(await listReads('--js-domain', 'hub'), ['STREAM.MSG.GET.SMALL']);
    });

    it('uses the message that an increment has read if it may not request one', async () => {
      const user = '{ user: a, password: a, permissions: { publish: { deny: "$JS.API.STREAM.MSG.GET.*" } } }';
      const config = `authorization { users: [${user}, { user: b, password: b }] }\nno_auth_user: b`;
      site.moveTo(cleanUp(await startNatsServer({ version, config }), (each) => each.stop()));
      const restricted = ['--incremental', '--context', 'restricted', '--name', 'prod'];
      writeContextFiles(site.folder, { restricted: { url: site.server.url, user: 'a', password: 'a' } });
      const { expected } = await loseMessages(...restricted);
      assert.deepEqual(await findLosses(...restricted), ['ORDERS']);
      await site.run(0, ...repairAll);
      assert.deepEqual(await readTimes(), expected);
      assert.deepEqual(await findLosses(...restricted), []);
    });

    it('keeps the earlier backup without an alarm if the message gets no reply', async () => {
      const { set } = await loseMessages();
      const hold = (bytes: Buffer) => void (bytes.includes('MSG.GET.ORDERS') && relay.dropConnections());
      const relay: Relay = cleanUp(await startRelay({ target: new URL(site.server.url).host, hold }), (each) =>
        each.cut(),
      );
      assert.deepEqual(await findLosses('--server', relay.url, '--name', 'prod'), []);
      await site.backUp();
      await prune();
      assert.equal(site.listSets()[0], set);
    });

    it('is skipped if the user may not read messages', async () => {
      const user = '{ user: a, password: a, permissions: { publish: { deny: "$JS.API.STREAM.MSG.GET.*" } } }';
      const config = `authorization { users: [${user}] }\nno_auth_user: a`;
      site.moveTo(cleanUp(await startNatsServer({ version, config }), (each) => each.stop()));
      await site.create('ORDERS', 10);
      await site.backUp();
      await site.publish('ORDERS', 1);
      assert.doesNotMatch(await site.run(0, 'backup'), /Could not|lost/);
    });
  });
}
