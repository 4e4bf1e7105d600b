import { createHash } from 'node:crypto';

const fenceNamePrefix = '_JETSTREAM_BACKUP_FENCE_';

/**
 * Returns the name of the temporary stream that guards a stream while it is replaced. Every machine and every release
 * must compute the same name. It contains a hash, because the stream's own name may already have the maximum length.
 */
export function fenceNameOf(stream: string): string {
  return fenceNamePrefix + createHash('sha256').update(stream).digest('hex').slice(0, 16);
}

export function isFenceName(stream: string): boolean {
  return stream.startsWith(fenceNamePrefix);
}
