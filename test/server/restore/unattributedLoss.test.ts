import assert from 'node:assert/strict';
import { AckPolicy, headers, RetentionPolicy, type StreamConfig } from 'nats';
import type { PlannedUpload } from '../../../src/engine/jobs/restore/plan/restorePlan';
import { compareRestoredStream } from '../../../src/engine/jobs/restore/upload/compareRestoredStream';
import { statisticsOfState } from '../../../src/engine/jobs/sets/verify/archiveStatistics';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { useCleanUp } from '../../support/disk/cleanUp';
import { plainSettings } from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

const config = `
  authorization { users: [
    { user: admin, password: secret }
    { user: limited, password: secret, permissions: { publish: { deny: "$JS.API.CONSUMER.LIST.>" } } }
  ] }
  no_auth_user: admin`;

eachServer(
  'comparing a restored stream that lacks messages',
  (server) => {
    const cleanUp = useCleanUp();

    /** Treats a stream of ten messages as the backup, removes `lost` of them, publishes rollups, and compares. */
    async function compare(stream: Partial<StreamConfig> & { name: string }, lost: number, rollups: string[] = []) {
      const { name } = stream;
      const isQueue = stream.retention === RetentionPolicy.Workqueue;
      const credentials = { user: isQueue ? 'limited' : 'admin', password: 'secret' };
      const connection = await connectServer({ ...plainSettings(server().url), credentials }, { purpose: 'shared' });
      const api = await JetStreamApi.open(cleanUp(connection, (each) => each.close()));
      const saved = await withClient(server().url, async (nc, jsm) => {
        await jsm.streams.add({ ...stream, subjects: [`${name}.*`], allow_rollup_hdrs: true });
        if (isQueue) await jsm.consumers.add(name, { durable_name: 'C', ack_policy: AckPolicy.Explicit });
        for (let index = 0; index < 10; index++) await nc.jetstream().publish(`${name}.old`);
        const info = await api.streamInfo(name);
        for (let seq = 1; seq <= lost; seq++) await jsm.streams.deleteMessage(name, seq, false);
        for (const scope of rollups) {
          const rollup = headers();
          rollup.set('Nats-Rollup', scope);
          await nc.jetstream().publish(`${name}.new`, '', { headers: rollup });
        }
        return info;
      });
      const summary = { ...saved.state, format: 'v1', exact: true, consumers: [] };
      const upload = { summary, config: saved.config, source: { missingConsumers: [], state: {} } };
      const reply = { state: (await api.streamInfo(name)).state, clockAhead: 0, recoveryStartTime: performance.now() };
      return await compareRestoredStream(
        api,
        statisticsOfState(saved.state),
        upload as unknown as PlannedUpload,
        reply,
        () => assert.fail(),
      );
    }

    it('leaves the messages unchecked after the rollup of one subject', async () => {
      const { notComparedBecause = '' } = await compare({ name: 'SUB' }, 9, ['sub']);
      assert.match(notComparedBecause, /^Messages are missing, and the cause could not be verified: .*a subject/);
    });

    it('accepts any number of missing messages after a rollup of the whole stream', async () => {
      const { lost, differences, notComparedBecause } = await compare({ name: 'ALL' }, 0, ['sub', 'ALL']);
      assert.deepEqual([lost, differences, notComparedBecause], [false, [], undefined]);
    });

    it('leaves the messages of a work queue unchecked if its consumers cannot be listed', async () => {
      const { notComparedBecause = '' } = await compare({ name: 'QUEUE', retention: RetentionPolicy.Workqueue }, 9);
      assert.match(notComparedBecause, /^Messages are missing, and the cause could not be verified: consumers may/);
      assert.doesNotMatch(notComparedBecause, /messages were checked/);
    });
  },
  { config },
);
