import assert from 'node:assert/strict';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { hasOnlyOwnAdvisories } from '../../../../src/engine/jobs/safety/ownAdvisories';
import { removeFromStreams } from '../../../../src/engine/jobs/delete/removeFromStreams';
import { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { connectServer } from '../../../../src/engine/nats/connection/connect';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings, restoreRequest, runRestore } from '../../../support/engine/engineRun';
import { backUpForReplace, backUpStream, buildDeleteStreamRequest } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachServer } from '../../../support/servers/eachServer';
import { withClient } from '../../../support/streams/sampleStreams';

eachServer('a stream that receives messages because of our own requests', (server, version) => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  // The advisories of 2.9 do not name the client, and its streams cannot store API requests.
  const isOld = !isServerVersionAtLeast(version, 10);
  const createStream = (subject: string) =>
    withClient(server().url, async (_, jsm) => {
      for await (const name of jsm.streams.names()) await jsm.streams.delete(name);
      await jsm.streams.add({ name: 'AUDIT', subjects: [subject], no_ack: true });
    });

  async function deleteAfterBackup() {
    const request = buildDeleteStreamRequest(server().url, 'AUDIT', temp('safety'));
    return (await finishRun((ctx) => removeFromStreams(request, ctx))).result.streams[0];
  }

  it('can be replaced if it stores advisories', async function () {
    if (isOld) this.skip();
    await createStream('$JS.EVENT.>');
    const { planned, run } = await (await backUpForReplace(server().url, 'AUDIT', temp()))();
    assert.match(planned.warnings.map(textOfWarning).join(), /may lack the advisories that the backup itself causes/);
    const { outcome, compared, error } = await run();
    assert.deepEqual([outcome, compared], ['restored', 'equal'], error?.message);
  });

  it('can be deleted if it stores only the API audit', async function () {
    if (isOld) this.skip();
    await createStream('$JS.EVENT.ADVISORY.API');
    const removed = await deleteAfterBackup();
    assert.equal(removed?.outcome, 'removed', removed?.error?.message);
  });

  it('counts as changed by the advisory of another client, or by any other message', async function () {
    if (isOld) this.skip();
    await createStream('$JS.EVENT.>');
    const connection = await connectServer(plainSettings(server().url), { purpose: 'shared' });
    const api = await JetStreamApi.open(cleanUp(connection, (each) => each.close()));
    await withClient(server().url, async (nc, jsm) => {
      const waitForOwnAdvisoriesOnly = () =>
        eventually(async () => {
          const before = await api.streamInfo('AUDIT');
          const { lastSeq } = (await api.streamInfo('AUDIT')).state;
          assert.ok(lastSeq > before.state.lastSeq && (await hasOnlyOwnAdvisories(api, before, lastSeq)));
          return before;
        });
      for (const change of [
        () => jsm.streams.info('AUDIT'),
        () => Promise.resolve(nc.publish('$JS.EVENT.ADVISORY.API', 'text')),
      ]) {
        const before = await waitForOwnAdvisoriesOnly();
        await change();
        await eventually(async () => {
          const { lastSeq } = (await api.streamInfo('AUDIT')).state;
          assert.ok(lastSeq - before.state.lastSeq < 500n, 'the limit on advisories must not decide');
          assert.equal(await hasOnlyOwnAdvisories(api, before, lastSeq), false);
        });
      }
    });
  });

  it('counts as changed by a copy of our advisory on another subject', async () => {
    await createStream('$JS.EVENT.ADVISORY.STREAM.SNAPSHOT_CREATE.>');
    const connection = await connectServer(plainSettings(server().url), { purpose: 'shared' });
    const api = await JetStreamApi.open(cleanUp(connection, (each) => each.close()));
    await withClient(server().url, async (nc, jsm) => {
      const { config } = await jsm.streams.info('AUDIT');
      await jsm.streams.update('AUDIT', { subjects: [...config.subjects, 'fwd.east'], no_ack: false });
      const before = await api.streamInfo('AUDIT');
      const advisory = { type: 'io.nats.jetstream.advisory.v1.snapshot_create', client: { name: 'JetStream Backup' } };
      const { seq } = await nc.jetstream().publish('fwd.east', JSON.stringify(advisory));
      assert.equal(await hasOnlyOwnAdvisories(api, before, BigInt(seq)), false);
    });
  });

  for (const subject of ['_INBOX.>', isOld ? '$JS.EVENT.>' : '$JS.API.>']) {
    it(`can be backed up, deleted and restored if it stores ${subject}`, async () => {
      await createStream(subject);
      const set = await backUpStream(server().url, 'AUDIT', temp('sets'));
      assert.equal((await deleteAfterBackup())?.outcome, 'removed');
      const [restored] = (await runRestore(restoreRequest(plainSettings(server().url), set))).result.streams;
      assert.deepEqual([restored?.outcome, restored?.compared], ['restored', 'equal'], restored?.error?.message);
    });
  }
});
