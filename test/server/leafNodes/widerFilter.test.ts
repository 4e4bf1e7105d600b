import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { AckPolicy, RetentionPolicy } from 'nats';
import { planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun } from '../../support/engine/engineRun';
import { acrossLeafNode } from '../../support/servers/acrossLeafNode';
import { newestVersion } from '../../support/servers/tools';

describe('a wider filter on a work queue whose subjects do not fit through a leaf node connection @quick', () => {
  const temp = useTempDir();

  it('counts only the jobs that the consumer gains', () =>
    acrossLeafNode({ version: newestVersion, streamsOn: 'hub' }, async ({ settings, nc, jsm }) => {
      const worker = { durable_name: 'worker', ack_policy: AckPolicy.Explicit };
      await jsm.streams.add({ name: 'JOBS', subjects: ['jobs.>'], retention: RetentionPolicy.Workqueue });
      await jsm.consumers.add('JOBS', { ...worker, filter_subject: 'jobs.old.*' });
      const subjects = Array.from({ length: 400 }, (_, id) => `jobs.old.${id}`.padEnd(3000, 'x'));
      await Promise.all(subjects.map((subject) => nc.jetstream().publish(subject)));
      const countDeleted = async (...filters: string[]) => {
        const source = temp('worker.json');
        writeFileSync(source, JSON.stringify({ ...worker, stream_name: 'JOBS', filter_subjects: filters }));
        const { result } = await finishRun((ctx) => planConfiguration({ settings, source, updateStreams: true }, ctx));
        const { action, deletes } = result.items[0]?.change ?? assert.fail('Nothing is planned.');
        assert.equal(action, 'update');
        return deletes?.messages ?? 0;
      };
      assert.equal(await countDeleted('jobs.old.*', 'jobs.new'), 0);
      assert.equal(await countDeleted('jobs.>'), 0);

      await nc.jetstream().publish('jobs.new');
      assert.equal(await countDeleted('jobs.old.*', 'jobs.other'), 0);
      assert.ok((await countDeleted('jobs.old.*', 'jobs.new')) > 0);
      assert.ok((await countDeleted('jobs.>')) > 0);
    }));
});
