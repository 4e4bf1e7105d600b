import type { FileSink } from './tarReader';
import { requireWithinLimit } from '../bytes/limits';

/**
 * Creates a sink that buffers a small file and passes its contents to `onComplete`.
 *
 * @throws BackupError `limitExceeded`, before any memory is allocated.
 */
export function createBufferingSink(size: number, max: number, onComplete: (bytes: Uint8Array) => void): FileSink {
  const content = new Uint8Array(requireWithinLimit(size, max, 'its size in bytes'));
  let position = 0;
  return {
    write(bytes) {
      content.set(bytes, position);
      position += bytes.length;
    },
    end: () => onComplete(content),
  };
}

/**
 * Creates a sink that discards a file's contents.
 *
 * @throws BackupError `limitExceeded`
 */
export function createDiscardingSink(size: number, max: number): FileSink {
  requireWithinLimit(size, max, 'its size in bytes');
  return { write: () => undefined, end: () => undefined };
}
