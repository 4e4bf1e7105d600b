import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { findWaitingConsumers } from '../../../../src/engine/jobs/restore/upload/findWaitingConsumers';
import { withApi } from '../../../../src/engine/jobs/server/withApi';
import { neverAborted } from '../../../../src/engine/util/async/abort';
import { plainSettings } from '../../../support/engine/engineRun';
import { eachServer } from '../../../support/servers/eachServer';
import { withClient } from '../../../support/streams/sampleStreams';

eachServer('a restored consumer that has moved forward without a delivery @quick', (server) => {
  it('counts as waiting only if it has passed no message of its filter', async () => {
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'S', subjects: ['s.*'] });
      await jsm.consumers.add('S', { durable_name: 'C', ack_policy: AckPolicy.Explicit, filter_subject: 's.own' });
      for (const subject of ['s.other', 's.other', 's.own', 's.other']) await nc.jetstream().publish(subject);
    });
    await withApi({ settings: plainSettings(server().url) }, neverAborted, async (api) => {
      const [info, saved] = await Promise.all([api.streamInfo('S'), api.listConsumers('S')]);
      const isWaitingAt = async (stream: bigint) => {
        const live = saved.map((each) => ({
          ...each,
          position: { ...each.position, delivered: { consumer: 0n, stream } },
        }));
        return (await findWaitingConsumers(api, info, saved, live)).has('C');
      };
      assert.deepEqual(await Promise.all([2n, 3n, 4n].map(isWaitingAt)), [true, false, false]);
    });
  });
});
