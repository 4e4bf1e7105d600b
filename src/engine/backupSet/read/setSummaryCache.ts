import { join } from 'node:path';
import { fileStamp } from '../../disk/fileStamp';
import { manifestName } from '../layout/layout';
import { readManifest } from '../manifest/manifestFile';
import { summarize, type SetSummary } from '../manifest/summarize';

/** Cache of set summaries. A manifest is reread only if its file has changed. */
export class SetSummaryCache {
  private readonly known = new Map<string, { stamp: string; summary: SetSummary }>();

  /**
   * Returns the summary of a set.
   *
   * @throws BackupError in the same cases as `readManifest`.
   */
  async of(set: string): Promise<SetSummary> {
    const stamp = await fileStamp(join(set, manifestName));
    const known = this.known.get(set);
    if (known?.stamp === stamp) return known.summary;
    this.known.delete(set);
    const summary = summarize(await readManifest(set));
    this.known.set(set, { stamp, summary });
    return summary;
  }
}
