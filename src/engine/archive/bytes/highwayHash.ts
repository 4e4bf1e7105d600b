import { createHash } from 'node:crypto';
import { loadWasm } from './wasm';

/** Number of bytes that the hash state consumes per round. */
const packetSize = 32;
const hashSize = 8;
/** Number of bytes copied per call, so that only a small part of the WebAssembly input buffer is ever touched. */
const sliceSize = 64 * 1024;

/**
 * Computes the HighwayHash-64 of `bytes`. Returns the eight bytes in the order that NATS stores them (little-endian).
 */
export function hash64(key: Uint8Array, bytes: Uint8Array): Uint8Array {
  const hash = new RunningHash(key);
  hash.append(bytes);
  return hash.digest();
}

/** Computes a HighwayHash-64 incrementally. */
export class RunningHash {
  private readonly state: Uint8Array;
  /** Buffered bytes that do not fill a packet yet. */
  private readonly partialPacket = new Uint8Array(packetSize);
  private partialPacketBytes = 0;

  constructor(key: Uint8Array) {
    const wasm = loadWasm();
    wasm.beginHash(key);
    this.state = wasm.state.slice();
  }

  append(bytes: Uint8Array): void {
    let at = 0;
    if (this.partialPacketBytes > 0) {
      at = Math.min(bytes.length, packetSize - this.partialPacketBytes);
      this.partialPacket.set(bytes.subarray(0, at), this.partialPacketBytes);
      this.partialPacketBytes += at;
      if (this.partialPacketBytes < packetSize) return;
      this.hashPackets(this.partialPacket);
    }
    const end = at + ((bytes.length - at) & -packetSize);
    for (; at < end; at += sliceSize) this.hashPackets(bytes.subarray(at, Math.min(end, at + sliceSize)));
    at = end;
    this.partialPacket.set(bytes.subarray(at));
    this.partialPacketBytes = bytes.length - at;
  }

  /** Returns the hash of all bytes appended so far. */
  digest(): Uint8Array {
    const wasm = loadWasm();
    wasm.state.set(this.state);
    wasm.call.endHash(wasm.addressOf(this.partialPacket, 0, this.partialPacketBytes), this.partialPacketBytes);
    return new Uint8Array(wasm.results.buffer, wasm.results.byteOffset, hashSize).slice();
  }

  private hashPackets(packets: Uint8Array): void {
    const wasm = loadWasm();
    wasm.state.set(this.state);
    wasm.call.addToHash(wasm.addressOf(packets, 0, packets.length), packets.length);
    this.state.set(wasm.state);
  }
}

function deriveHashKey(text: string): Uint8Array {
  return createHash('sha256').update(text).digest();
}

/** Hash keys of the file store. Each is derived from the stream name. */
export const hashKeys = {
  /** Key for the stream's `meta.inf` and `index.db`. */
  stream: (stream: string): Uint8Array => deriveHashKey(stream),
  block: (stream: string, index: number): Uint8Array => deriveHashKey(`${stream}-${index}`),
  consumer: (stream: string, consumer: string): Uint8Array => deriveHashKey(`${stream}/${consumer}`),
};
