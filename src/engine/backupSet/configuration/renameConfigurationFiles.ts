import { join } from 'node:path';
import { withFileErrors } from '../../disk/fileError';
import { isRenameTargetTaken } from '../../disk/replaceFile';
import { renameWithRetry } from '../../disk/retryWhileFileBusy';
import { listConfigurationFileNames } from '../layout/listFolder';
import {
  assignConsumerFileNameParts,
  consumerFileName,
  isConsumerPart,
  isStreamFileName,
  parseConfigurationFileName,
  streamFileName,
} from '../layout/names';
import { readConfigurationFile } from './readConfigurationFile';

/**
 * Renames files to their currently assigned names. Creating or deleting a stream `orders` alongside `ORDERS` changes
 * the file names of both (see `assignStreamFileNameParts`). A file left under its old name would be a second, ambiguous file
 * for the same stream. The same applies to consumers.
 *
 * @param folder Absolute path. The folder does not have to exist.
 * @param parts File name component of every stream in the account, from `assignStreamFileNameParts`.
 * @param consumers Names of all durable consumers, by stream. Files of other streams are not renamed.
 * @returns The new file names.
 * @throws BackupError `fileAccess`
 */
export async function renameConfigurationFiles(
  folder: string,
  parts: ReadonlyMap<string, string>,
  consumers: ReadonlyMap<string, ReadonlySet<string>>,
): Promise<Set<string>> {
  const files = await listConfigurationFileNames(folder);
  const streams = new Map([...parts].map(([stream, part]) => [part, stream]));
  const renames = new Map<string, string>();
  for (const file of files) {
    const { stream: part, consumer } = parseConfigurationFileName(file) ?? {};
    if (part === undefined || consumer !== undefined || streams.has(part)) continue;
    const stream = await readEntityName(folder, file, 'stream');
    const currentPart = stream === undefined || !consumers.has(stream) ? undefined : parts.get(stream);
    if (stream === undefined || currentPart === undefined || !isStreamFileName(file, stream)) continue;
    const name = streamFileName(currentPart);
    // If a file in another case has the name, the consumer files must keep their names too, or they would lose their stream.
    if (!files.includes(name) && (await isTaken(folder, file, name))) continue;
    streams.set(part, stream);
    renames.set(file, name);
  }
  const consumerParts = new Map<string, Map<string, string>>();
  for (const file of files) {
    const { stream: streamPart = '', consumer: part } = parseConfigurationFileName(file) ?? {};
    const stream = streams.get(streamPart);
    const live = stream === undefined ? undefined : consumers.get(stream);
    if (part === undefined || stream === undefined || live === undefined) continue;
    const assigned = consumerParts.get(stream) ?? assignConsumerFileNameParts(live);
    consumerParts.set(stream, assigned);
    const currentPart =
      assigned.get(part) === part ? part : await findCurrentConsumerPart(folder, file, part, assigned);
    const name = consumerFileName(parts.get(stream) ?? streamPart, currentPart);
    if (name !== file) renames.set(file, name);
  }
  return await applyRenames(folder, renames);
}

/** Returns the consumer's current file name component. A deleted consumer keeps its existing one. */
async function findCurrentConsumerPart(
  folder: string,
  file: string,
  part: string,
  assigned: Map<string, string>,
): Promise<string> {
  const consumer = await readEntityName(folder, file, 'consumer');
  return consumer !== undefined && isConsumerPart(part, consumer) ? (assigned.get(consumer) ?? part) : part;
}

async function readEntityName(folder: string, file: string, kind: 'stream' | 'consumer'): Promise<string | undefined> {
  const read = await readConfigurationFile(join(folder, file));
  if (!('parsed' in read) || read.parsed.form !== 'plain' || read.parsed.kind !== kind) return undefined;
  return read.parsed.name;
}

/** Renames files without overwriting any. If both names exist, the user has to decide which file to keep. */
async function applyRenames(folder: string, renames: Map<string, string>): Promise<Set<string>> {
  const renamed = new Set<string>();
  for (const [from, to] of renames) {
    if (await isTaken(folder, from, to)) continue;
    const path = join(folder, from);
    await withFileErrors('rename the file', path, () => renameWithRetry(path, join(folder, to)));
    renamed.add(to);
  }
  return renamed;
}

async function isTaken(folder: string, from: string, to: string): Promise<boolean> {
  return await withFileErrors('rename the file', join(folder, from), () => isRenameTargetTaken(folder, from, to));
}
