import type { Manifest } from '../../backupSet/manifest/manifest';
import type { StreamInfo } from '../../model';
import { decodeDeployment, hasOtherOwner, mayBeSameDeployment, type Deployment } from '../judgement/deployment';
import { decodeSample } from '../streamSample';

interface RestoredServer {
  deployment: Deployment;
  /** Whether the connected server, whose ID `deployment` has, is the one that stores the streams. */
  isHandledLocally: boolean;
  streams: readonly StreamInfo[];
}

/** Returns whether a backup is provably from this account of the running process, so that its missing streams were deleted, and not skipped. */
export function hasLoadedStreamsOf(manifest: Manifest | undefined, server: RestoredServer): boolean {
  const origin = decodeDeployment(manifest?.verdict?.['deployment']);
  return origin.owner !== undefined && server.deployment.owner !== undefined && isSameProcess(origin, server);
}

/** Counts an unknown account as the same one. */
function isSameProcess(origin: Deployment, { deployment: live, isHandledLocally }: RestoredServer): boolean {
  return isHandledLocally && origin.serverId === live.serverId && !hasOtherOwner(origin, live);
}

/**
 * Returns whether a server may still have the files of a backup's missing stream, which a restore would overwrite. It does not
 * if the backup is from another server, was taken for the deletion of that stream, or is newer than the server's last start.
 *
 * @param assumesSameServer Whether a server without a name counts as the backup's without further evidence.
 */
export function mayKeepFilesOf(
  manifest: Manifest | undefined,
  server: RestoredServer,
  assumesSameServer: boolean,
): boolean {
  const { deployment: live, streams } = server;
  if (manifest?.safety === 'delete') return false;
  if (manifest?.verdict === undefined) return true;
  const origin = decodeDeployment(manifest.verdict['deployment']);
  if (isSameProcess(origin, server)) return false;
  if (mayBeSameDeployment(origin, live) || origin.name === live.name) return true;
  // A server without a name has a new ID after its restart, so at another address only its streams identify it.
  if (![origin, live].every(({ name, serverId }) => name === serverId)) return false;
  const creationTimes = new Map(streams.map(({ config, created }) => [config.name, Date.parse(created)]));
  return (
    assumesSameServer ||
    manifest.streams.some(
      ({ name, sample = {} }) => creationTimes.get(name) === Date.parse(decodeSample(sample).created ?? ''),
    )
  );
}
