import { AckPolicy, headers } from 'nats';
import { withClient } from './sampleStreams';

/**
 * Recreates stream ORDERS with 10 good messages, of which the third is deleted, followed by 5 bad ones. Consumer AHEAD
 * has acknowledged up to sequence 8 and received all others. Consumer BEHIND has acknowledged up to sequence 2.
 *
 * @returns The time of the last good message.
 */
export async function createOrdersWithGarbage(url: string, replicas = 1): Promise<string> {
  return await withClient(url, async (nc, jsm) => {
    await jsm.streams.delete('ORDERS').catch(() => undefined);
    await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.*'], num_replicas: replicas });
    for (let seq = 1; seq <= 15; seq += 1) {
      const header = headers();
      header.set('Order', String(seq));
      const subject = seq % 2 === 0 ? 'orders.eu' : 'orders.us';
      await nc.jetstream().publish(subject, seq <= 10 ? `good ${seq}` : 'garbage', { headers: header });
    }
    await jsm.streams.deleteMessage('ORDERS', 3, false);
    for (const [name, count, lastAcked] of [
      ['AHEAD', 14, 8],
      ['BEHIND', 2, 2],
    ] as const) {
      await jsm.consumers.add('ORDERS', { durable_name: name, ack_policy: AckPolicy.Explicit, ack_wait: 3600e9 });
      const consumer = await nc.jetstream().consumers.get('ORDERS', name);
      for await (const message of await consumer.fetch({ max_messages: count })) {
        if (message.seq <= lastAcked) await message.ackAck();
      }
    }
    return (await jsm.streams.getMessage('ORDERS', { seq: 10 })).timestamp;
  });
}
