import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { encodeFrame, FrameDecoder, opcodes } from '../../../../src/engine/nats/connection/webSocketFrames';
import { assertProperty, sizeNear, splitBytes } from '../../../support/properties';

const size = sizeNear(0, 126, 65_536);
const createPayload = (length: number) => Buffer.alloc(length, 'payload');

/** Builds the header of an unmasked frame, as RFC 6455 defines it. */
function buildHeader(firstByte: number, length: number): Buffer {
  const [code, digits] = length < 126 ? [length, 0] : length < 65_536 ? [126, 4] : [127, 16];
  return Buffer.from([firstByte, code, ...Buffer.from(digits ? length.toString(16).padStart(digits, '0') : '', 'hex')]);
}

describe('FrameDecoder', () => {
  const data = fc.tuple(fc.constantFrom(0x01, 0x80, 0x82), size);
  const frames = fc.array(fc.oneof(data, fc.tuple(fc.constantFrom(0x88, 0x89, 0x8a), fc.nat(125))));
  const reads = fc.array(fc.integer({ min: 1, max: 12 }), { size: 'medium' }).map((sizes) => [...sizes, 60_000]);

  it('returns the same payload and control frames wherever the input is split', () =>
    assertProperty({ frames, reads }, ({ frames, reads }) => {
      const input = Buffer.concat(
        frames.flatMap(([first, length]) => [buildHeader(first, length), createPayload(length)]),
      );
      const controls: unknown[] = [];
      const decoder = new FrameDecoder((opcode, payload) => controls.push([0x80 + opcode, Buffer.from(payload)]));
      const output = Buffer.concat(splitBytes(input, reads).map((piece) => decoder.decode(piece)));
      const sent = frames.map(([first, length]) => [first, createPayload(length)] as const);
      assert.ok(output.equals(Buffer.concat(sent.flatMap(([first, payload]) => (first < 0x88 ? [payload] : [])))));
      assert.deepEqual(
        controls,
        sent.filter(([first]) => first >= 0x88),
      );
    }));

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
  it('masks the parts without modifying them', () =>
    assertProperty(
      { size, cut: fc.nat(5) },
      ({ size, cut }) => {
        const payload = createPayload(size);
        const frame = encodeFrame(opcodes.binary, [payload.subarray(0, cut), payload.subarray(cut)]);
        const keyAt = frame.length - size - 4;
        frame[1]! ^= 0x80;
        assert.deepEqual(frame.subarray(0, keyAt), buildHeader(0x82, size));
        assert.ok(payload.equals(frame.subarray(keyAt + 4).map((byte, index) => byte ^ frame[keyAt + (index % 4)]!)));
      },
      100,
    ));
});
