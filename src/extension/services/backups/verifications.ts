import { sep } from 'node:path';
import { fileStamp, inParallel } from '../../../engine';
import { isWithin } from '../isWithin';

/** Of so many the disk is asked together whether they are the same: a backup may have tens of thousands. */
export const filesAtOnce = 16;

/** What is known of a backup, or of one stream's data in it. */
export interface Condition {
  state: 'verified' | 'notVerified' | 'damaged';
  /** How it is known, or what is wrong: a sentence. */
  reason: string;
  /** Of a whole backup: what is wrong with it beyond its streams' own files. */
  outside?: string;
}

interface Remembered {
  condition: Condition;
  /** The files that it was found of, each with what the file system said of it then. */
  stamps: ReadonlyMap<string, string>;
}

/**
 * What was found by verifying since this window opened. It holds for the files that were read: as soon as one of them is
 * another file, or was written to, nothing is known any more.
 */
export class Verifications {
  private readonly remembered = new Map<string, Remembered>();

  /**
   * @param what the path of an archive, or of a backup's folder for the whole of it
   * @param files absolute paths; a file that is not there may be among them
   */
  async remember(what: string, condition: Condition, files: readonly string[]): Promise<void> {
    this.remembered.set(what, { condition, stamps: await stampsOf(files) });
  }

  async find(what: string): Promise<Condition | undefined> {
    const found = this.remembered.get(what);
    if (found === undefined) return undefined;
    const now = await stampsOf([...found.stamps.keys()]);
    if ([...found.stamps].every(([file, stamp]) => now.get(file) === stamp)) return found.condition;
    // Meanwhile another verification may have ended.
    if (this.remembered.get(what) === found) this.remembered.delete(what);
    return undefined;
  }

  /** A folder has another name now, and the same files. */
  move(from: string, to: string): void {
    const moved = (path: string) => (isWithin(path, from) ? to + path.slice(from.length) : path);
    for (const [what, { condition, stamps }] of [...this.remembered]) {
      if (!isWithin(what, from)) continue;
      this.remembered.delete(what);
      const files = new Map([...stamps].map(([file, stamp]) => [moved(file), stamp]));
      this.remembered.set(moved(what), { condition, stamps: files });
    }
  }

  /** What was found of archives in a folder and below, by their paths. */
  async below(folder: string): Promise<Map<string, Condition>> {
    const paths = [...this.remembered.keys()].filter((what) => what.startsWith(folder + sep));
    const found = await inParallel(paths, filesAtOnce, async (what) => {
      const condition = await this.find(what);
      return condition === undefined ? [] : [[what, condition] as const];
    });
    return new Map(found.flat());
  }

  /** What was found wrong with a backup beyond its streams' own files. */
  async outsideOf(backup: string): Promise<string | undefined> {
    return (await this.find(backup))?.outside;
  }
}

async function stampsOf(files: readonly string[]): Promise<Map<string, string>> {
  return new Map(await inParallel(files, filesAtOnce, async (file) => [file, await fileStamp(file)] as const));
}
