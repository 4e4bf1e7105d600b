// WebSocket framing (RFC 6455) for a byte stream. NATS ignores message boundaries, so the decoder passes on payload
// bytes as they arrive. WebSocket libraries deliver only complete messages, and nats-server puts all its pending data
// into one frame. On a slow network, a snapshot's chunks would then be acknowledged too late, and the server would abort.
import { randomFillSync } from 'node:crypto';

export const opcodes = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 } as const;

const knownOpcodes: readonly number[] = Object.values(opcodes);
const maxControlBytes = 125;
/** Size of a client's longest frame header, rounded up so that the payload can be masked four bytes at a time. */
const headerSpaceBytes = 16;

/** Encodes the parts as one masked frame. Does not modify them. */
export function encodeFrame(opcode: number, parts: readonly Uint8Array[]): Buffer {
  const size = parts.reduce((sum, part) => sum + part.length, 0);
  // Buffer.allocUnsafe aligns its slices to 8 bytes.
  const frame = Buffer.allocUnsafe(headerSpaceBytes + Math.ceil(size / 4) * 4);
  let at = headerSpaceBytes;
  for (const part of parts) {
    frame.set(part, at);
    at += part.length;
  }
  const keyAt = headerSpaceBytes - 4;
  randomFillSync(frame, keyAt, 4);
  const words = new Int32Array(frame.buffer, frame.byteOffset + keyAt, (frame.length - keyAt) / 4);
  const key = words[0] ?? 0;
  for (let index = 1; index < words.length; index += 1) words[index] = (words[index] ?? 0) ^ key;
  const lengthBytes = size < 126 ? 0 : size < 0x10000 ? 2 : 8;
  const start = keyAt - lengthBytes - 2;
  frame[start] = 0x80 | opcode;
  frame[start + 1] = 0x80 | (lengthBytes === 0 ? size : lengthBytes === 2 ? 126 : 127);
  if (lengthBytes === 2) frame.writeUInt16BE(size, start + 2);
  if (lengthBytes === 8) frame.writeBigUInt64BE(BigInt(size), start + 2);
  return frame.subarray(start, at);
}

/** Extracts the payload from the frames that a server sends. It buffers only headers and control frames. */
export class FrameDecoder {
  /** The incomplete header, or the incomplete control frame including its header. */
  private readonly pending = Buffer.alloc(2 + maxControlBytes);
  private pendingBytes = 0;
  /** Remaining payload bytes of the current data frame. */
  private remainingBytes = 0;

  /**
   * Creates a decoder for the start of a connection.
   *
   * @param onControl Receives each close, ping and pong frame. The payload is valid only until it returns.
   */
  constructor(private readonly onControl: (opcode: number, payload: Buffer) => void) {}

  /**
   * Removes the framing in place, and returns the slice of `bytes` that holds the payload.
   *
   * @throws Error if a frame is invalid. The remaining input cannot be parsed.
   */
  decode(bytes: Buffer): Buffer {
    let at = 0;
    let start = 0;
    let end = 0;
    while (at < bytes.length) {
      if (this.remainingBytes === 0) {
        this.pending[this.pendingBytes++] = bytes[at++] ?? 0;
        this.consumePending();
        continue;
      }
      const size = Math.min(this.remainingBytes, bytes.length - at);
      if (end === 0) start = end = at;
      else bytes.copyWithin(end, at, at + size);
      end += size;
      at += size;
      this.remainingBytes -= size;
    }
    return bytes.subarray(start, end);
  }

  /** Handles the buffered header or control frame if it is complete. */
  private consumePending(): void {
    if (this.pendingBytes < 2) return;
    const { pending } = this;
    // The opcode includes the reserved bits and the length includes the mask bit. A server must set none of them.
    const opcode = pending.readUInt8(0) & 0x7f;
    const length = pending.readUInt8(1);
    const isControl = opcode >= opcodes.close;
    if (!knownOpcodes.includes(opcode) || length > (isControl ? maxControlBytes : 127))
      throw new Error('the server sent an invalid WebSocket frame');
    const extraBytes = isControl ? length : length === 126 ? 2 : length === 127 ? 8 : 0;
    if (this.pendingBytes < 2 + extraBytes) return;
    this.pendingBytes = 0;
    if (isControl) return this.onControl(opcode, pending.subarray(2, 2 + length));
    this.remainingBytes =
      length === 126 ? pending.readUInt16BE(2) : length === 127 ? Number(pending.readBigUInt64BE(2)) : length;
  }
}
