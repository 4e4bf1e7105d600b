import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { AckPolicy, type JetStreamManager, type NatsConnection } from 'nats';
import type { MessageFilter } from '../../../src/engine/model';
import { parseTimeToNanoseconds } from '../../../src/engine/util/serverTime';
import { readObservedStream, type ObservedMessage, type ObservedStream } from '../../model/observedStream';
import { PlainClient } from '../../model/plainClient';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer, withNatsServer } from '../../support/servers/natsServer';
import { hasArchiveV2, natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams, withClient } from '../../support/streams/sampleStreams';
import { waitTimeoutMs } from '../../support/waitTimeout';

const streams = ['EMPTIED', 'EVENTS', 'GAPS', 'KV_settings', 'ORDERS', 'UNUSED'];
/** Sequences that the consumer NEW of the sample stream ORDERS has received but not acknowledged. */
const unacknowledged = [21, 23, 25, 27, 29, 31, 33, 35, 37, 39];

/** Creates streams without messages, and one with several blocks and a gap that is too large to fill. */
async function createEdgeCases(nc: NatsConnection, jsm: JetStreamManager): Promise<void> {
  for (const name of ['EMPTIED', 'GAPS', 'UNUSED']) await jsm.streams.add({ name, subjects: [`${name}.>`] });
  const js = nc.jetstream();
  for (let id = 0; id < 3; id += 1) await js.publish('EMPTIED.a');
  await jsm.streams.purge('EMPTIED');
  for (let id = 0; id < 13; id += 1) await js.publish(`GAPS.large.${id % 2}`, randomBytes(700_000));
  for (let id = 0; id < 1100; id += 1) nc.publish('GAPS.purged');
  await js.publish('GAPS.last.1', 'last');
  await jsm.streams.purge('GAPS', { filter: 'GAPS.purged' });
}

async function readStream(url: string, stream: string): Promise<ObservedStream> {
  const client = await PlainClient.connect(url);
  return (
    (await readObservedStream(client, stream).finally(() => client.close())) ?? assert.fail(`${stream} is missing`)
  );
}

/** Reads a stream through a new consumer, which stops at a gap that the server cannot read past. */
async function consumeSequences(url: string, stream: string, count: number): Promise<number[]> {
  return await withClient(url, async (nc, jsm) => {
    await jsm.consumers.add(stream, { durable_name: 'CHECK', ack_policy: AckPolicy.Explicit });
    const consumer = await nc.jetstream().consumers.get(stream, 'CHECK');
    const sequences: number[] = [];
    const batch = count === 0 ? [] : await consumer.fetch({ max_messages: count, expires: waitTimeoutMs });
    for await (const { seq } of batch) sequences.push(seq);
    await jsm.consumers.delete(stream, 'CHECK');
    return sequences;
  });
}

for (const origin of natsServerVersions) {
  describe(`a rewritten backup from nats-server ${origin}`, () => {
    const temp = useSuiteTempDir();
    const original = new Map<string, ObservedStream>();
    let source = '';

    before(async () => {
      await withNatsServer({ version: origin }, async ({ url }) => {
        await createSampleStreams(url);
        await withClient(url, createEdgeCases);
        for (const name of streams) original.set(name, await readStream(url, name));
        source = (await runBackup(backupRequest(plainSettings(url), temp()))).result.directory ?? '';
      });
    });

    async function restore(url: string, filter: MessageFilter | undefined, replicas = 1): Promise<void> {
      const overrides = { config: { num_replicas: replicas } };
      const { result } = await runRestore(
        restoreRequest(plainSettings(url), source, { overrides, ...(filter && { filter }) }),
      );
      assert.deepEqual(
        Object.fromEntries(result.streams.map(({ name, compared, error }) => [name, error?.message ?? compared])),
        Object.fromEntries(streams.map((name) => [name, 'equal'])),
      );
    }

    async function assertRestored(url: string, isKept: (message: ObservedMessage) => boolean): Promise<void> {
      for (const [name, { messages, lastSeq, consumers }] of original) {
        const restored = await readStream(url, name);
        const kept = [...messages.values()].filter(isKept);
        assert.deepEqual([...restored.messages.values()], kept, name);
        assert.equal(restored.lastSeq, lastSeq, name);
        const sequences = kept.map(({ seq }) => seq);
        assert.deepEqual(await consumeSequences(url, name, kept.length), sequences, name);
        assert.equal(restored.consumers.size, consumers.size, name);
        const consumer = restored.consumers.get('NEW');
        if (consumer === undefined || kept.length === 0) continue;
        assert.deepEqual(
          [consumer.delivered.stream_seq, consumer.num_ack_pending],
          [40, unacknowledged.filter((seq) => sequences.includes(seq)).length],
        );
      }
    }

    async function assertSequencesContinue(url: string): Promise<void> {
      await withClient(url, async (nc) => {
        for (const subject of ['EMPTIED.a', 'events.a', 'GAPS.a', 'orders.a', 'UNUSED.a']) {
          const { stream, seq } = await nc.jetstream().publish(subject);
          assert.equal(seq, (original.get(stream)?.lastSeq ?? NaN) + 1, stream);
        }
      });
    }

    const subjects = ['*.*.1', 'events.0', '$KV.>'];
    const matchesSubjects = ({ subject }: ObservedMessage) => /^(\w+\.\w+\.1|events\.0|\$KV\..*)$/.test(subject);

    for (const version of natsServerVersions) {
      /** Restores the backup to a new server, and checks the streams before and after a restart. */
      async function assertRestores(filter: MessageFilter | undefined, isKept: (message: ObservedMessage) => boolean) {
        const server = await startNatsServer({ version });
        let restarted;
        try {
          await restore(server.url, filter);
          await assertRestored(server.url, isKept);
          await server.end();
          restarted = await server.restart();
          await assertRestored(restarted.url, isKept);
          await assertSequencesContinue(restarted.url);
          assert.doesNotMatch(server.log() + restarted.log(), /\[ERR\]|corrupt|checksum/i);
        } finally {
          await restarted?.stop();
          await server.stop();
        }
      }

      if (hasArchiveV2(origin) && !hasArchiveV2(version)) {
        it(`restores every message to nats-server ${version}`, () => assertRestores(undefined, () => true));
      }

      it(`restores the messages of selected subjects to nats-server ${version}`, async () => {
        await assertRestores({ subjects }, matchesSubjects);
      });

      // The remaining cases depend on the server that loads the copy, and hardly on the one that wrote the original.
      if (origin !== natsServerVersions.at(-1)) continue;

      it(`restores the messages up to a sequence to nats-server ${version}`, async () => {
        await assertRestores({ until: { seq: 30n } }, ({ seq }) => seq <= 30);
      });

      it(`restores the messages up to a time to nats-server ${version}`, async () => {
        const time = original.get('EVENTS')?.messages.get(20)?.time ?? '';
        const last = parseTimeToNanoseconds(time);
        await assertRestores({ until: { time } }, (message) => parseTimeToNanoseconds(message.time) <= last);
      });

      it(`keeps the last sequence on nats-server ${version} if every message is dropped`, async () => {
        await assertRestores({ subjects: ['none'] }, () => false);
      });

      it(`restores selected subjects to three replicas on nats-server ${version}`, async () => {
        const cluster = await startCluster({ version });
        try {
          await restore(cluster.url, { subjects }, 3);
          await assertRestored(cluster.url, matchesSubjects);
          await assertSequencesContinue(cluster.url);
        } finally {
          await cluster.stop();
        }
      });
    }
  });
}
