import { open } from 'node:fs/promises';
import { withFileErrors } from './fileError';
import { statRegularFile } from './readJson';

/**
 * Outer format of an archive. The 2020 preview servers wrote gzip; all later servers write S2. An archive that is
 * encrypted with age contains one of the two.
 */
type CompressionFormat = 's2' | 'gzip' | 'age';

const ageSignature = 'age-encryption.org/';

/**
 * Detects the compression format from the first bytes of a file. Returns undefined if it is none of them.
 *
 * @throws BackupError `fileAccess`
 */
export async function readCompressionFormat(path: string): Promise<CompressionFormat | undefined> {
  return detectCompressionFormat(await readLeadingBytes(path, ageSignature.length));
}

/** Detects the compression format from the given leading bytes. Returns undefined if it is none of them. */
export function detectCompressionFormat(leadingBytes: Buffer): CompressionFormat | undefined {
  const start = leadingBytes.toString('hex', 0, 4);
  if (start === 'ff060000') return 's2';
  if (leadingBytes.toString('latin1', 0, ageSignature.length) === ageSignature) return 'age';
  return start.startsWith('1f8b') ? 'gzip' : undefined;
}

/**
 * Reads up to `length` bytes from the start of a file.
 *
 * @throws BackupError `fileAccess`
 */
export async function readLeadingBytes(path: string, length: number): Promise<Buffer> {
  return await withFileErrors('read the file', path, async () => {
    await statRegularFile(path);
    const file = await open(path, 'r');
    try {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, 0);
      return buffer.subarray(0, bytesRead);
    } finally {
      await file.close();
    }
  });
}
