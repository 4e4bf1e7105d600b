import { stat } from 'node:fs/promises';

/**
 * Returns a fingerprint that changes when the file is modified or replaced, or `absent` if the file cannot be accessed.
 */
export async function readFileFingerprint(file: string): Promise<string> {
  try {
    const { dev, ino, size, mtimeNs } = await stat(file, { bigint: true });
    return [dev, ino, size, mtimeNs].join(' ');
  } catch {
    return 'absent';
  }
}
