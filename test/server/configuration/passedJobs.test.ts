import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, RetentionPolicy, type NatsConnection } from 'nats';
import type { RestoreConfigurationResult } from '../../../src/engine';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { mainLocation, useToolSite, type ToolSite } from '../../support/history/toolSite';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const apply = ['apply', 'config', '--update-streams', '--yes'];

for (const version of natsServerVersions) {
  const tag = version === natsServerVersions.at(-1) ? ' @quick' : '';
  describe(`a wider filter on a work queue of nats-server ${version}`, () => {
    let site: ToolSite;
    useToolSite((started) => (site = started), version);

    const worker = { durable_name: 'worker', ack_policy: AckPolicy.Explicit, filter_subject: 'jobs.old.*' };
    beforeEach(async () => {
      await site.create('JOBS', 0, { subjects: ['jobs.>'], retention: RetentionPolicy.Workqueue });
      await withClient(site.server.url, (_, jsm) => jsm.consumers.add('JOBS', worker));
      mkdirSync(join(site.folder, 'config'));
      const wider = { ...worker, stream_name: 'JOBS', filter_subject: 'jobs.>' };
      writeFileSync(join(site.folder, 'config', 'worker.json'), JSON.stringify(wider));
    });

    async function finishJobs(connection: NatsConnection, name: string, count: number): Promise<void> {
      const consumer = await connection.jetstream().consumers.get('JOBS', name);
      for (let left = count; left > 0; left--) assert.ok(await (await consumer.next())?.ackAck());
    }

    /** Moves the consumer past every job that has been published. */
    async function passJobs(): Promise<void> {
      await site.publish('jobs.old.a', 1);
      await withClient(site.server.url, (connection) => finishJobs(connection, 'worker', 1));
    }

    async function predictDeletion(): Promise<[number, boolean] | undefined> {
      const { plan } = await site.runForResult<RestoreConfigurationResult>(0, ...apply, '--dry-run');
      const { deletes } = plan.find(({ consumer }) => consumer === 'worker') ?? assert.fail('Nothing is planned.');
      return deletes && [deletes.messages, deletes.exact];
    }

    if (!isServerVersionAtLeast(version, 9, 16)) {
      it('needs no confirmation, because the server keeps the passed jobs', async () => {
        await site.publish('jobs.new', 6);
        await passJobs();
        await site.run(0, ...apply);
        await site.restart();
        assert.deepEqual(await site.countMessages(), { JOBS: 6 });
      });
      return;
    }

    it(`needs a confirmation for the jobs that the consumer has passed${tag}`, async () => {
      await site.publish('jobs.new', 6);
      await passJobs();
      assert.match(await site.run(2, ...apply), /Deletes 6 messages: later.*jobs\.new.*add a second consumer/);
    });

    it('saves the jobs that the next restart deletes @versions', async () => {
      await site.publish('jobs.new', 6);
      await passJobs();
      await site.run(0, ...apply, '--confirm', 'JOBS', '--backup-first', '--directory', mainLocation);
      await site.restart();
      await site.waitUntilEmpty('JOBS');
      const [safety = ''] = site.listSets();
      assert.equal((await site.run(0, 'messages', safety, 'JOBS')).match(/"jobs\.new"/g)?.length, 6);
    });

    it('is unnecessary for a second consumer, which gets the passed jobs @versions', async () => {
      await site.publish('jobs.new', 6);
      await passJobs();
      await withClient(site.server.url, async (connection, jsm) => {
        await jsm.consumers.add('JOBS', { ...worker, durable_name: 'second', filter_subject: 'jobs.new' });
        await finishJobs(connection, 'second', 6);
      });
    });

    it('counts only the subjects with passed jobs @versions', async () => {
      await site.publish('jobs.new', 2);
      await passJobs();
      await site.publish('jobs.old.a', 8);
      await site.publish('jobs.later', 4);
      assert.deepEqual(await predictDeletion(), [2, true]);
      await site.publish('jobs.new', 1);
      assert.deepEqual(await predictDeletion(), [3, false]);
    });

    it('stays quiet if the jobs are behind one that the consumer has yet to deliver @versions', async () => {
      await passJobs();
      await site.publish('jobs.old.a', 1);
      await site.publish('jobs.new', 6);
      assert.doesNotMatch(await site.run(0, ...apply), /delete/i);
      await withClient(site.server.url, (connection) => finishJobs(connection, 'worker', 7));
    });

    it('stays quiet if only the old filter has jobs @versions', async () => {
      await site.publish('jobs.old.a', 2);
      await withClient(site.server.url, (connection) => finishJobs(connection, 'worker', 1));
      assert.doesNotMatch(await site.run(0, ...apply), /delete/i);
    });

    it('counts the jobs that a worker passed without a delivery before it stopped @versions', async () => {
      await passJobs();
      await site.publish('jobs.new', 6);
      await withClient(site.server.url, async (connection) => {
        const reply = await connection.request(
          '$JS.API.CONSUMER.MSG.NEXT.JOBS.worker',
          '{"batch":1,"expires":100000000}',
        );
        assert.equal(reply.headers?.code, 408);
      });
      assert.deepEqual(await predictDeletion(), [6, false]);
      await site.publish('jobs.old.a', 1);
      await site.publish('jobs.later', 4);
      assert.deepEqual(await predictDeletion(), [6, false]);
      await site.run(0, ...apply, '--confirm', 'JOBS', '--no-backup-first');
      await withClient(site.server.url, (connection) => finishJobs(connection, 'worker', 5));
      await site.restart();
      await site.waitUntilEmpty('JOBS');
    });
  });
}
