import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { encodeFrame, FrameDecoder, opcodes } from '../../../../src/engine/nats/connection/webSocketFrames';

describe('FrameDecoder', () => {
  const medium = randomBytes(256);
  const large = randomBytes(65_536);
  const frames = Buffer.concat([
    Buffer.from('\x01\x03Hel\x89\x02hi\x80\x02lo\x82\x00\x82\x7e\x01\x00', 'latin1'),
    medium,
    Buffer.from([0x82, 127, 0, 0, 0, 0, 0, 1, 0, 0]),
    large,
    Buffer.from([0x88, 0]),
  ]);

  it('returns the same payload and control frames wherever the input is split', () => {
    for (const size of [1, 2, 3, 5, 7, 100, 4096, frames.length]) {
      const controls: string[] = [];
      const decoder = new FrameDecoder((opcode, payload) => controls.push(`${opcode} ${payload.toString()}`));
      const input = Buffer.from(frames);
      const output: Buffer[] = [];
      for (let at = 0; at < input.length; at += size) output.push(decoder.decode(input.subarray(at, at + size)));
      assert.ok(Buffer.concat(output).equals(Buffer.concat([Buffer.from('Hello'), medium, large])), `size ${size}`);
      assert.deepEqual(controls, ['9 hi', '8 ']);
    }
  });

  it('returns the start of a frame before the rest has arrived', () => {
    const start = Buffer.from('\x82\x7f\0\0\0\0\x01\0\0\0MSG', 'latin1');
    assert.equal(new FrameDecoder(() => undefined).decode(start).toString(), 'MSG');
  });

  const invalidHeaders = { compressed: [0xc2, 0], masked: [0x82, 0x81], unknown: [0x83, 0], 'long ping': [0x89, 126] };
  for (const [title, header] of Object.entries(invalidHeaders)) {
    it(`rejects a frame that is invalid: ${title}`, () =>
      assert.throws(() => new FrameDecoder(() => undefined).decode(Buffer.from(header)), /invalid WebSocket frame/));
  }
});

describe('encodeFrame', () => {
  const headers: [size: number, header: string][] = [
    [0, '8280'],
    [125, '82fd'],
    [126, '82fe007e'],
    [65_535, '82feffff'],
    [65_537, '82ff0000000000010001'],
  ];
  for (const [size, header] of headers) {
    it(`masks ${size} bytes without modifying them`, () => {
      const payload = randomBytes(size);
      const frame = encodeFrame(opcodes.binary, [payload.subarray(0, 3), payload.subarray(3)]);
      const keyAt = header.length / 2;
      assert.equal(frame.toString('hex', 0, keyAt), header);
      const unmasked = frame.subarray(keyAt + 4).map((byte, index) => byte ^ frame.readUInt8(keyAt + (index % 4)));
      assert.ok(payload.equals(unmasked));
    });
  }
});
