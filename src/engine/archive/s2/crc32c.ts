import { loadWasm } from '../bytes/wasm';

/** Computes the unsigned CRC-32C (Castagnoli) of `bytes[start..end)`, which must not exceed 32 MiB. */
export function crc32c(bytes: Uint8Array, start: number, end: number): number {
  const wasm = loadWasm();
  return wasm.call.crc32c(wasm.addressOf(bytes, start, end), end - start) >>> 0;
}

/** Masks a CRC as S2 stores it. Masking keeps a CRC effective for data that itself contains CRCs. */
export function maskCrc(crc: number): number {
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
}
