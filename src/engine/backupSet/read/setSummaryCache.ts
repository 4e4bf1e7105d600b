import { join } from 'node:path';
import { readFileFingerprint } from '../../disk/readFileFingerprint';
import { manifestName } from '../layout/layout';
import { readManifest } from '../manifest/manifestFile';
import { summarizeManifest, type SetSummary } from '../manifest/summarizeManifest';

/** Cache of set summaries. A manifest is reread only if its file has changed. */
export class SetSummaryCache {
  private readonly entries = new Map<string, { stamp: string; summary: SetSummary }>();

  /**
   * Returns the summary of a set.
   *
   * @throws BackupError in the same cases as `readManifest`.
   */
  async of(set: string): Promise<SetSummary> {
    const stamp = await readFileFingerprint(join(set, manifestName));
    const cached = this.entries.get(set);
    if (cached?.stamp === stamp) return cached.summary;
    this.entries.delete(set);
    const summary = summarizeManifest(await readManifest(set));
    this.entries.set(set, { stamp, summary });
    return summary;
  }
}
