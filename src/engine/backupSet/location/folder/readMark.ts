/**
 * The read lock of a set on a full disk, where nothing can be created. The reader keeps the modification time of the
 * set's folder one day ahead, which needs neither a block nor an inode.
 */
import { stat, utimes } from 'node:fs/promises';

/** Lead of a mark over the current time. It is large enough to distinguish a mark from a clock that is wrong. */
const markLeadMs = 24 * 60 * 60_000;
/** Time after which a mark that was not refreshed expires. It also allows for clock skew between machines. */
const markTimeoutMs = 2 * 60_000;

/** One reader's mark on a set. Its methods never throw. */
export class ReadMark {
  /** The modification time that this reader wrote last. */
  private ownTime: number | undefined;
  /** The last modification time that this reader replaced, which can be the mark of another reader. */
  private otherTime = 0;

  constructor(private readonly set: string) {}

  async refresh(): Promise<void> {
    const time = await readModifiedTime(this.set);
    if (time === undefined) return;
    if (time !== this.ownTime) this.otherTime = time;
    await this.write(Date.now() + markLeadMs);
    this.ownTime = await readModifiedTime(this.set);
  }

  /** Removes this reader's mark, and leaves or reinstates that of another reader. */
  async remove(): Promise<void> {
    if (this.ownTime !== undefined && this.ownTime === (await readModifiedTime(this.set)))
      await this.write(this.otherTime);
  }

  private async write(time: number): Promise<void> {
    // The half keeps the conversion to seconds from rounding the time down to the previous millisecond.
    await utimes(this.set, new Date(), (time + 0.5) / 1000).catch(() => undefined);
  }
}

export async function hasReadMark(set: string): Promise<boolean> {
  return Math.abs(((await readModifiedTime(set)) ?? 0) - markLeadMs - Date.now()) < markTimeoutMs;
}

async function readModifiedTime(set: string): Promise<number | undefined> {
  return await stat(set).then(
    ({ mtimeMs }) => Math.floor(mtimeMs),
    () => undefined,
  );
}
