import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { AckPolicy, DeliverPolicy, RetentionPolicy } from 'nats';
import { MessageRecord } from '../../../src/engine/archive/messages/messageSource';
import { writeArchiveV1 } from '../../../src/engine/archive/write/writeArchiveV1';
import { writeArchiveV2 } from '../../../src/engine/archive/write/writeArchiveV2';
import { writeBackupJson } from '../../../src/engine/backupSet/read/backupJson';
import { useTempDir } from '../../support/disk/tempDir';
import { backUpAll, runDrill, streamOf } from '../../support/engine/drillRun';
import { eachServer } from '../../support/servers/eachServer';
import { hasArchiveV2 } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

eachServer('a drill of messages that no consumer needs', (server, version) => {
  const folder = useTempDir();

  it('passes for an interest stream whose consumers start later or have a filter', async () => {
    await withClient(server().url, async (nc, jsm) => {
      const js = nc.jetstream();
      const add = (name: string, config: object) =>
        jsm.consumers.add('ODD', { durable_name: name, ack_policy: AckPolicy.Explicit, ...config });
      await jsm.streams.add({ name: 'ODD', subjects: ['odd.*'], retention: RetentionPolicy.Interest });
      await add('FROM5', { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: 5 });
      await add('FILTERED', { filter_subject: 'odd.0' });
      for (let seq = 1; seq <= 8; seq++) await js.publish(`odd.${seq % 2}`, 'body');
      await (await (await js.consumers.get('ODD', 'FROM5')).next())?.ackAck();
    });
    const result = streamOf(await runDrill(await backUpAll(server().url, folder()), version), 'ODD');
    assert.equal(result.outcome, 'passed', JSON.stringify(result));
  });

  for (const retention of ['workqueue', 'interest']) {
    it(`passes if the archive of a stream with ${retention} retention has acknowledged messages`, async () => {
      const nanoseconds = BigInt(Date.now()) * 1_000_000n;
      const fields = { nanoseconds, subject: Buffer.from('job'), headers: Buffer.alloc(0), body: Buffer.from('body') };
      const records = [1n, 2n, 3n, 4n, 5n, 6n].map((seq) => MessageRecord.from({ ...fields, seq }));
      const worker = {
        name: 'worker',
        config: { durable_name: 'worker', ack_policy: 'explicit', deliver_policy: 'all', replay_policy: 'instant' },
        state: {
          ackFloor: { consumer: 2n, stream: 2n },
          delivered: { consumer: 4n, stream: 4n },
          pending: [{ seq: 3n, consumerSeq: 3n, nanoseconds }],
          redelivered: [],
        },
      };
      const config = { name: 'JOBS', subjects: ['job'], storage: 'file' as const, retention };
      const content = { config, messages: () => Readable.from([records]), last: records.at(-1)!, consumers: [worker] };
      const isV2 = hasArchiveV2(version);
      const chunks = [] as Buffer[];
      const state = await (isV2 ? writeArchiveV2 : writeArchiveV1)(content, (bytes) => chunks.push(Buffer.from(bytes)));
      mkdirSync(folder('JOBS'));
      writeFileSync(folder('JOBS', isV2 ? 'stream.arc.s2' : 'stream.tar.s2'), Buffer.concat(chunks));
      writeBackupJson(folder('JOBS'), { config, state });
      const result = streamOf(await runDrill(folder('JOBS'), version), 'JOBS');
      assert.equal(result.outcome, 'passed', JSON.stringify(result));
      if (isV2) assert.deepEqual(result.notes, ['The server removed 3 messages that no consumer needs.']);
    });
  }
});
