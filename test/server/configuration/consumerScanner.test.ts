import assert from 'node:assert/strict';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { ConsumerScanner } from '../../../src/extension/services/configuration/consumerScanner';
import { useCleanUp } from '../../support/disk/cleanUp';
import { plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';

describe('ConsumerScanner', () => {
  const cleanUp = useCleanUp();

  /** Starts a server with the streams S0, S1 and so on, each with a consumer C, and a stream EMPTY without one. */
  async function setUp(count: number, permissions = '{}') {
    const config = `no_auth_user: a, authorization { users: [{ user: a, password: a, permissions: ${permissions} }] }`;
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '', config }), (each) =>
      each.stop(),
    );
    const connection = await connectForRun(plainSettings(server.url), new AbortController().signal);
    const api = await JetStreamApi.open(cleanUp(connection, (each) => each.close()));
    const names = Array.from({ length: count }, (_, index) => `S${index}`);
    for (const name of [...names, 'EMPTY']) await api.createStream({ name, storage: 'memory' });
    for (const name of names) await api.createConsumer(name, { durable_name: 'C', ack_policy: 'explicit' });
    const recorded = new Map<string, unknown[]>();
    const requested = [] as string[];
    const readListing = api.readConsumerListing.bind(api);
    api.readConsumerListing = (stream) => {
      requested.push(stream);
      return readListing(stream);
    };
    const scanner = new ConsumerScanner((stream, consumers) =>
      recorded.set(
        stream,
        consumers.map(({ name, config }) => config['description'] ?? name),
      ),
    );
    const listAndScan = async (required = [...names, 'EMPTY']) => {
      scanner.setStreams(api, (await api.listStreams()).streams);
      await scanner.scan(new Set(required));
    };
    return { api, scanner, recorded, requested, listAndScan };
  }

  it('sends one request for each required stream that has consumers', async () => {
    const { scanner, recorded, requested, listAndScan } = await setUp(3);
    await listAndScan(['S0', 'S2', 'EMPTY']);
    await scanner.scan(new Set(['S0', 'S2', 'EMPTY']));
    assert.deepEqual(requested, ['S0', 'S2']);
    assert.deepEqual(Object.fromEntries(recorded), { EMPTY: [], S0: ['C'], S2: ['C'] });
  });

  it('notices added and updated consumers after later stream listings', async () => {
    const { api, recorded, listAndScan } = await setUp(2);
    await listAndScan();
    await api.createConsumer('S0', { durable_name: 'D', ack_policy: 'explicit' });
    await api.updateConsumer('S1', { durable_name: 'C', ack_policy: 'explicit', description: 'updated' });
    await eventually(async () => {
      await listAndScan();
      assert.deepEqual(Object.fromEntries(recorded), { EMPTY: [], S0: ['C', 'D'], S1: ['updated'] });
    });
  });

  it('stops after one batch if the user may not list consumers', async () => {
    const { recorded, requested, listAndScan } = await setUp(60, '{ publish: { deny: "$JS.API.CONSUMER.LIST.*" } }');
    await listAndScan();
    await listAndScan();
    assert.equal(requested.length, 50);
    assert.deepEqual([...recorded.keys()], ['EMPTY']);
  });
});
