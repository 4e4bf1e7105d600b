import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../../support/engine/engineRun';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { createBigStream } from '../../../support/streams/bigStream';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

/** Transfer rate at which the first block of an archive takes half a second. */
const slowBytesPerSecond = 2 * 1024 * 1024;
const otherClientMessageCount = 10;

eachServerTiered('a stream that another client creates during a restore of the same name', (server) => {
  let folder: string;
  let set: string;
  let relay: Relay;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'jetstream-backup-original-'));
    await createBigStream(server().url, { name: 'MID', megabytes: 4 });
    set = (await runBackup(backupRequest(plainSettings(server().url), folder))).result.directory ?? '';
  });
  after(() => rmSync(folder, { recursive: true, force: true }));
  beforeEach(async () => {
    await deleteStream(server().url, 'MID');
    relay = await startRelay({ target: new URL(server().url).host, bytesPerSecond: slowBytesPerSecond });
  });
  afterEach(() => relay.cut());

  /**
   * Restores stream MID with cleanup confirmed while another client creates a stream of that name first. Asserts that
   * the other client's messages survive.
   */
  async function restoreWithRace(signal?: AbortSignal) {
    return await withClient(server().url, async (nc, jsm) => {
      const created = new Promise<void>((resolve, reject) => {
        const callback = () => {
          const create = async () => {
            await jsm.streams.add({ name: 'MID', subjects: ['other.>'] });
            for (let id = 0; id < otherClientMessageCount; id += 1) await nc.jetstream().publish('other.a', `${id}`);
          };
          create().then(resolve, reject);
        };
        nc.subscribe('$JS.EVENT.ADVISORY.STREAM.RESTORE_CREATE.MID', { max: 1, callback });
      });
      await nc.flush();
      const request = restoreRequest(plainSettings(relay.url), set, { confirmedDeletions: ['MID'] });
      const { result } = await runRestore(request, signal);
      await created;
      assert.equal((await jsm.streams.info('MID')).state.messages, otherClientMessageCount);
      return result.streams[0];
    });
  }

  it('is neither deleted nor reported as a leftover @quick', async () => {
    const stream = await restoreWithRace();
    assert.equal(stream?.error?.code, 'streamExists', stream?.error?.message);
    assert.equal(stream.leftBehind, 'nothing');
  });

  it('is neither deleted nor reported as a leftover after a cancellation @quick', async () => {
    const cancel = new AbortController();
    void relay.waitForBytes(2.5 * 1024 * 1024).then(() => cancel.abort());
    const stream = await restoreWithRace(cancel.signal);
    assert.equal(stream?.outcome, 'cancelled', stream?.error?.message);
    assert.match(stream.leftBehind, /^(nothing|unknown)$/);
  });
});
