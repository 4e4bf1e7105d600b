import { isRemote, resolvePath } from '../../storage/address';
import { raceWithAbort } from '../../util/async/abort';
import { toFileProblem } from '../layout/storedFiles';
import { readManifest } from '../manifest/manifestFile';
import { inspectSource } from './inspectSource';
import { readListedStreams } from './readSet';
import type { BackupSource } from './source';

/**
 * Inspects a source like {@link inspectSource}, for a caller that needs only some streams. If a remote set has all of
 * them, the other streams are omitted, because each costs two requests.
 *
 * @param names The required streams. Undefined for all streams.
 */
export async function inspectStreams(
  source: string,
  names: readonly string[] | undefined,
  signal?: AbortSignal,
): Promise<BackupSource> {
  if (!isRemote(source) || names === undefined) return await inspectSource(source, signal);
  const part = await raceWithAbort(readPartOfSet(resolvePath(source), new Set(names)), signal, 'Reading the backup');
  return part ?? (await inspectSource(source, signal));
}

async function readPartOfSet(path: string, names: ReadonlySet<string>): Promise<BackupSource | undefined> {
  const manifest = await readManifest(path).catch((error: unknown) => void toFileProblem(error));
  const entries = manifest?.streams.filter(({ name, folder }) => folder !== undefined && names.has(name));
  if (manifest === undefined || entries?.length !== names.size) return undefined;
  return { kind: 'set', path, manifest, streams: await readListedStreams(path, manifest, entries) };
}
