import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join, relative, sep } from 'node:path';
import { ConfigurationReader } from '../../../engine';
import { isInsideFolder } from '../../../engine/helpers';

/**
 * Suggests the configuration folder of a context from one of its files or folders. Returns undefined if a folder's name
 * indicates that the suggestion would include the files of another context.
 *
 * @param root Absolute path of the workspace folder that contains the source.
 */
export async function suggestFolder(
  source: string,
  root: string,
  context: string,
  otherContexts: readonly string[],
): Promise<string | undefined> {
  const nearest = await findNearestFolder(source);
  if (nearest === undefined || !isInsideFolder(root, nearest)) return undefined;
  const segments = relative(root, nearest).split(sep);
  const depth = segments.lastIndexOf(context) + 1;
  const named = join(root, ...segments.slice(0, depth));
  const folder = depth > 0 && (await hasFilesOutside(named, nearest)) ? named : nearest;
  const names = [...segments.slice(depth), ...(await readdir(folder).catch(() => []))];
  return names.some((name) => otherContexts.includes(name)) ? undefined : folder;
}

/** Returns a folder itself, or the folder of a JSON file, such as `nats` for `nats/consumers/ORDERS/new.json`. */
async function findNearestFolder(source: string): Promise<string | undefined> {
  if ((await stat(source).catch(() => undefined))?.isDirectory()) return source;
  if (!/\.json$/i.test(source)) return undefined;
  const folder = dirname(source);
  const parent = dirname(folder);
  if (/^consumers$/i.test(basename(parent))) return dirname(parent);
  return /^(streams|consumers)$/i.test(basename(folder)) ? parent : folder;
}

async function hasFilesOutside(folder: string, subfolder: string): Promise<boolean> {
  if (folder === subfolder) return false;
  const contents = await new ConfigurationReader(folder).read().catch(() => undefined);
  return contents?.configurations.some(({ file }) => !isInsideFolder(subfolder, file)) ?? false;
}
