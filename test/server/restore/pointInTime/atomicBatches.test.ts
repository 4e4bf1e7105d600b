import assert from 'node:assert/strict';
import { headers, type StreamConfig } from 'nats';
import { backUpStream } from '../../../support/engine/replaceRun';
import { useTool } from '../../../support/engine/useTool';
import { eachServerOf } from '../../../support/servers/eachServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../../support/streams/sampleStreams';

eachServerOf(natsServerVersions.slice(-2), 'a point inside an atomic batch', (server) => {
  const { folder, run } = useTool();
  let stream: string;
  let source: string;
  const restore = async (...args: string[]) =>
    (await run(0, 'restore', source, '--no-context', '--server', server().url, '--yes', ...args)).out;
  const readSequences = async () => (await readStream(server().url, stream)).messages.map(({ seq }) => seq);
  const purge = () => withClient(server().url, (_, jsm) => jsm.streams.purge(stream));

  /** Backs up a stream with two batches of three messages, whose publisher reuses one ID. */
  async function backUpBatches(config: { name: string; subjects: string[] }, size = 10) {
    stream = config.name;
    await withClient(server().url, async (connection, jsm) => {
      await jsm.streams.add({ ...config, allow_atomic: true } as Partial<StreamConfig>);
      for (let seq = 1; seq <= 6; seq++) {
        const place = headers();
        place.set('Nats-Batch-Id', 'reused');
        place.set('Nats-Batch-Sequence', String(((seq - 1) % 3) + 1));
        if (seq % 3 === 0) place.set('Nats-Batch-Commit', '1');
        await connection.request(config.subjects[0]!.replace('>', `key${seq}`), Buffer.alloc(size), {
          headers: place,
          timeout: 10_000,
        });
      }
    });
    source = await backUpStream(server().url, stream, folder('sets'));
  }
  afterEach(() => deleteStream(server().url, stream));

  it('ends a restore before the batch, and says so @quick', async () => {
    // The batch spans several sections of the archive.
    await backUpBatches({ name: 'LEDGER', subjects: ['ledger.>'] }, 700_000);
    await deleteStream(server().url, stream);
    const out = await restore('--until', '5');
    assert.deepEqual(await readSequences(), [1, 2, 3]);
    assert.match(out, /keeps 3 messages \(up to sequence 3\)[^]*the whole batch is left out, from sequence 4 on/);
  });

  it('does the same for a time, and with a filter that omits the start of the batch', async () => {
    await backUpBatches({ name: 'LEDGER', subjects: ['ledger.>'] });
    const { time } = (await readStream(server().url, stream)).messages[4]!;
    await deleteStream(server().url, stream);
    await restore('--until', time, '--subject', 'ledger.key2', '--subject', 'ledger.key5');
    assert.deepEqual(await readSequences(), [2]);
  });

  it('keeps a batch that ends at the point', async () => {
    await backUpBatches({ name: 'LEDGER', subjects: ['ledger.>'] });
    await deleteStream(server().url, stream);
    assert.doesNotMatch(await restore('--until', '3'), /batch/);
    assert.deepEqual(await readSequences(), [1, 2, 3]);
  });

  for (const config of [
    { name: 'LEDGER', subjects: ['ledger.>'] },
    { name: 'KV_LEDGER', subjects: ['$KV.LEDGER.>'], max_msgs_per_subject: 1, allow_rollup_hdrs: true },
  ])
    it(`ends a merge into ${config.name} before the batch`, async () => {
      await backUpBatches(config);
      await purge();
      const out = await restore('--until', '4', '--existing', 'merge', '--confirm', stream);
      assert.equal((await readSequences()).length, 3);
      assert.match(out, /the whole batch is left out, from sequence 4 on/);
    });
});
