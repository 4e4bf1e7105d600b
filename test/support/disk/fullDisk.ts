import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCodeOf } from '../../../src/engine/disk/fileError';
import { asRootSync } from './asRoot';
import { findSlowDiskSkipReason, withSlowDisk } from './slowDisk';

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

/**
 * Ways in which a disk is full. Without a free block, tmpfs still creates folders and empty files, and ext4 only empty
 * files. Without a free inode, nothing can be created.
 */
export const shortages = [
  'tmpfs without a free block',
  'ext4 without a free block',
  'ext4 without a free inode',
] as const;
export type Shortage = (typeof shortages)[number];

let ext4SkipReason: Promise<string | undefined> | undefined;

export interface FillableDisk {
  folder: string;
  /** Uses up the remaining blocks or inodes. Returns a function that frees them. */
  fill: () => () => void;
}

/** Runs `body` with a small, empty file system. Skips the test if this machine cannot mount one. */
export async function withFillableDisk(
  test: Mocha.Context,
  shortage: Shortage,
  parent: string,
  body: (disk: FillableDisk) => Promise<void>,
): Promise<void> {
  const run = (folder: string) => body({ folder, fill: () => fill(folder, shortage) });
  const isTmpfs = shortage.startsWith('tmpfs');
  if (isTmpfs ? !canMount() : (await (ext4SkipReason ??= findSlowDiskSkipReason())) !== undefined) test.skip();
  await (isTmpfs ? withFullDisk(join(parent, 'disk'), 4, run) : withSlowDisk(4, ({ folder }) => run(folder)));
}

function fill(disk: string, shortage: Shortage): () => void {
  const folder = mkdtempSync(join(disk, 'filler-'));
  if (shortage.endsWith('inode')) repeatUntilFull((count) => writeFileSync(join(folder, `${count}`), ''));
  else {
    for (const size of [65_536, 1024])
      repeatUntilFull(() => appendFileSync(join(folder, `${size}`), Buffer.alloc(size), { flush: true }));
  }
  return () => rmSync(folder, { recursive: true });
}

function repeatUntilFull(allocate: (count: number) => void): void {
  try {
    for (let count = 0; ; count += 1) allocate(count);
  } catch (error) {
    if (systemErrorCodeOf(error) !== 'ENOSPC') throw error;
  }
}
