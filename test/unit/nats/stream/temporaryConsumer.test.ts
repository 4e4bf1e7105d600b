import assert from 'node:assert/strict';
import type { MessageBytes } from '../../../../src/engine/nats/connection/messageInterceptor';
import type { ServerConnection } from '../../../../src/engine/nats/connection/serverConnection';
import { TemporaryConsumer } from '../../../../src/engine/nats/stream/temporaryConsumer';

/** Creates a consumer whose requests end with these statuses. The last one repeats. A real route cannot be delayed exactly. */
function createConsumer(...statuses: string[]): Promise<TemporaryConsumer> {
  let receive: (message: Partial<MessageBytes>) => void;
  const connection = {
    apiSubject: () => '',
    newInbox: () => '_INBOX.id',
    request: () => Promise.resolve(Buffer.from('{}')),
    onClosed: () => () => undefined,
    onPermissionError: () => () => undefined,
    subscribeToBytes: (_: string, listener: typeof receive) => ((receive = listener), () => undefined),
    publish: () =>
      receive({ reply: '', headers: Buffer.from(`NATS/1.0 ${statuses.length > 1 ? statuses.shift() : statuses[0]}`) }),
  };
  return TemporaryConsumer.create(connection as unknown as ServerConnection, { name: 'S' }, 1);
}

describe("a backup's temporary consumer", () => {
  const { signal } = new AbortController();

  it('is read once its subscription has reached the connected server', async () => {
    const consumer = await createConsumer('503', '503', '404 No Messages');
    assert.deepEqual(await consumer.read(signal), []);
  });

  it('fails if no server ever responds for it', async () => {
    const consumer = await createConsumer('503');
    await assert.rejects(consumer.read(signal), /status 503/);
  });
});
