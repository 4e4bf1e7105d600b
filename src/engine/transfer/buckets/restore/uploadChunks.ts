/** Maximum number of unacknowledged chunks. */
const maxChunksInFlight = 64;
/** Maximum total size of the unacknowledged chunks. */
const maxBytesInFlight = 2 * 1024 * 1024;

/**
 * Cuts content into chunks and publishes them in order, several at a time. Returns their number. Even after a failure,
 * it first waits for the chunks in flight, so that a following purge misses none.
 */
export async function uploadChunks(
  content: AsyncIterable<Uint8Array>,
  chunkBytes: number,
  publish: (chunk: Uint8Array) => Promise<void>,
): Promise<number> {
  const window = Math.min(maxChunksInFlight, Math.ceil(maxBytesInFlight / chunkBytes));
  const inFlight: Promise<void>[] = [];
  let count = 0;
  try {
    for await (const chunk of cutIntoChunks(content, chunkBytes)) {
      const published = publish(chunk);
      // The rejection is handled when the promise leaves the window.
      published.catch(() => undefined);
      count += 1;
      if (inFlight.push(published) >= window) await inFlight.shift();
    }
    await Promise.all(inFlight);
    return count;
  } finally {
    await Promise.allSettled(inFlight);
  }
}

async function* cutIntoChunks(content: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Uint8Array, void> {
  let rest: Uint8Array = new Uint8Array();
  for await (const bytes of content) {
    rest = rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
    for (; rest.length >= size; rest = rest.subarray(size)) yield rest.subarray(0, size);
  }
  if (rest.length > 0) yield rest;
}
