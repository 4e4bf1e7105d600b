import { unzip, type UnzipFileInfo } from 'fflate';

/**
 * Returns the content of one file in a ZIP archive, or undefined if the file is missing, too large or unreadable. Does not
 * check the CRC, so the caller must have checked the archive's hash.
 */
export function readZipEntry(zip: Buffer, path: string, maxBytes: number): Promise<Uint8Array | undefined> {
  const filter = ({ name, originalSize }: UnzipFileInfo) => name === path && originalSize <= maxBytes;
  return new Promise((resolve) => unzip(zip, { filter }, (error, files) => resolve(error ? undefined : files[path])));
}
