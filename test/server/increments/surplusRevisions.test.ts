import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { backUpWithPauses } from '../../support/engine/backUpWithPauses';
import { backupRequest, plainSettings } from '../../support/engine/engineRun';
import { useChain } from '../../support/engine/useChain';
import { eachServer } from '../../support/servers/eachServer';

/** Number of keys of 512 KiB. The server must not be able to read all of them ahead while a snapshot is paused. */
const keyCount = 48;

eachServer(
  'a key that is overwritten during a snapshot',
  (server, version) => {
    const { folder, withServer, create, publish, backUp, observe, plan, replaceFrom } = useChain(() => server().url);

    it('keeps its old revision until a restore, which warns about the removal @versions', async function () {
      if (!version.startsWith('2.9.')) this.skip();
      await create('DATA', { max_msgs_per_subject: 1 });
      await withServer(async (nc) => {
        for (let key = 1; key <= keyCount; key++) await nc.jetstream().publish(`data.${key}`, randomBytes(512 * 1024));
      });
      const streams = ['DATA'];
      const request = backupRequest(plainSettings(server().url), folder('sets'), { streams, incremental: true });
      await backUpWithPauses(request, { duringSnapshot: () => publish(1, 'data.1') });
      const { messages } = await observe('DATA');
      assert.deepEqual([messages.get(1)?.subject, messages.get(keyCount + 1)?.subject], ['data.1', 'data.1']);

      const { set, stream } = await backUp({ streams });
      assert.equal(stream.messages, keyCount + 1);
      const assertWarning = async () =>
        assert.match(
          (await plan(set)).streams[0]?.warnings.map(textOfWarning).join() ?? '',
          /max_msgs_per_subject is 1: 1 of 49 /,
        );
      const restored = await replaceFrom(set, 'DATA', {}, assertWarning);
      assert.deepEqual([...restored.messages.keys()], [...messages.keys()].slice(1));
    });
  },
  { threads: 2 },
);

eachServer('the restore of a stream that exceeds max_msgs_per_subject', (server, version) => {
  const { request, create, publish, backUp, observe, replaceFrom } = useChain(() => server().url);

  it('keeps the newest message of a subject after deletes @versions', async function () {
    if (!version.startsWith('2.9.')) this.skip();
    await create('DATA');
    for (const key of ['first', 'a', 'a', 'a', 'last']) await publish(1, `data.${key}`);
    // The server then lists 4 as the subject's first sequence, although 3 remains.
    for (const seq of [4, 2]) await request('STREAM.MSG.DELETE.DATA', { seq, no_erase: true });
    await publish(1, 'data.a');
    await request('STREAM.UPDATE.DATA', { ...(await observe('DATA')).config, max_msgs_per_subject: 1 });
    const { set, stream } = await backUp({ streams: ['DATA'], incremental: false });
    assert.equal(stream.messages, 4);
    assert.deepEqual([...(await replaceFrom(set, 'DATA')).messages.keys()], [1, 5, 6]);
  });
});
