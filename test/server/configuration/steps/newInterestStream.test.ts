import assert from 'node:assert/strict';
import type { ConsumerInfo, NatsConnection, StreamInfo } from 'nats';
import { createsConsumer, runWithHold } from '../../../support/cli/runWithHold';
import { useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { eventually } from '../../../support/eventually';
import { startCluster } from '../../../support/servers/cluster';
import { createReservedAccount } from '../../../support/servers/limitedAccounts';
import { startNatsServer } from '../../../support/servers/natsServer';
import { connectTestClient } from '../../../support/servers/testClient';
import { natsServerVersions, newestVersion } from '../../../support/servers/tools';
import { requestApi } from '../../../support/streams/consumerClients';

const apply = ['apply', 'nats', '--update-streams', '--yes'];
const targets = [
  { version: newestVersion, replicas: 1 },
  ...natsServerVersions.slice(-2).map((version) => ({ version, replicas: 3 })),
];

for (const { version, replicas } of targets) {
  const quick = replicas === 1 ? ' @quick' : '';
  describe(`a new interest stream with ${replicas} replicas on nats-server ${version}${quick ? '' : ' @versions'}`, () => {
    const tool = useConfigurationTool();
    let server: { url: string; stop(): Promise<void> };
    let client: NatsConnection;
    let count = 0;
    let name: string;
    before(async () => {
      server = await (replicas === 1 ? startNatsServer({ version }) : startCluster({ version }));
      client = await connectTestClient({ servers: server.url });
      await requestApi(client, 'STREAM.CREATE.ORIGIN', { name: 'ORIGIN', subjects: ['origin.*'] });
      // A plain publish is dropped until the connected server knows the subject.
      await client.jetstream().publish('origin.needed');
      for (let index = 1; index < 1000; index += 1) client.publish(index < 50 ? 'origin.needed' : 'origin.other');
      await eventually(async () => assert.equal((await readStream('ORIGIN')).state.messages, 1000));
    });
    beforeEach(() => {
      name = `S${(count += 1)}`;
      tool.select(server.url);
    });
    after(async () => {
      await client.close();
      await server.stop();
    });

    const readStream = (stream = name) => requestApi<StreamInfo>(client, `STREAM.INFO.${stream}`);
    const readBacklog = async () => (await requestApi<ConsumerInfo>(client, `CONSUMER.INFO.${name}.C`)).num_pending;
    const awaitCopies = () => eventually(async () => assert.equal((await readStream()).state.last_seq, 1000));
    const mirror = { mirror: { name: 'ORIGIN' } };
    const filtered = { filter_subject: 'origin.needed' };

    function write(fields: object, consumer = {}) {
      const stream = { name, retention: 'interest', num_replicas: replicas, ...fields };
      tool.write({
        [`stream_${name}.json`]: stream,
        [`stream_${name}_consumer_C.json`]: { durable_name: 'C', ack_policy: 'explicit', ...consumer },
      });
      return stream;
    }

    async function applyWithHold(
      exitCode: number | null,
      meanwhile: 'kill' | (() => Promise<unknown>),
    ): Promise<string> {
      const { code, out, log } = await runWithHold(tool, { url: server.url, at: createsConsumer, meanwhile }, ...apply);
      assert.equal(code, exitCode, out + log);
      return out + log;
    }

    async function assertBacklog(messages: number): Promise<void> {
      await tool.run(0, 'drift', 'nats', '--stream', name);
      await eventually(async () =>
        assert.deepEqual([await readBacklog(), (await readStream()).state.messages], [messages, messages]),
      );
    }

    it(`keeps what it mirrors before its consumer exists${quick}`, async () => {
      write(mirror);
      await applyWithHold(0, awaitCopies);
      await assertBacklog(1000);
    });

    it('keeps the backlog of a filtered consumer although the other copies exceed its limit', async () => {
      write({ ...mirror, max_msgs: 100, max_consumers: 1 }, filtered);
      await applyWithHold(0, awaitCopies);
      await assertBacklog(50);
    });

    it('keeps the newest copies if the backlog itself exceeds its limit', async () => {
      for (const consumer of [{}, { filter_subject: 'origin.other' }]) {
        if ('filter_subject' in consumer) name += 'F';
        write({ ...mirror, max_msgs: 100 }, consumer);
        await applyWithHold(0, awaitCopies);
        await assertBacklog(100);
      }
    });

    it('gets its consumer before its retention after a kill', async () => {
      write({ ...mirror, max_msgs: 100 }, filtered);
      await applyWithHold(null, 'kill');
      await awaitCopies();
      write({ ...mirror, max_msgs: 100, retention: 'limits' }, filtered);
      assert.match(await tool.plan(0), /Deletes.* 900 messages/);
      write({ ...mirror, max_msgs: 100 }, filtered);
      await tool.apply(0);
      await assertBacklog(50);
    });

    it(`is not opened if its consumer cannot be created${quick}`, async () => {
      write({ subjects: [name], max_consumers: 1 });
      const takePlace = () =>
        requestApi(client, `CONSUMER.DURABLE.CREATE.${name}.X`, {
          stream_name: name,
          config: { durable_name: 'X', ack_policy: 'explicit', filter_subject: 'none' },
        });
      assert.match(await applyWithHold(3, takePlace), /was not opened/);
      assert.notDeepEqual((await readStream()).config.subjects, [name]);
    });

    it('is a success if an application declares it during the steps', async () => {
      const stream = write({ subjects: [name] });
      await applyWithHold(0, () => requestApi(client, `STREAM.UPDATE.${name}`, stream));
      await assertBacklog(0);
    });

    it(`is a failure if that has let it discard a message${quick}`, async () => {
      const stream = write({ subjects: [name] });
      const declare = async () => {
        await requestApi(client, `STREAM.UPDATE.${name}`, stream);
        await client.jetstream().publish(name);
      };
      assert.match(await applyWithHold(3, declare), /may have discarded messages/);
    });
  });
}

describe('a new interest mirror with a filtered consumer, in an account that requires max_bytes @quick', () => {
  const tool = useConfigurationTool();

  it('is refused unless its origin fits, and the advised applies keep its backlog', async () => {
    const server = await startNatsServer({ version: newestVersion, ...createReservedAccount(1e7, 1) });
    const client = await connectTestClient({ servers: server.url });
    const write = (fields: object) =>
      tool.write({
        'stream_M.json': { name: 'M', mirror: { name: 'ORIGIN' }, retention: 'interest', max_bytes: 9000, ...fields },
        'stream_M_consumer_C.json': { durable_name: 'C', ack_policy: 'explicit', filter_subject: 'origin.needed' },
      });
    const readState = async (name: string) => (await requestApi<StreamInfo>(client, `STREAM.INFO.${name}`)).state;
    try {
      tool.select(server.url);
      await requestApi(client, 'STREAM.CREATE.ORIGIN', { name: 'ORIGIN', subjects: ['origin.*'], max_bytes: 1e6 });
      write({});
      await tool.plan(0);
      for (let index = 0; index < 1000; index += 1) client.publish(index < 50 ? 'origin.needed' : 'origin.other');
      await eventually(async () => assert.equal((await readState('ORIGIN')).messages, 1000));
      assert.match(await tool.apply(1), /Create it with a max_bytes of twice the size of ORIGIN/);

      write({ max_bytes: 1e5 });
      await tool.apply(0);
      await eventually(async () => assert.equal((await readState('M')).last_seq, 1000));
      write({});
      await tool.apply(0);
      assert.equal((await requestApi<ConsumerInfo>(client, 'CONSUMER.INFO.M.C')).num_pending, 50);
    } finally {
      await client.close();
      await server.stop();
    }
  });
});
