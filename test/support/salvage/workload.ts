import { AckPolicy, headers, RetentionPolicy, type StreamConfig } from 'nats';
import type { SeededRandom } from '../mutation/seededRandom';
import { withClient } from '../streams/sampleStreams';

/** Small limits on bytes make a server use small blocks, so that a few hundred messages span several. */
const streams: Record<string, Partial<StreamConfig>> = {
  PLAIN: { max_bytes: 120_000 },
  COUNTED: { max_msgs: 40 },
  LATEST: { max_msgs_per_subject: 2, max_bytes: 120_000 },
  QUEUE: { retention: RetentionPolicy.Workqueue },
  EMPTIED: {},
  UNUSED: {},
};

export const workloadStreams = Object.keys(streams).sort();

/** Publishes, deletes, purges and acknowledges messages at random. */
export async function runWorkload(url: string, random: SeededRandom, extra: object = {}): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    const js = nc.jetstream();
    for (const [name, config] of Object.entries(streams)) {
      await jsm.streams.add({ name, subjects: [`${name}.*`], ...config, ...extra });
      await jsm.consumers.add(name, { durable_name: 'reader', ack_policy: AckPolicy.Explicit, ack_wait: 3600e9 });
      if (name === 'UNUSED') continue;
      const reader = await js.consumers.get(name, 'reader');
      const isConsumed = name === 'QUEUE' || name === 'PLAIN';
      for (let step = 0; step < 250; step++) {
        const header = headers();
        header.set('Step', String(step));
        const body = `${step} `.repeat(random.intBelow(200));
        const { seq } = await js.publish(
          `${name}.${random.intBelow(12)}`,
          body,
          step % 3 === 0 ? { headers: header } : {},
        );
        const action = random.intBelow(100);
        // The chosen message may already be gone.
        if (action < 10)
          await jsm.streams.deleteMessage(name, Math.max(1, seq - random.intBelow(30)), action < 5).catch(() => false);
        else if (action < 11 && !isConsumed)
          await jsm.streams.purge(name, { filter: `${name}.${random.intBelow(12)}` });
      }
      if (name === 'EMPTIED') await jsm.streams.purge(name);
      if (!isConsumed) continue;
      for await (const message of await reader.fetch({ max_messages: 50 }))
        if (random.intBelow(5) > 0) await message.ackAck();
    }
  });
}
