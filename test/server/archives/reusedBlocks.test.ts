import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { testKey, useKeys } from '../../support/encryption/testKeys';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { withNatsServer } from '../../support/servers/natsServer';
import { hasArchiveV2, natsServerVersions } from '../../support/servers/tools';
import { readStream, withClient } from '../../support/streams/sampleStreams';

/** Creates five blocks. Messages have expired from the first, and one is deleted from the third. */
async function createLargeStream(url: string): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    await jsm.streams.add({ name: 'LARGE', subjects: ['large.*'], max_msgs: 190 });
    for (let id = 0; id < 200; id += 1)
      await nc.jetstream().publish(`large.${id % 2}`, randomBytes(100_000).toString('hex'));
    await jsm.streams.deleteMessage('LARGE', 100, false);
  });
}

for (const origin of natsServerVersions.filter((version) => !hasArchiveV2(version))) {
  for (const keys of [[], [testKey]]) {
    const kind = keys.length > 0 ? 'an encrypted' : 'a';
    describe(`${kind} backup with several full blocks from nats-server ${origin}`, () => {
      const temp = useSuiteTempDir();
      useKeys(keys, keys);

      it('is restored up to a sequence on every server version, also under a new name @versions', async () => {
        const { source, messages } = await withNatsServer({ version: origin }, async ({ url }) => {
          await createLargeStream(url);
          const { result } = await runBackup(backupRequest(plainSettings(url), temp()));
          return { source: result.directory ?? '', ...(await readStream(url, 'LARGE')) };
        });
        for (const version of natsServerVersions) {
          await withNatsServer({ version }, async (server) => {
            const name = version === origin ? 'COPY' : 'LARGE';
            const options = { filter: { until: { seq: 180n } }, ...(version === origin && { renameTo: name }) };
            const { result } = await runRestore(restoreRequest(plainSettings(server.url), source, options));
            assert.deepEqual([result.streams[0]?.error, result.streams[0]?.compared], [undefined, 'equal']);
            assert.deepEqual((await readStream(server.url, name)).messages, messages.slice(0, -20));
            assert.doesNotMatch(server.log(), /\[ERR\]|corrupt|checksum/i);
          });
        }
      });
    });
  }
}
