import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assessSalvage } from '../../../src/engine';
import { setKeyring, setKeys, testKey } from '../../support/encryption/testKeys';
import { eventually } from '../../support/eventually';
import { SeededRandom, testSeed } from '../../support/mutation/seededRandom';
import { readStreams, useStoreSite } from '../../support/salvage/storeSite';
import { runWorkload, workloadStreams } from '../../support/salvage/workload';
import { startCluster } from '../../support/servers/cluster';
import { withNatsServer } from '../../support/servers/natsServer';
import { firstBlockOf } from '../../support/servers/streamFolderOf';
import { natsServerVersions } from '../../support/servers/tools';
import { readStream, withClient, type RestorableStreamState } from '../../support/streams/sampleStreams';

for (const version of natsServerVersions) {
  describe(`salvaging a store of nats-server ${version}`, () => {
    const { newFolder, writeStore, salvage, restoreAll } = useStoreSite(version);
    const compression = version.startsWith('2.9.') ? {} : { compression: 's2' };
    // Server 2.9.10 miscounts pending messages after deletes: it reports 22 for an unused consumer of 40 messages.
    const comparable = (streams: Record<string, RestorableStreamState>) =>
      Object.values(streams).map(({ consumers, ...stream }) => ({
        ...stream,
        consumers: consumers.map((each) => (version.startsWith('2.9.') ? { ...each, pending: 0 } : each)),
      }));
    const kinds = [
      { title: 'plain', cipher: undefined, extra: {} },
      { title: 'ChaCha-encrypted', cipher: 'chacha', extra: {} },
      { title: 'compressed and AES-encrypted', cipher: 'aes', extra: compression },
    ];

    afterEach(() => setKeyring(undefined));

    for (const { title, cipher, extra } of kinds) {
      it(`restores a ${title} store exactly after a clean stop`, async () => {
        let original: Record<string, RestorableStreamState> = {};
        const encryption = cipher === undefined ? undefined : { key: 's3cr3t store key', cipher };
        const fill = async (url: string) => {
          await runWorkload(url, new SeededRandom(testSeed), extra);
          original = await readStreams(url, workloadStreams);
        };
        const store = await writeStore(fill, { encryption });
        const storeKeyFile = join(newFolder(), 'key');
        if (cipher !== undefined) {
          assert.match(assessSalvage(await salvage(store)).details.join(), /is encrypted.*storeKeyFile/);
          writeFileSync(storeKeyFile, 'clé', 'latin1');
          await assert.rejects(salvage(store, { storeKeyFile }), {
            code: 'invalidOption',
            message: /Save it as UTF-8/,
          });
          setKeys([testKey], [testKey]);
          writeFileSync(storeKeyFile, 'another key');
          const refused = await salvage(store, { storeKeyFile });
          assert.match(assessSalvage(refused).details.join(), /The key does not decrypt stream/);
          assert.equal(refused.directory, undefined);
          writeFileSync(storeKeyFile, 's3cr3t store key\n');
        }
        const result = await salvage(store, cipher === undefined ? {} : { storeKeyFile });
        const { status, details } = assessSalvage(result);
        assert.deepEqual({ status, details }, { status: 'ok', details: [] });
        assert.deepEqual(comparable(await restoreAll(result)), comparable(original));
      });
    }

    it('reads one replica of a killed cluster, without its Raft logs', async () => {
      const cluster = await startCluster({ version });
      try {
        await withClient(cluster.url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'ORDERS', num_replicas: 3 });
          for (let count = 0; count < 20; count++) await nc.jetstream().publish('ORDERS', `order ${count}`);
        });
        const { messages } = await readStream(cluster.url, 'ORDERS');
        const store = cluster.servers[1]!.storeDirectory;
        const block = firstBlockOf(store, 'ORDERS');
        await eventually(() => assert.ok(readFileSync(block).includes('order 19')));
        for (const server of cluster.servers) server.signal('SIGKILL');
        await eventually(() => assert.throws(() => process.kill(cluster.servers[1]!.pid, 0)));
        const result = await salvage(store);
        assert.match(assessSalvage(result).details.join(), /lived only on other servers are absent/);
        assert.deepEqual(
          result.streams.map(({ name }) => name),
          ['ORDERS'],
        );
        assert.deepEqual((await restoreAll(result, { overrides: { replicas: 1 } }))['ORDERS']?.messages, messages);
      } finally {
        await cluster.stop();
      }
    });

    it('has the messages of the restarted server after a kill, and reports the doubt', async () => {
      let original: Record<string, RestorableStreamState> = {};
      const fill = async (url: string) => {
        await runWorkload(url, new SeededRandom(testSeed));
        original = await readStreams(url, workloadStreams);
      };
      const storeDirectory = await writeStore(fill, { isKilled: true });
      const result = await salvage(storeDirectory);
      assert.equal(assessSalvage(result).status, 'incomplete');
      assert.equal(result.streams.find(({ name }) => name === 'PLAIN')?.mayHaveDeletedMessages, true);
      assert.deepEqual(
        result.streams.flatMap(({ lostSequences }) => lostSequences),
        [],
      );
      const restored = await restoreAll(result);
      const restarted = await withNatsServer({ version, storeDirectory }, ({ url }) =>
        readStreams(url, workloadStreams),
      );
      for (const name of workloadStreams) {
        const wasPresent = new Set(original[name]!.messages.map(({ seq }) => seq));
        const expected = restarted[name]!.messages.filter(({ seq }) => wasPresent.has(seq));
        const isExpected = new Set(expected.map(({ seq }) => seq));
        assert.deepEqual(
          restored[name]!.messages.filter(({ seq }) => isExpected.has(seq)),
          expected,
          name,
        );
        assert.ok(restored[name]!.messages.length <= restarted[name]!.messages.length, name);
        assert.equal(restored[name]!.lastSeq, original[name]!.lastSeq, name);
      }
    });
  });
}
