import { basename, dirname, join, sep } from 'node:path';
import { dataFolder, isSetFolderName } from '../../backupSet/layout/layout';
import { changesOfSet, type SetChanges } from '../../backupSet/manifest/changesOfSet';
import { isPartial } from '../../backupSet/manifest/isPartial';
import type { Manifest } from '../../backupSet/manifest/manifest';
import { readManifest } from '../../backupSet/manifest/manifestFile';
import { inTurns } from '../../util/turns';
import type { RatedSet, RatedStream } from './retention';

/** What was found by verifying archives later: by their absolute paths, whether each is whole. */
export type Proved = ReadonlyMap<string, boolean>;

/** Two files of each stream: its archive and `backup.json`. */
const filesOfStream = 2;

/**
 * Looks what a set is worth: which streams it has, and of which everything shows that they are whole. Archives are not opened.
 *
 * @throws BackupError `fileAccess`, and what `readManifest` throws
 */
export async function rateSet(
  directory: string,
  proved: Proved = new Map(),
): Promise<RatedSet & { manifest: Manifest }> {
  const manifest = await readManifest(directory);
  const changes = await changesOfSet(directory);
  const doubtful = doubtfulFolders(directory, changes, proved);
  const counts = new Map<string, number>();
  await inTurns(manifest.files, ({ path }) => {
    const folder = path.slice(0, path.lastIndexOf('/'));
    counts.set(folder, (counts.get(folder) ?? 0) + 1);
  });
  const rated = await inTurns(manifest.streams, (stream): RatedStream[] => {
    const { name, outcome, folder = '' } = stream;
    // A partial backup must not take the place of a complete one.
    const isIntact = !changes.byStream.has(name) && !isPartial(stream);
    if (outcome === 'configurationOnly') return [{ name, holds: 'configuration', verified: isIntact }];
    if (outcome !== 'backedUp') return [];
    const isListed = counts.get(`${dataFolder}/${folder}`) === filesOfStream;
    return [{ name, holds: 'messages', verified: isListed && isIntact && !doubtful.has(folder) }];
  });
  return {
    directory,
    started: Date.parse(manifest.started),
    named: !isSetFolderName(basename(directory)),
    streams: rated.flat(),
    manifest,
  };
}

/** The folders of streams whose archives nobody proved as they are now, or which are known not to be whole. */
function doubtfulFolders(directory: string, { unproved }: SetChanges, proved: Proved): Set<string> {
  const open = [...unproved.keys()].filter((path) => proved.get(path) !== true);
  const data = join(directory, dataFolder) + sep;
  const bad = [...proved].flatMap(([path, isWhole]) => (!isWhole && path.startsWith(data) ? path : []));
  return new Set([...open, ...bad].map((path) => basename(dirname(path))));
}
