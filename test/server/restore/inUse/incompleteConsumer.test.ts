import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { useTempDir } from '../../../support/disk/tempDir';
import { plainSettings, restoreRequest, runRestore } from '../../../support/engine/engineRun';
import { backUpStream, planReplace, readPayloads, runReplace } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { useFlakyLink } from '../../../support/servers/network/useFlakyLink';
import { newestV1Version } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

describe('an upload during which a client creates a consumer', () => {
  const temp = useTempDir();
  const link = useFlakyLink(newestV1Version);

  /**
   * Backs up a stream with the message `old`, and adds `new`. In the first `count` uploads, the server then finds the empty
   * folder that a consumer has for a moment during its creation.
   */
  async function disturbUploads(count: number, replicas = 1) {
    const servers = replicas > 1 ? (await link.startCluster()).servers : [await link.startServer()];
    const url = servers[0]?.url ?? '';
    const publish = (text: string) => withClient(url, (nc) => nc.jetstream().publish('S', text));
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'S', num_replicas: replicas }));
    await publish('old');
    const source = await backUpStream(url, 'S', temp('sets'));
    await publish('new');
    const addFolder = () => {
      const [upload = assert.fail('no upload')] = servers.flatMap(({ storeDirectory }) => {
        const folder = join(storeDirectory, 'jetstream', '$G', '__snapshots__');
        return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
      });
      mkdirSync(join(upload, 'obs', 'newer'), { recursive: true });
    };
    let remaining = count;
    const relay = await link.connect(url, (bytes) =>
      bytes.includes('"deliver_subject":"$JS.SNAPSHOT.RESTORE') && remaining-- > 0 ? eventually(addFolder) : undefined,
    );
    return {
      url,
      replace: async () => await runReplace(await planReplace(relay.url, 'S', { source, safetyFolder: temp('safe') })),
      restore: async () => (await runRestore(restoreRequest(plainSettings(relay.url), source))).result.streams[0],
    };
  }

  for (const [title, replicas] of [
    ['on a standalone server @quick', 1],
    ['in a cluster', 3],
  ] as const)
    it(`is repeated in a replace ${title}`, async () => {
      const { url, replace } = await disturbUploads(1, replicas);
      assert.equal((await replace()).error, undefined);
      assert.deepEqual(await readPayloads(url, 'S'), ['old']);
    });

  it('is repeated in the rollback that follows three such failures', async () => {
    const { url, replace } = await disturbUploads(4);
    const { error, replaced } = await replace();
    assert.match(error?.message ?? '', /error restoring consumer \["newer"\]/);
    assert.equal(replaced?.now, 'putBack');
    assert.deepEqual(await readPayloads(url, 'S'), ['old', 'new']);
  });

  it('fails if the stream was open, because it may have acknowledged messages @quick', async () => {
    const { url, restore } = await disturbUploads(1);
    await deleteStream(url, 'S');
    assert.match((await restore())?.error?.message ?? '', /error restoring consumer \["newer"\]/);
  });
});
