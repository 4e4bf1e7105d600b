import type { Manifest } from '../../backupSet/manifest/manifest';
import { decodeDeployment, mayBeSameDeployment, type Deployment } from '../judgement/deployment';

/**
 * Returns whether a server may still have the files of a backup's missing stream, which a restore would overwrite. It does not
 * if the backup is from another server, or was taken for the deletion of that stream.
 */
export function mayKeepFilesOf(manifest: Manifest | undefined, live: Deployment): boolean {
  if (manifest?.safety === 'delete') return false;
  if (manifest?.verdict === undefined) return true;
  const origin = decodeDeployment(manifest.verdict['deployment']);
  return mayBeSameDeployment(origin, live) || origin.name === live.name;
}
