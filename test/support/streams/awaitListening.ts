import assert from 'node:assert/strict';
import type { NatsConnection } from 'nats';
import { eventually } from '../eventually';

/** Waits until a stream replies to publishers on a subject. Stores no message. */
export async function awaitListening(nc: NatsConnection, subject: string): Promise<void> {
  const probe = () => nc.jetstream().publish(subject, '', { expect: { streamName: 'OTHER' } });
  await eventually(() => assert.rejects(probe, /expected stream/));
}
