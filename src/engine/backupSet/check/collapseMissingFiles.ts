import { BackupError } from '../../errors';
import { joinPath } from '../../storage/address';
import { EventLoopYielder } from '../../util/async/eventLoopYielder';
import { groupDigits } from '../../util/text/format';
import { manifestName } from '../layout/layout';
import { listFolderIfExists } from '../layout/listFolder';
import { createStreamLookup, type Manifest, type ManifestFileEntry } from '../manifest/manifest';

/** Number of missing files that are reported individually. After that, one is reported for each further stream. */
const maxReportedMissingFiles = 1000;

/** The files to check, and one problem that stands for the missing files that were left out. */
interface CollapsedFiles {
  files: readonly ManifestFileEntry[];
  summary: { path: string; problem: BackupError }[];
}

/**
 * Leaves out missing files beyond {@link maxReportedMissingFiles}, because a request and an error for each would take
 * minutes. Every stream that lacks a file keeps at least one, so each affected stream is still reported.
 *
 * @param files The files of the manifest that the caller wants to check.
 */
export async function collapseMissingFiles(
  set: string,
  { streams }: Partial<Pick<Manifest, 'streams'>>,
  files: readonly ManifestFileEntry[],
): Promise<CollapsedFiles> {
  if (streams === undefined || files.length <= maxReportedMissingFiles) return { files, summary: [] };
  const listings = new FolderListings(set);
  const streamOf = createStreamLookup({ streams });
  const affected = new Set<string | undefined>();
  const kept: ManifestFileEntry[] = [];
  const yielder = new EventLoopYielder();
  let missing = 0;
  for (const file of files) {
    await yielder.yieldIfDue();
    if (await listings.isMissing(file.path)) {
      const stream = streamOf(file.path);
      if (++missing > maxReportedMissingFiles && affected.has(stream)) continue;
      affected.add(stream);
    }
    kept.push(file);
  }
  if (kept.length === files.length) return { files, summary: [] };
  const message =
    `${groupDigits(missing)} files that ${joinPath(set, manifestName)} lists do not exist. Only some of them are ` +
    'reported individually. Copy the backup set again, or use another backup.';
  return { files: kept, summary: [{ path: manifestName, problem: new BackupError('fileAccess', message) }] };
}

/** Finds missing files with one listing per folder. */
class FolderListings {
  /** Normalized names by relative folder path. Undefined if the folder could not be listed. */
  private readonly names = new Map<string, Set<string> | undefined>();

  constructor(private readonly root: string) {}

  /** Returns true only if the file certainly does not exist. */
  async isMissing(path: string): Promise<boolean> {
    let folder = '';
    for (const name of path.split('/')) {
      if (!this.names.has(folder)) this.names.set(folder, await this.list(folder));
      const names = this.names.get(folder);
      if (names === undefined) return false;
      if (!names.has(normalizeName(name))) return true;
      folder += `${name}/`;
    }
    return false;
  }

  private async list(folder: string): Promise<Set<string> | undefined> {
    const listing = await listFolderIfExists(joinPath(this.root, folder));
    if (listing === undefined || 'problem' in listing) return undefined;
    return new Set([...listing.files, ...listing.folders, ...listing.linkedFolders].map(normalizeName));
  }
}

/** Normalizes a name as the most tolerant file systems do, which ignore case and Unicode composition. */
function normalizeName(name: string): string {
  return name.normalize().toLowerCase();
}
