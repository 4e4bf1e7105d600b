/** Determines whether a server may still have the files of a missing stream, which a restore would overwrite. */
import type { Manifest } from '../../backupSet/manifest/manifest';
import type { Catalog } from '../catalog';
import { decodeDeployment, mayBeSameDeployment, type Deployment } from '../judgement/deployment';

/** Returns false if a backup is known to come from another server, or was taken for the deletion of its stream. */
export function mayKeepFilesOf(manifest: Manifest | undefined, live: Deployment): boolean {
  if (manifest?.safety === 'delete') return false;
  if (manifest?.verdict === undefined) return true;
  const origin = decodeDeployment(manifest.verdict['deployment']);
  return mayBeSameDeployment(origin, live) || origin.name === live.name;
}

/** Returns whether the last known event of a stream is a deletion that the user confirmed. */
export function wasDeletedByUser({ evidence, histories }: Catalog, stream: string): boolean {
  const last = evidence.observations
    .get(stream)
    ?.toSorted((a, b) => a.time - b.time)
    .at(-1);
  const backupTime = histories.get(stream)?.points.at(-1)?.time ?? 0;
  return last?.isConfirmed === true && last.sample === undefined && last.time >= backupTime;
}
