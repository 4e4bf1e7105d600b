import { Semaphore } from '../../util/async/semaphore';

const mebibyte = 1024 * 1024;
/** Size of a part, unless the file needs larger ones. A file up to this size is uploaded in one request. */
export const standardPartBytes = 8 * mebibyte;
/** Maximum number of parts of one object in S3. */
const maxParts = 10_000;

/** Limits the memory of all uploads together. A larger part is uploaded alone. */
const memory = new Semaphore(4 * standardPartBytes);
const freeBuffers: Buffer[] = [];
let leases = 0;

/** Returns the size of the parts in which a file is uploaded. */
export function partBytesOf(fileBytes: number): number {
  return Math.max(standardPartBytes, Math.ceil(fileBytes / maxParts / mebibyte) * mebibyte);
}

/** Waits for memory and returns a buffer with arbitrary content. Buffers are reused while any upload is in progress. */
export async function leaseBuffer(bytes: number): Promise<{ buffer: Buffer; release: () => void }> {
  leases++;
  const releaseMemory = await memory.acquire(bytes);
  const isReusable = bytes >= standardPartBytes;
  const free = isReusable ? freeBuffers.pop() : undefined;
  const buffer = free?.length === bytes ? free : Buffer.allocUnsafeSlow(bytes);
  const release = () => {
    if (isReusable) freeBuffers.push(buffer);
    // The delay lets an upload lease its next buffer first.
    if (--leases === 0) setImmediate(() => leases === 0 && freeBuffers.splice(0));
    releaseMemory();
  };
  return { buffer, release };
}
