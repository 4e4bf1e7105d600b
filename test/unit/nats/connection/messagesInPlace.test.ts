import assert from 'node:assert/strict';
import { MessagesInPlace } from '../../../../src/engine/nats/connection/messagesInPlace';

const message = (head: string, data: string) => `${head} ${Buffer.byteLength(data)}\r\n${data}\r\n`;

const forClient = [
  'INFO {"server_id":"S"}\r\n',
  'PING\r\n',
  message('MSG other 3', 'MSG mine 7 4\r\nfake\r\n'),
  message('MSG mine 77 answer', ''),
  message('HMSG mine 7 12', 'NATS/1.0\r\n\r\n'),
  "-ERR 'Slow Consumer'\r\n",
] as const;
const sent = [
  forClient[0],
  message('MSG mine 7 ack.1', 'first\r\n'),
  forClient[1],
  forClient[2],
  message('MSG mine 7 ack.a\u3000b.2', 'PING\r\n'.repeat(20)),
  message('MSG  mine\t7', ''),
  forClient[3],
  forClient[4],
  message('MSG mine 7', 'last'),
  forClient[5],
].join('');

/** Writes the test data in slices through one reused buffer, as a socket does. */
function write(size: number, onTaken: (messages: MessagesInPlace, count: number) => void = () => undefined) {
  const passed: Buffer[] = [];
  const taken: [string, string | undefined, string][] = [];
  const messages = new MessagesInPlace((bytes) => passed.push(Buffer.from(bytes)));
  messages.add(7, (subject, reply, data) => {
    taken.push([subject, reply, Buffer.from(data).toString()]);
    onTaken(messages, taken.length);
  });
  const buffer = Buffer.alloc(size);
  const bytes = Buffer.from(sent);
  for (let at = 0; at < bytes.length; at += size) {
    const count = bytes.copy(buffer, 0, at, at + size);
    messages.write(buffer.subarray(0, count));
    buffer.fill('x');
  }
  return { passed: Buffer.concat(passed).toString(), taken };
}

describe('MessagesInPlace', () => {
  it('intercepts the messages of its subscriptions and forwards everything else unchanged, for any slice size', () => {
    for (let size = 1; size <= sent.length; size++) {
      const { passed, taken } = write(size);
      assert.equal(passed, forClient.join(''), `${size}`);
      assert.deepEqual(taken, [
        ['mine', 'ack.1', 'first\r\n'],
        ['mine', 'ack.a\u3000b.2', 'PING\r\n'.repeat(20)],
        ['mine', undefined, ''],
        ['mine', undefined, 'last'],
      ]);
    }
  });

  it('forwards the messages of a removed subscription', () => {
    for (let size = 1; size <= sent.length; size++) {
      const { passed, taken } = write(size, (messages, count) => count === 3 && messages.delete(7));
      assert.equal(taken.length, 3);
      assert.ok(passed.endsWith(`${message('MSG mine 7', 'last')}${forClient[5]}`), `${size}`);
    }
  });
});
