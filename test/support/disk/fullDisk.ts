import { mkdirSync } from 'node:fs';
import { asRootSync } from './asRoot';

/**
 * Runs `body` with a folder on a separate file system of `megabytes` MiB. Mounting it requires Linux, and either root
 * or passwordless sudo, as on hosted CI runners. Check with {@link canMount}.
 */
export async function withFullDisk(
  folder: string,
  megabytes: number,
  body: (folder: string) => Promise<void>,
): Promise<void> {
  mkdirSync(folder);
  asRootSync('mount', '-t', 'tmpfs', '-o', `size=${megabytes}m,mode=0777`, 'tmpfs', folder);
  try {
    await body(folder);
  } finally {
    asRootSync('umount', folder);
  }
}

/** Returns whether tests can mount a small file system on this machine. */
export function canMount(): boolean {
  if (process.platform !== 'linux') return false;
  try {
    asRootSync('unshare', '--mount', 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt');
    return true;
  } catch {
    return false;
  }
}
