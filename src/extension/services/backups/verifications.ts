import { fileStamp, inParallel } from '../../../engine';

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
 * Verification results of backups that are not sets, such as those of the NATS CLI. The catalog stores those of sets. A
 * result lasts until the window closes or one of its files changes.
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
}

async function stampsOf(files: readonly string[]): Promise<Map<string, string>> {
  return new Map(await inParallel(files, filesAtOnce, async (file) => [file, await fileStamp(file)] as const));
}
