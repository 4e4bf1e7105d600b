import type { ArchiveFormat } from '../model';

/** Size of a stream from which the conversion saves more time than its preparation takes. */
const minConvertedBytes = 4 * 1024 * 1024;

/**
 * Returns whether an archive is converted for its upload just to save time. A server stores the messages of V2 one by one, which takes
 * four times as long as unpacking V1. However, it unpacks V1 readable on its disk, even if its store is encrypted.
 */
export function gainsFromV1(archive: { format: ArchiveFormat; bytes: number; isEncrypted: boolean }): boolean {
  return archive.format === 'v2' && archive.bytes >= minConvertedBytes && !archive.isEncrypted;
}
