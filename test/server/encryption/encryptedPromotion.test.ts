import assert from 'node:assert/strict';
import { inspectMirror, promoteMirror } from '../../../src/engine';
import { readDecryptions } from '../../../src/engine/catalog/logs/decryptionLog';
import { useTempDir } from '../../support/disk/tempDir';
import { setKeys, testKey, useKeys } from '../../support/encryption/testKeys';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';
import { createSecretStream, usePlaintextSpy } from './secretStreams';

eachServer('promoting a mirror with encryption', (server) => {
  const folder = useTempDir();
  const wrotePlaintext = usePlaintextSpy();
  let origin = '';
  let streamCount = 0;
  useKeys([testKey], []);

  const countMessages = (stream: string) =>
    withClient(server().url, async (_, jsm) => (await jsm.streams.info(stream)).state.messages);

  beforeEach(async () => {
    await createSecretStream(server().url, (origin = `S${++streamCount}`));
    await withClient(server().url, async (_, jsm) => {
      await jsm.streams.add({ name: `${origin}_MIRROR`, mirror: { name: origin } });
      await eventually(async () => assert.equal(await countMessages(`${origin}_MIRROR`), 20));
      await jsm.streams.delete(origin);
    });
  });

  async function promote() {
    const settings = plainSettings(server().url);
    const mirror = (await finishRun((ctx) => inspectMirror({ settings, stream: `${origin}_MIRROR` }, ctx))).result;
    const options = { safetyFolder: folder(), toolVersion: '0.0.0', parallel: 1 };
    const request = { settings, mirror, as: origin, confirmed: [origin], ...options };
    return (await finishRun((ctx) => promoteMirror(request, ctx))).result.streams[0];
  }

  it("does not count as a decryption by the user's key if it needed no private key", async () => {
    assert.equal((await promote())?.outcome, 'restored');
    assert.deepEqual([await countMessages(origin), wrotePlaintext(folder())], [20, false]);
    assert.deepEqual(await readDecryptions(folder('test')), []);
  });

  it('replaces an origin that was reset only with the private key', async () => {
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: origin, subjects: [`${origin}.*`] });
      await nc.jetstream().publish(`${origin}.new`);
    });
    assert.deepEqual([(await promote())?.error?.code, await countMessages(origin)], ['keyRequired', 1]);
    setKeys([testKey], [testKey]);
    assert.deepEqual([(await promote())?.outcome, await countMessages(origin)], ['restored', 20]);
    assert.deepEqual([(await readDecryptions(folder('test'))).length, wrotePlaintext(folder())], [1, false]);
  });
});
