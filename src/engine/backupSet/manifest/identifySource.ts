import { basename, relative, sep } from 'node:path';
import { configFolder, dataFolder, manifestName, formatSetFolderName } from '../layout/layout';
import { joinPath, parentOf, resolvePath } from '../../storage/address';
import { pathExists, toFileProblem } from '../../storage/storedFiles';
import { isDriveRoot } from '../../util/paths';
import { ManifestCache } from './manifestCache';

/** Details by which users recognize a backup set. */
export interface SetIdentity {
  /** Absolute path of the set's folder. */
  path: string;
  /** Name of the context that was backed up. */
  context: string;
  /** Start time (RFC 3339, UTC). */
  started: string;
  /** Folder name, if the set was renamed. It distinguishes a copy from the original. */
  renamed?: string;
}

/** A restore source, with the details by which users recognize it. */
export interface IdentifiedSource {
  /** Absolute path of the source. */
  path: string;
  /** The set that is or contains the source. Absent for any other folder, and if the manifest is unreadable. */
  set?: SetIdentity;
}

/** Number of levels from a set to its deepest file: `data`, a stream's folder, the file. */
const maxDepthInSet = 3;

/** Identifies the set that is or contains a path. Reads the manifest, because the folder may have been renamed. */
export async function identifySource(source: string, manifests = new ManifestCache()): Promise<IdentifiedSource> {
  const path = resolvePath(source);
  const folder = await findEnclosingSet(path);
  const manifest =
    folder === undefined
      ? undefined
      : await manifests.read(folder).catch((error: unknown) => void toFileProblem(error));
  if (folder === undefined || manifest === undefined) return { path };
  const { context, started } = manifest;
  const name = basename(folder);
  const renamed =
    isDriveRoot(folder) || name.startsWith(formatSetFolderName(new Date(started))) ? {} : { renamed: name };
  return { path, set: { path: folder, context, started, ...renamed } };
}

/** Returns the folder with a manifest that is or contains a path. Does not check which program wrote the manifest. */
export async function findEnclosingSet(source: string): Promise<string | undefined> {
  const path = resolvePath(source);
  let folder = path;
  for (let level = 0; level <= maxDepthInSet; level += 1, folder = parentOf(folder)) {
    const [part] = relative(folder, path).split(sep);
    const isInSet = part === '' || part === configFolder || part === dataFolder || part === manifestName;
    if (isInSet && (await pathExists(joinPath(folder, manifestName)))) return folder;
  }
  return undefined;
}
