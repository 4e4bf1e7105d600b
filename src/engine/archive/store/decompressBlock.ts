import { loadWasm } from '../bytes/wasm';
import { crc32c, maskCrc } from '../s2/crc32c';
import { compressedChunk, storedChunk } from '../s2/s2Stream';
import { s2Header } from '../s2/writeS2';
import { hashSize } from '../v1/messageBlock';

/** `cmp`, and the number of the S2 algorithm. The uncompressed size and an S2 stream follow. */
const magic = Buffer.from('cmp\x01', 'latin1');
/** Uncompressed size of every chunk but the last, and its encoding at the start of a compressed chunk. */
const chunkBytes = 1024 * 1024;
const chunkLengthPrefix = Buffer.of(0x80, 0x80, 0x40);
/** A chunk starts with its type, a length of three bytes and a CRC. */
const chunkHeaderSize = 8;
/** The decoder's result for valid elements that do not fill the output, as in the last chunk. */
const shorterThanDeclared = 3;
/** Number of chunks with a wrong CRC after which the search for the next chunk ends, so that it takes linear time. */
const maxFailedChunks = 256;

/** Largest block that is read, before and after decompression. Servers write up to 8 MiB, and one message of 32 MiB. */
export const maxBlockBytes = 64 * 1024 * 1024;

export function isCompressedBlock(file: Buffer): boolean {
  return file.subarray(0, magic.length).equals(magic);
}

/**
 * Decompresses a message block. A damaged chunk is decoded as far as possible, because the checksums of the records show
 * which of its bytes are right. Never throws.
 */
export function decompressBlock(file: Buffer): Buffer {
  // The checksum of the last record is not compressed.
  const stream = file.subarray(0, Math.max(0, file.length - hashSize));
  const identifierAt = stream.subarray(0, 32).indexOf(s2Header);
  const parts: Uint8Array[] = [];
  let size = 0;
  let failures = 0;
  const decodeIfIntact = (at: number): Buffer | undefined => {
    if (failures >= maxFailedChunks || !mayBeChunk(stream, at)) return undefined;
    const { plain, isComplete } = decodeChunk(stream.subarray(at, endOf(stream, at)));
    if (isComplete && maskCrc(crc32c(plain, 0, plain.length)) === stream.readUint32LE(at + 4))
      return Buffer.from(plain);
    failures += 1;
    return undefined;
  };
  let damagedFrom = identifierAt < 0 ? 0 : identifierAt + s2Header.length;
  for (let at = damagedFrom; at <= stream.length && size < maxBlockBytes;) {
    const plain = decodeIfIntact(at);
    if (plain === undefined && at < stream.length) {
      at += 1;
      continue;
    }
    for (let from = damagedFrom; from < at && size < maxBlockBytes; size += chunkBytes) {
      // Adjacent chunks can be damaged, but have intact headers.
      const end =
        mayBeChunk(stream, from) && endOf(stream, from) < at && mayBeChunk(stream, endOf(stream, from))
          ? endOf(stream, from)
          : at;
      parts.push(Buffer.from(decodeChunk(stream.subarray(from, end)).plain));
      from = end;
    }
    if (plain === undefined) break;
    parts.push(plain);
    size += plain.length;
    damagedFrom = at = endOf(stream, at);
  }
  return Buffer.concat([...parts, file.subarray(stream.length)]);
}

function endOf(stream: Buffer, at: number): number {
  return at + 4 + stream.readUintLE(at + 1, 3);
}

/** Returns whether a full chunk, or the last one, may start at an offset. */
function mayBeChunk(stream: Buffer, at: number): boolean {
  const type = stream[at];
  if ((type !== compressedChunk && type !== storedChunk) || at + chunkHeaderSize > stream.length) return false;
  const end = endOf(stream, at);
  const body = at + chunkHeaderSize;
  if (end > stream.length || end <= body || end - body > 2 * chunkBytes) return false;
  if (end === stream.length) return true;
  if (type === storedChunk) return end - body === chunkBytes;
  return stream.subarray(body, body + chunkLengthPrefix.length).equals(chunkLengthPrefix);
}

/** Returns as much of a chunk's content as can be decoded, and whether that used all its bytes. Valid until the next call. */
function decodeChunk(chunk: Buffer): { plain: Uint8Array; isComplete: boolean } {
  const body = chunk.subarray(chunkHeaderSize, chunkHeaderSize + 2 * chunkBytes);
  if (chunk[0] === storedChunk) return { plain: body.subarray(0, chunkBytes), isComplete: body.length <= chunkBytes };
  // The declared length is not needed, and may be damaged. Its last byte has no continuation bit.
  const elementsAt = Math.min(body.findIndex((byte) => byte < 0x80) + 1, chunkLengthPrefix.length);
  const wasm = loadWasm();
  const from = wasm.addressOf(body, elementsAt, body.length);
  const target = wasm.decodeBufferAddress;
  const fault = wasm.call.decode(from, from + body.length - elementsAt, target, chunkBytes);
  const size = fault === 0 ? chunkBytes : Math.min(wasm.results[0]!, chunkBytes);
  return {
    plain: wasm.memory.subarray(target, target + size),
    isComplete: fault === 0 || fault === shorterThanDeclared,
  };
}
