import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assessSalvage } from '../../../src/engine';
import { SeededRandom } from '../../support/mutation/seededRandom';
import { readStreams, useStoreSite } from '../../support/salvage/storeSite';
import { runWorkload, workloadStreams } from '../../support/salvage/workload';
import { withNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import type { RestorableStreamState } from '../../support/streams/sampleStreams';

for (const version of natsServerVersions) {
  describe(`salvaging a store of nats-server ${version}`, () => {
    const { newFolder, writeStore, salvage, restoreAll } = useStoreSite(version);
    const seed = Number(process.env['JETSTREAM_TEST_SEED'] ?? 1);
    const compression = version.startsWith('2.9.') ? {} : { compression: 's2' };
    const kinds = [
      { title: 'plain', cipher: undefined, extra: {} },
      { title: 'ChaCha-encrypted', cipher: 'chacha', extra: {} },
      { title: 'compressed and AES-encrypted', cipher: 'aes', extra: compression },
    ];

    for (const { title, cipher, extra } of kinds) {
      it(`restores a ${title} store exactly after a clean stop`, async () => {
        let original: Record<string, RestorableStreamState> = {};
        const config = cipher === undefined ? '' : `jetstream { key: "s3cr3t store key", cipher: ${cipher} }`;
        const fill = async (url: string) => {
          await runWorkload(url, new SeededRandom(seed), extra);
          original = await readStreams(url, workloadStreams);
        };
        const store = await writeStore(fill, { config });
        const storeKeyFile = join(newFolder(), 'key');
        if (cipher !== undefined) {
          assert.match(assessSalvage(await salvage(store)).details.join(), /is encrypted.*storeKeyFile/);
          writeFileSync(storeKeyFile, 'another key');
          const refused = await salvage(store, { storeKeyFile });
          assert.match(assessSalvage(refused).details.join(), /The key does not decrypt stream/);
          assert.equal(refused.directory, undefined);
          writeFileSync(storeKeyFile, 's3cr3t store key\n');
        }
        const result = await salvage(store, cipher === undefined ? {} : { storeKeyFile });
        const { status, details } = assessSalvage(result);
        assert.deepEqual({ status, details }, { status: 'ok', details: [] });
        assert.deepEqual(await restoreAll(result), original);
      });
    }

    it('has the messages of the restarted server after a kill, and reports the doubt', async () => {
      let original: Record<string, RestorableStreamState> = {};
      const fill = async (url: string) => {
        await runWorkload(url, new SeededRandom(seed));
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
