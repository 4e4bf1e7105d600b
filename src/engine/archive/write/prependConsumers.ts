import type { ArchivedConsumer } from '../bytes/consumerState';
import { CompressedTarWriter } from './compressedTarWriter';

/**
 * Adds consumers to a V1 archive for an upload. A server unpacks the files in any order and reads concatenated S2 streams as
 * one, so the consumers come first, and the archive follows without being decompressed.
 *
 * @param stream Name that the stream is restored under.
 */
export async function* prependConsumers(
  chunks: AsyncIterable<Uint8Array>,
  stream: string,
  consumers: readonly ArchivedConsumer[],
): AsyncGenerator<Uint8Array, void, undefined> {
  if (consumers.length > 0) {
    const prefix: Uint8Array[] = [];
    const tar = new CompressedTarWriter((bytes) => void prefix.push(new Uint8Array(bytes)));
    for (const consumer of consumers) tar.writeConsumer(stream, consumer);
    tar.flush();
    yield* prefix;
  }
  yield* chunks;
}
