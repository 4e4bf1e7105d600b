import type { StreamInfo, StreamListing } from '../../model';
import { fenceNameOf } from '../../util/fenceName';
import { isOutage } from '../server/outages';
import type { DataBackupRun } from './backupRequest';
import type { SelectedStreams } from './backupStreams';
import type { StreamBackup } from './buildBackupManifest';
import { hasRewound } from './vanishedMessages';

/** Maximum number of times that a stream is taken again. An application may keep recreating it. */
const maxRetakes = 2;

type RevisitedRun = SelectedStreams & Pick<DataBackupRun, 'api' | 'reconnection' | 'request' | 'emit' | 'signal'>;

/**
 * Checks the streams that vanished or could not be read against a new listing. Takes those that exist again, and leaves out
 * those that an application has deleted, as if that had happened before the backup.
 */
export async function revisitMissedStreams(
  run: RevisitedRun,
  taken: StreamBackup[],
  take: (streams: StreamInfo[]) => Promise<StreamBackup[]>,
): Promise<StreamBackup[]> {
  const { api, request, emit, signal } = run;
  const named = new Set((request.selection ?? request).streams);
  let backups = taken;
  for (let retakes = 0; ; retakes += 1) {
    const missed = new Set(backups.filter(wasMissed).map(({ result }) => result.name));
    const listing = missed.size === 0 || signal.aborted ? undefined : await listUnlessWiped(run).catch(() => undefined);
    if (listing === undefined) return backups;
    for (const name of missed) if (listing.fences?.has(fenceNameOf(name))) missed.delete(name);
    // A server that has lost its disk starts a stream again, with its creation time but without its messages.
    for (const { config, created, state } of listing.streams) {
      const before = missed.has(config.name) && run.streams.find((each) => each.config.name === config.name);
      if (before && before.created === created && hasRewound(before.state, state)) missed.delete(config.name);
    }
    const present = listing.streams.filter(({ config }) => missed.has(config.name));
    if (present.length > 0 && retakes < maxRetakes) {
      for (const { config } of present)
        emit({
          kind: 'message',
          level: 'info',
          text: `Retrying the backup of stream ${config.name}, which is available again.`,
        });
      const retaken = new Map((await take(present)).map((each) => [each.result.name, each]));
      backups = backups.map((each) => retaken.get(each.result.name) ?? each);
      continue;
    }
    // A standalone server that restarts loses its memory streams, and skips those that it cannot load.
    if (listing.unsure || (!api.clustered && run.reconnection.hasChangedProcess)) return backups;
    for (const name of [...named, ...listing.missing, ...present.map(({ config }) => config.name)]) missed.delete(name);
    for (const name of missed)
      emit({
        kind: 'message',
        level: 'info',
        text: `Stream ${name} is left out, because it was deleted during the backup.`,
      });
    return backups.filter(({ result }) => !missed.has(result.name));
  }
}

/** A stream whose consumers were listed has had its retries during the transfer. */
function wasMissed({ result: { outcome, error }, info, consumers }: StreamBackup): boolean {
  if (outcome !== 'failed' || error === undefined) return false;
  return error.code === 'streamNotFound' ? info !== undefined : consumers === undefined && isOutage(error);
}

/** Returns undefined unless one of the account's streams has provably existed throughout the run. */
async function listUnlessWiped(run: RevisitedRun): Promise<StreamListing | undefined> {
  const { api, reconnection, streams, unselected = [] } = run;
  await reconnection.awaitSameServer('The backup');
  const listing = await api.listStreams();
  const earlier = new Map([...streams, ...unselected].map((info) => [info.config.name, info]));
  const hasSurvived = ({ config, created, state }: StreamInfo) => {
    const before = earlier.get(config.name);
    return before?.created === created && state.lastSeq >= before.state.lastSeq;
  };
  return listing.streams.some(hasSurvived) ? listing : undefined;
}
