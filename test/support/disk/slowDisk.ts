import { closeSync, ftruncateSync, mkdirSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../../src/engine/errors';
import { asRoot } from './asRoot';

/** A separate file system whose writes can be blocked in the kernel, to simulate a slow disk. */
export interface SlowDisk {
  readonly folder: string;
  /** Flushes pending writes, then blocks all further writes until {@link thaw}. */
  freeze(): Promise<void>;
  thaw(): Promise<void>;
  /** Freezes and thaws the disk repeatedly until the signal aborts. The disk spends more time frozen than writable. */
  stutter(signal: AbortSignal): Promise<void>;
}

/**
 * Time in milliseconds that the disk is frozen and writable in each cycle of {@link SlowDisk.stutter}. A server aborts
 * a snapshot after 5 s without an acknowledgment.
 */
const frozenMs = 120;
const thawedMs = 60;

/**
 * Runs `body` with a disk of `megabytes` MiB. The disk is a mounted sparse file that is frozen with `fsfreeze`. This
 * requires Linux, loop devices, and either root or passwordless sudo. Check with {@link findSlowDiskSkipReason}.
 */
export async function withSlowDisk<T>(megabytes: number, body: (disk: SlowDisk) => Promise<T>): Promise<T> {
  const parentFolder = mkdtempSync(join(tmpdir(), 'slow-disk-'));
  const image = join(parentFolder, 'image');
  const folder = join(parentFolder, 'disk');
  try {
    createSparseFile(image, megabytes);
    mkdirSync(folder);
    const owner = `root_owner=${process.getuid?.() ?? 0}:${process.getgid?.() ?? 0}`;
    await asRoot('mkfs.ext4', '-q', '-F', '-E', `nodiscard,${owner}`, '-m', '0', '-O', '^has_journal', image);
    await asRoot('mount', '-o', 'loop', image, folder);
    const disk = new FreezableDisk(folder);
    try {
      return await body(disk);
    } finally {
      await disk.thaw();
      // A lazy unmount releases the folder even if a file is still open. The space is freed when that file is closed.
      await asRoot('umount', '--lazy', folder);
    }
  } finally {
    rmSync(parentFolder, { recursive: true, force: true });
  }
}

/** Returns the reason that this machine cannot provide a slow disk, or undefined if it can. */
export async function findSlowDiskSkipReason(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'a file system is frozen on Linux only';
  try {
    await withSlowDisk(8, async (disk) => {
      await disk.freeze();
      await disk.thaw();
    });
    return undefined;
  } catch (error) {
    return `a file system cannot be mounted and frozen here: ${messageOf(error).trim()}`;
  }
}

class FreezableDisk implements SlowDisk {
  private frozen = false;

  constructor(readonly folder: string) {}

  async freeze(): Promise<void> {
    this.frozen = true;
    await asRoot('fsfreeze', '--freeze', this.folder);
  }

  async thaw(): Promise<void> {
    if (!this.frozen) return;
    await asRoot('fsfreeze', '--unfreeze', this.folder);
    this.frozen = false;
  }

  async stutter(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.freeze();
      await delay(frozenMs);
      await this.thaw();
      await delay(thawedMs);
    }
  }
}

function createSparseFile(path: string, megabytes: number): void {
  const file = openSync(path, 'wx', 0o600);
  ftruncateSync(file, megabytes * 1024 * 1024);
  closeSync(file);
}
