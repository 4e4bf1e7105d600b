/**
 * Layout of the module's memory. The size is fixed, but untouched pages use no physical memory. `index.ts` exports the
 * values that JavaScript needs.
 */

/** Address of the words that a function outputs in addition to its return value. */
export const resultsAt: u32 = 64;
/** Address of the 32-byte hash key, which is followed by the hash state. */
export const keyAt: u32 = 256;
export const stateAt: u32 = 288;
export const stateBytes: u32 = 128;
/**
 * Address of 16 bytes of ones followed by 16 zero bytes. A mask for the first `n` bytes starts `n` bytes before the
 * zeros.
 */
export const masksAt: u32 = 512;

/** Address of the eight 256-word CRC-32C lookup tables. */
export const crcTablesAt: u32 = 4096;
/** Address of the CRC-32C folding window. `foldRemainderAt` holds the bytes that remain after folding. */
export const foldWindowAt: u32 = 16384;
export const foldRemainderAt: u32 = 40960;

/**
 * Address of the output buffer for one block. It is followed by slack for 16-byte copies that read or write past its
 * end.
 */
export const plainAt: u32 = 65536;
export const plainBytes: u32 = 4 * 1024 * 1024;
export const slackBytes: u32 = 65536;
/** Address of the input buffer for data copied in from JavaScript, such as a compressed block or one record. */
export const broughtAt: u32 = plainAt + plainBytes + slackBytes;
export const broughtBytes: u32 = 32 * 1024 * 1024;

/** Address of the compressor's table of earlier positions, which has `2 ** matchTableBits` words. */
export const matchTableAt: u32 = broughtAt + broughtBytes + slackBytes;
export const matchTableBits: u32 = 14;
/** Address of the compressor's output buffer. */
export const encodedAt: u32 = matchTableAt + (4 << matchTableBits);
export const encodedBytes: u32 = 3 * 1024 * 1024;
