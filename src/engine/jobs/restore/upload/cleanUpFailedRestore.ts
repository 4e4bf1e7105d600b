import { toBackupError } from '../../../errors';
import type { StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { LeftBehind } from '../../../results/runResults';
import type { RestoreTaskFailure } from '../../../transfer/threads/transferTasks';
import { isAssignedInCluster } from '../../server/findAssignedStream';
import { retryRequest } from '../../server/retryRequest';
import type { PlannedUpload } from '../plan/restorePlan';
import { holdsOnlyArchiveData, isLoadedFromExistingFiles, type PossibleLeftover } from './classifyLeftover';

/**
 * Checks what a failed restore left on the server, and deletes it if the user confirmed the cleanup. A V2 archive
 * leaves a partial stream that goes live, and a cluster may keep the name assigned although no server responds for it.
 * Deleting the stream removes either leftover. A stream that cannot be attributed to this restore, or that holds anything
 * that the archive lacks, is never deleted.
 *
 * @param leftover The leftover that the failure can have caused.
 * @param signal Aborts the requests. The result is then `unknown`.
 * @returns The leftover, or the stream if the server has loaded it from existing files.
 */
export async function cleanUpFailedRestore(
  api: JetStreamApi,
  upload: PlannedUpload,
  failure: RestoreTaskFailure,
  leftover: PossibleLeftover,
  confirmed: boolean,
  signal: AbortSignal,
): Promise<LeftBehind | StreamInfo> {
  if (leftover === 'nothing') return leftover;
  const stream = upload.config.name;
  const checkAndCleanUp = async (): Promise<LeftBehind | StreamInfo> => {
    const found = (await api.findStream(stream)) ?? ((await isAssignedInCluster(api, stream)) ? 'name' : undefined);
    if (found === undefined) return leftover === 'all' ? 'unknown' : 'nothing';
    if (found !== 'name' && isLoadedFromExistingFiles(found, upload, failure)) return found;
    const isFromThisRestore = leftover === 'part' && (found === 'name' || holdsOnlyArchiveData(found.state, upload));
    const isOpened =
      found !== 'name' && upload.openConfig && String(found.config.subjects) !== String(upload.config.subjects);
    if (!isFromThisRestore || isOpened) return 'unknown';
    if (!confirmed) return found === 'name' ? 'name' : 'partial';
    await deleteIfExists(api, stream);
    return 'nothing';
  };
  try {
    // For a confirmed cleanup, keep waiting for an unreachable server until the run closes the connection.
    const unreachableTimeoutMs = confirmed ? Infinity : undefined;
    return await retryRequest(
      api.connection,
      `Checking stream ${stream}`,
      signal,
      checkAndCleanUp,
      unreachableTimeoutMs,
    );
  } catch {
    return 'unknown';
  }
}

async function deleteIfExists(api: JetStreamApi, stream: string): Promise<void> {
  try {
    await api.deleteStream(stream);
  } catch (error) {
    if (toBackupError(error).code !== 'streamNotFound') throw error;
  }
}

/** Describes a leftover for the user, in sentences that follow an error message. */
export function describeLeftBehind(stream: string, leftover: LeftBehind): string {
  switch (leftover) {
    case 'nothing':
      return 'The upload left no partial stream on the server.';
    case 'partial':
      return `The server has an incomplete copy of stream ${stream}. Delete it before you restore it again.`;
    case 'name':
      return `The name ${stream} is still assigned in the cluster. Delete that stream before you restore it again, even if it does not appear to exist.`;
    case 'unknown':
      return (
        `It is unknown whether this restore left all or part of stream ${stream} on the server. Check the stream. If its ` +
        `messages match the backup, it came from this restore. Otherwise, it belongs to another client or has received other messages, and must not be deleted without a backup.`
      );
  }
}
