import assert from 'node:assert/strict';
import { MessageInterceptor, type MessageBytes } from '../../../../src/engine/nats/connection/messageInterceptor';

const encodeMessage = (head: string, data: string) => `${head} ${Buffer.byteLength(data)}\r\n${data}\r\n`;

const framesToForward = [
  'INFO {"server_id":"S"}\r\n',
  'PING\r\n',
  encodeMessage('MSG other 3', 'MSG mine 7 4\r\nfake\r\n'),
  encodeMessage('MSG mine 77 answer', ''),
  encodeMessage('HMSG mine 7 12', 'NATS/1.0\r\n\r\n'),
  "-ERR 'Slow Consumer'\r\n",
] as const;
const wireData = [
  framesToForward[0],
  encodeMessage('MSG mine 7 ack.1', 'first\r\n'),
  framesToForward[1],
  framesToForward[2],
  encodeMessage('MSG mine 7 ack.a\u3000b.2', 'PING\r\n'.repeat(20)),
  encodeMessage('MSG  mine\t7', ''),
  framesToForward[3],
  framesToForward[4],
  encodeMessage('MSG mine 7', 'last'),
  framesToForward[5],
].join('');

/** Writes the test data in slices through one reused buffer, as a socket does. */
function writeInSlices(
  size: number,
  onIntercepted: (messages: MessageInterceptor, count: number) => void = () => undefined,
) {
  const forwarded: Buffer[] = [];
  const intercepted: [string, string | undefined, string][] = [];
  const messages = new MessageInterceptor((bytes) => forwarded.push(Buffer.from(bytes)));
  messages.add(7, (subject, reply, data) => {
    intercepted.push([subject, reply, Buffer.from(data).toString()]);
    onIntercepted(messages, intercepted.length);
  });
  const buffer = Buffer.alloc(size);
  const bytes = Buffer.from(wireData);
  for (let at = 0; at < bytes.length; at += size) {
    const count = bytes.copy(buffer, 0, at, at + size);
    messages.write(buffer.subarray(0, count));
    buffer.fill('x');
  }
  return { passed: Buffer.concat(forwarded).toString(), taken: intercepted };
}

describe('MessageInterceptor', () => {
  it('intercepts the messages of its subscriptions and forwards everything else unchanged, for any slice size', () => {
    for (let size = 1; size <= wireData.length; size++) {
      const { passed: forwarded, taken: intercepted } = writeInSlices(size);
      assert.equal(forwarded, framesToForward.join(''), `${size}`);
      assert.deepEqual(intercepted, [
        ['mine', 'ack.1', 'first\r\n'],
        ['mine', 'ack.a\u3000b.2', 'PING\r\n'.repeat(20)],
        ['mine', undefined, ''],
        ['mine', undefined, 'last'],
      ]);
    }
  });

  it('keeps the exact subject, headers and body of a subscription for bytes, for any slice size', () => {
    const wire = Buffer.from(
      'HMSG a\xa0\xff 7 ack 2 5\r\n\r\nb\r\n\r\nMSG b 7 0\r\n\r\nHMSG c 7 1 1\r\nh\r\nPING\r\n',
      'latin1',
    );
    for (let size = 1; size <= wire.length; size++) {
      let forwarded = '';
      const taken: MessageBytes[] = [];
      const interceptor = new MessageInterceptor((bytes) => (forwarded += Buffer.from(bytes).toString()));
      interceptor.addForBytes(7, (message) => taken.push(message));
      const buffer = Buffer.alloc(size);
      for (let at = 0; at < wire.length; at += size) interceptor.write(buffer.subarray(0, wire.copy(buffer, 0, at)));
      const texts = taken.map(({ subject, reply, headers, body }) =>
        [subject, reply, headers, body].map((part) => Buffer.from(part).toString('latin1')),
      );
      assert.deepEqual(
        [texts, forwarded],
        [
          [
            ['a\xa0\xff', 'ack', '\r\n', 'b\r\n'],
            ['b', '', '', ''],
            ['c', '', 'h', ''],
          ],
          'PING\r\n',
        ],
      );
    }
  });

  it('forwards the messages of a removed subscription', () => {
    for (let size = 1; size <= wireData.length; size++) {
      const { passed: forwarded, taken: intercepted } = writeInSlices(
        size,
        (messages, count) => count === 3 && messages.delete(7),
      );
      assert.equal(intercepted.length, 3);
      assert.ok(forwarded.endsWith(`${encodeMessage('MSG mine 7', 'last')}${framesToForward[5]}`), `${size}`);
    }
  });
});
