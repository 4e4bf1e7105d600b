import { archiveDamagedError } from '../bytes/archiveErrors';
import { loadWasm } from '../bytes/wasm';

/** Uncompressed length of a block, and the number of bytes that encode this length. */
interface BlockLength {
  length: number;
  prefixBytes: number;
}

/**
 * Reads the length prefix of an S2 block, which has at most five bytes.
 *
 * @throws BackupError `archiveDamaged`
 */
export function readBlockLength(source: Uint8Array, start: number, end: number): BlockLength {
  let length = 0;
  for (let used = 0; used < 5 && start + used < end; used++) {
    const byte = source[start + used]!;
    length += (byte & 0x7f) * 2 ** (7 * used);
    if (byte < 0x80) return { length, prefixBytes: used + 1 };
  }
  throw archiveDamagedError('the length of a compressed block is unreadable');
}

/** Descriptions of the invalid element, indexed by the error code of the WebAssembly decoder. */
const faultDescriptions = ['', 'a literal', 'a copy'];

/**
 * Decodes the S2 block in `source[start..end)`, excluding its length prefix, into exactly `length` bytes (at most 4
 * MiB). The result is valid until the next block is decoded.
 *
 * @throws BackupError `archiveDamaged` if an element overruns the input or output, or copies from before the start of
 * the output.
 */
export function decodeBlock(source: Uint8Array, start: number, end: number, length: number): Uint8Array {
  const wasm = loadWasm();
  const { decodeBufferAddress: at } = wasm;
  const from = wasm.addressOf(source, start, end);
  const fault = wasm.call.decode(from, from + end - start, at, length);
  if (fault === 0) return wasm.memory.subarray(at, at + length);
  const outputOffset = wasm.results[0]!;
  if (fault === faultDescriptions.length)
    throw archiveDamagedError(`a compressed block contains ${outputOffset} bytes instead of ${length}`);
  throw archiveDamagedError(
    `a compressed block is corrupt: ${faultDescriptions[fault]} at byte ${outputOffset} is out of bounds`,
  );
}

/**
 * Copies `source[start..end)` (at most 4 MiB) into the output buffer of {@link decodeBlock}. Data outside WebAssembly
 * memory would have to be copied in for every later call.
 */
export function copyStoredBlock(source: Uint8Array, start: number, end: number): Uint8Array {
  const { memory, decodeBufferAddress: at } = loadWasm();
  memory.set(source.subarray(start, end), at);
  return memory.subarray(at, at + end - start);
}
