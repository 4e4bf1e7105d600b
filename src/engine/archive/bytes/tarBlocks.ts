export const tarBlockSize = 512;

/** Returns the zero bytes that fill the last block of a file of `size` bytes. */
export function createTarPadding(size: number): Uint8Array {
  return new Uint8Array(-size & (tarBlockSize - 1));
}
