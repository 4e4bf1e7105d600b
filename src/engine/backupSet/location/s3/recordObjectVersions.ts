import type { FileStates } from '../location';
import { hasManifestObject, isSameObject, readUploadState, writeUploadMarker } from './uploadMarker';
import type { Manifest } from '../../manifest/manifest';

/**
 * Records the ETags of a remote set whose files all match the manifest, so that later checks need no download. Never
 * throws, because the credentials may be read-only.
 *
 * @param states The states from before the files were read. An object that was replaced since then stays unverified.
 * @returns The error if the record could not be written.
 */
export async function recordObjectVersions(set: string, { files }: Manifest, states: FileStates): Promise<unknown> {
  const objects = new Map(
    files.flatMap(({ path }) => {
      const state = states.get(path);
      return state === undefined ? [] : [[path, state] as const];
    }),
  );
  try {
    const { condition, recorded } = await readUploadState(set);
    if (condition !== 'listed' || [...objects].every(([path, state]) => isSameObject(state, recorded.get(path))))
      return undefined;
    await writeUploadMarker(set, { state: 'complete', objects });
    // After a concurrent deletion, a complete marker would make the prefix look like a damaged set.
    if (!(await hasManifestObject(set))) await writeUploadMarker(set, { state: 'incomplete', objects });
    return undefined;
  } catch (error) {
    return error;
  }
}
