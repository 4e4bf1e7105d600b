import type { Manifest } from '../../backupSet/manifest/manifest';
import { decodeDeployment, mayBeSameDeployment, type Deployment } from '../judgement/deployment';

/**
 * Returns whether a server may still have the files of a backup's missing stream, which a restore would overwrite. It does not
 * if the backup is from another server, was taken for the deletion of that stream, or is newer than the server's last start.
 *
 * @param isHandledLocally Whether the connected server, whose ID `live` has, is the one that stores the streams.
 */
export function mayKeepFilesOf(manifest: Manifest | undefined, live: Deployment, isHandledLocally: boolean): boolean {
  if (manifest?.safety === 'delete') return false;
  if (manifest?.verdict === undefined) return true;
  const origin = decodeDeployment(manifest.verdict['deployment']);
  if (isHandledLocally && origin.serverId === live.serverId) return false;
  return mayBeSameDeployment(origin, live) || origin.name === live.name;
}
