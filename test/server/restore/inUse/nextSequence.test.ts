import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { parseNextSequence } from '../../../../src/engine/jobs/restore/rewrite/nextSequence';
import { useApplicationTool } from '../../../support/application/useApplicationTool';
import { backUpForReplace, readPayloads } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

eachServerTiered('the next sequence of a restored stream', (server) => {
  const tool = useApplicationTool();
  const url = () => server().url;
  const replace = (...args: string[]) => tool.restore(url(), '--existing', 'replace', ...args);
  /** Returns the last sequence. */
  const publish = (count: number) =>
    withClient(url(), async (nc) => {
      const acks = await Promise.all(
        Array.from({ length: count }, () => nc.jetstream().publish('orders', crypto.randomUUID())),
      );
      return acks.at(-1)?.seq;
    });
  beforeEach(async () => {
    await withClient(url(), async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
      await jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
    });
    await publish(100);
  });

  it('follows the messages that arrive after the plan @quick', async () => {
    const plan = await backUpForReplace(url(), 'ORDERS', tool.folder());
    const { run } = await plan();
    await publish(50);
    const { compared, expected, replaced } = await run();
    assert.deepEqual([compared, expected.messages, replaced?.reusedSequences], ['equal', 100, undefined]);
    assert.match((await plan()).planned.warnings.map(textOfWarning)[0] ?? '', /None is newer than the backup/);
    assert.equal(await publish(1), 151);
  });

  it('follows the backup on request, with a warning in the plan and the result', async () => {
    await tool.backUp(url());
    await publish(50);
    const { result, details } = await replace('--next-sequence', 'backup');
    assert.match(result.plan[0]?.warnings.join() ?? '', /sequences 101 to 150 again/);
    assert.match(details.join(), /sequences 101 to 150 again/);
    assert.equal(await publish(1), 101);
  });

  it('follows the backup with auto if the stream is missing', async () => {
    await tool.backUp(url());
    await deleteStream(url(), 'ORDERS');
    await replace();
    assert.equal(await publish(1), 101);
  });

  it('is reported as uncertain with auto if the stream was recreated', async () => {
    await tool.backUp(url());
    await deleteStream(url(), 'ORDERS');
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    await publish(3);
    const plan = async (next: string) => (await replace('--dry-run', '--next-sequence', next)).details.join();
    assert.match(await plan('auto'), /may have used higher sequences.*Restart the clients/);
    assert.doesNotMatch(await plan('500'), /may have used higher sequences/);
  });

  it('is rejected if it is invalid, already used or too far ahead', async () => {
    await tool.backUp(url());
    await publish(50);
    for (const [value, code, message] of [
      ['1e3', 2, /--next-sequence must be auto, backup or a sequence/],
      ['0', 2, /--next-sequence must be auto, backup or a sequence/],
      ['150', 1, /the existing stream has reached 150/],
      ['999999999999', 1, /skips more than/],
    ] as const) {
      const { out, log } = await tool.run(
        code,
        ...tool.restoreArguments(url(), '--existing', 'replace', '--next-sequence', value),
      );
      assert.match(out + log, message);
    }
    assert.equal((await readPayloads(url(), 'ORDERS')).length, 150);
  });

  it('is rejected before the deletion if the stream reaches it after the plan', async () => {
    const plan = await backUpForReplace(url(), 'ORDERS', tool.folder());
    const { run } = await plan({ nextSequence: parseNextSequence('120') });
    await publish(20);
    const { error, replaced } = await run();
    assert.deepEqual([error?.option, replaced?.now, await publish(1)], ['nextSequence', 'asItWas', 121]);
  });

  it('lets a mirror carry on, and never moves the mirror itself', async () => {
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'MIRROR', mirror: { name: 'ORDERS' } }));
    const awaitMirror = (count: number) =>
      eventually(async () => assert.equal((await readPayloads(url(), 'MIRROR')).length, count));
    await awaitMirror(100);
    await tool.backUp(url());
    await publish(50);
    await awaitMirror(150);
    await replace('--stream', 'ORDERS');
    await publish(10);
    await awaitMirror(160);
    const { result } = await replace(
      '--stream',
      'MIRROR',
      '--confirm',
      'MIRROR',
      '--next-sequence',
      '9000',
      '--dry-run',
    );
    assert.match(result.plan[0]?.warnings.join() ?? '', /Mirror MIRROR does not continue at sequence 9000/);
    await replace('--stream', 'MIRROR', '--confirm', 'MIRROR');
    await awaitMirror(110);
  });

  for (const next of ['auto', '1000001']) {
    it(`closes a data loss with ${next}, and the increments that follow restore every message`, async () => {
      await tool.backUp(url(), '--incremental');
      await publish(5);
      await tool.backUp(url(), '--incremental');
      const before = new Date().toISOString();
      await withClient(url(), (_, jsm) => jsm.streams.purge('ORDERS'));
      await publish(300);
      await assert.rejects(tool.assertNoAlarm(url()));
      await replace('--before', before, '--next-sequence', next);
      for (const count of [0, 10, 10]) {
        await publish(count);
        await tool.assertNoAlarm(url());
      }
      const payloads = await readPayloads(url(), 'ORDERS');
      await deleteStream(url(), 'ORDERS');
      await tool.restore(url());
      assert.deepEqual([payloads.length, await readPayloads(url(), 'ORDERS')], [125, payloads]);
    });
  }
});
