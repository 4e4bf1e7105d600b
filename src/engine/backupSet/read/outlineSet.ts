import { joinPath } from '../../storage/address';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { dataFolder } from '../layout/layout';
import { dataFilesOf } from '../manifest/manifest';
import { readManifest } from '../manifest/manifestFile';
import type { BackupSource, SourceStream } from './source';

/**
 * Lists the streams of a set from its manifest alone. No stream's files are checked, so the result is only for display:
 * it has no configurations, states or problems.
 *
 * @throws BackupError in the same cases as `readManifest`.
 */
export async function outlineSet(path: string): Promise<BackupSource> {
  const manifest = await readManifest(path);
  const entries = manifest.streams.filter(({ folder }) => folder !== undefined);
  const streams = await mapYielding(entries, (manifestEntry): SourceStream => {
    const { name, archiveBytes, missingConsumers } = manifestEntry;
    const folder = joinPath(path, dataFolder, manifestEntry.folder ?? '');
    const archivePath = joinPath(path, dataFilesOf(manifest, manifestEntry).archive);
    return { name, folder, archivePath, archiveBytes, manifestEntry, missingConsumers };
  });
  return { kind: 'set', path, manifest, streams, isOutline: true };
}
