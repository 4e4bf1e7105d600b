import { readFileFingerprint, inParallel } from '../../../engine/helpers';

/** Maximum number of files checked for changes concurrently. A backup can contain tens of thousands. */
export const maxConcurrentFileChecks = 16;

/** The known condition of a backup, or of one stream's data in it. */
export interface Condition {
  state: 'verified' | 'notVerified' | 'archived' | 'damaged';
  /** A sentence that explains the state or describes the problem. */
  reason: string;
  /** For an entire backup, a problem outside the files of its streams. */
  outside?: string;
  /** Present for a set that lacks anything that was requested. */
  isIncomplete?: true;
  /** Findings of verifications that make intact archives incomplete. Absent if there are none. */
  gaps?: readonly string[];
}

interface CachedVerification {
  condition: Condition;
  /** Fingerprints of the files that the result depends on, by path, as they were when the result was stored. */
  stamps: ReadonlyMap<string, string>;
}

/**
 * Verification results of backups that are not sets, such as those written by the NATS CLI. The catalog stores the
 * results for sets. A result is valid until the window closes or one of its files changes.
 */
export class VerificationResultCache {
  private readonly resultsByPath = new Map<string, CachedVerification>();

  /**
   * Stores a verification result.
   *
   * @param cacheKey Path of an archive, or of a backup's folder for a result that covers the entire backup.
   * @param files Absolute paths of the files that the result depends on. They do not need to exist.
   */
  async store(cacheKey: string, condition: Condition, files: readonly string[]): Promise<void> {
    this.resultsByPath.set(cacheKey, { condition, stamps: await readFileStamps(files) });
  }

  async find(cacheKey: string): Promise<Condition | undefined> {
    const found = this.resultsByPath.get(cacheKey);
    if (found === undefined) return undefined;
    const currentStamps = await readFileStamps([...found.stamps.keys()]);
    if ([...found.stamps].every(([file, stamp]) => currentStamps.get(file) === stamp)) return found.condition;
    // Another verification may have stored a newer result during the check.
    if (this.resultsByPath.get(cacheKey) === found) this.resultsByPath.delete(cacheKey);
    return undefined;
  }
}

async function readFileStamps(files: readonly string[]): Promise<Map<string, string>> {
  return new Map(
    await inParallel(files, maxConcurrentFileChecks, async (file) => [file, await readFileFingerprint(file)] as const),
  );
}
