import { open, stat } from 'node:fs/promises';
import { withFileErrors } from '../../disk/fileError';

/** Describes a file's type from its first bytes, as a phrase that completes "This is …". */
export async function describeFileType(path: string): Promise<string> {
  const found = await stat(path);
  if (!found.isFile()) return 'a special file';
  const headerHex = await withFileErrors('read the file', path, async () => {
    const file = await open(path, 'r');
    try {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(10), 0, 10, 0);
      return buffer.toString('hex', 0, bytesRead);
    } finally {
      await file.close();
    }
  });
  if (headerHex.startsWith('ff060000')) return 'an archive file';
  if (headerHex.startsWith('1f8b')) return 'a gzip file';
  return headerHex.startsWith('7b') ? 'a JSON file' : 'a file';
}
