import assert from 'node:assert/strict';
import { updateDrillFailures } from '../../../src/engine/catalog/logs/drillLog';
import { readCatalog } from '../../../src/engine';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { backUpAll, runDrill } from '../../support/engine/drillRun';
import { startNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('the drill of a large bucket', () => {
  const folder = useTempDir();
  const cleanUp = useCleanUp();

  it('looks up a sample of its keys, unless its last drill failed', async () => {
    const { url } = cleanUp(await startNatsServer({ version: newestVersion }), (server) => server.stop());
    await withClient(url, async (nc) => {
      const kv = await nc.jetstream().views.kv('CONFIG');
      for (let index = 0; index < 10_000; index++) nc.publish(`$KV.CONFIG.key${index}`, 'value');
      await kv.put('last', 'value');
    });
    const source = await backUpAll(url, folder());
    const drillNotes = async () => {
      const [stream] = (await runDrill(source, newestVersion)).streams;
      assert.deepEqual([stream?.outcome, stream?.comparedMessages], ['passed', 10_001]);
      return stream?.notes.join();
    };
    assert.match((await drillNotes()) ?? '', /a sample of 10,000 of the 10,001 keys/);
    const [set] = (await readCatalog(folder(), 'test')).regularSets;
    await updateDrillFailures(set!, [], new Map([['KV_CONFIG', 'A key differs.']]));
    assert.equal(await drillNotes(), '');
  });
});
