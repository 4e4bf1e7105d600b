import type { FileSink } from './tarReader';
import { withinLimit } from '../bytes/limits';

/**
 * Creates a sink that buffers a small file and passes its contents to `whenDone`.
 *
 * @throws BackupError `limitExceeded`, before any memory is allocated.
 */
export function collectFile(size: number, max: number, whenDone: (bytes: Uint8Array) => void): FileSink {
  const content = new Uint8Array(withinLimit(size, max, 'its size in bytes'));
  let position = 0;
  return {
    write(bytes) {
      content.set(bytes, position);
      position += bytes.length;
    },
    end: () => whenDone(content),
  };
}

/**
 * Creates a sink that discards a file's contents.
 *
 * @throws BackupError `limitExceeded`
 */
export function ignoredFile(size: number, max: number): FileSink {
  withinLimit(size, max, 'its size in bytes');
  return { write: () => undefined, end: () => undefined };
}
