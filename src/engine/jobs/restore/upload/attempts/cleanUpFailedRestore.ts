import type { StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { isStalledRestore } from '../../../../nats/api/serverTexts';
import type { NextStep } from '../../../../nextStep';
import type { LeftBehind } from '../../../../results/runResults';
import type { RestoreTaskFailure } from '../../../../transfer/threads/transferTasks';
import { neverAborted } from '../../../../util/async/abort';
import { isAssignedInCluster } from '../../../server/findAssignedStream';
import { isOutage } from '../../../server/outages';
import { retryRequest } from '../../../server/retryRequest';
import { awaitStreamLeader } from '../../../server/streamAvailability';
import { holdsOnlyArchiveData } from '../../plan/archiveData';
import type { UploadedStream } from '../../plan/copyUpload';
import { createCompletionStep } from '../../plan/partialStreams';
import { findBackupPath, type PlannedUpload, type RestorePlan } from '../../plan/restorePlan';
import { classifyLeftover, isLoadedFromExistingFiles } from './classifyLeftover';
import { outlastFailedServer } from './hiddenReplicas';
import { awaitEndOfRestore, removeUpload, type Cleanup } from './removeUpload';

/**
 * Checks what a failed restore left on the server, and deletes it. A V2 archive
 * leaves a partial stream that goes live, and a cluster may keep the name assigned although no server responds for it.
 * Deleting the stream removes either leftover. A stream that cannot be attributed to this restore, or that holds anything
 * that the archive lacks, is never deleted.
 *
 * @param signal Aborts the check. The result is then `unknown`.
 * @returns The leftover, or the stream if the server has loaded it from existing files.
 */
export async function cleanUpFailedRestore(
  api: JetStreamApi,
  upload: PlannedUpload,
  failure: RestoreTaskFailure,
  cleanup: Cleanup,
  signal: AbortSignal,
): Promise<LeftBehind | StreamInfo> {
  const leftover = classifyLeftover(failure, upload.summary.format, api.clustered);
  if (leftover === 'nothing') return leftover;
  const stream = upload.config.name;
  const failureTime = performance.now();
  // After a stall, the server still stores the rest of the block that it was reading.
  const isStall = isStalledRestore(failure.error);
  // A cluster keeps waiting for the next chunk, and then deletes any stream of that name, even the next upload.
  const isAbandoned = api.clustered && isOutage(failure.error) && leftover !== 'all';
  const check = async (): Promise<LeftBehind | StreamInfo> => {
    if (isStall || isAbandoned) {
      await awaitEndOfRestore(api, upload, { mayBeHidden: !isStall });
      await outlastFailedServer(api, upload, failureTime);
    }
    const found = (await api.findStream(stream)) ?? ((await isAssignedInCluster(api, stream)) ? 'name' : undefined);
    if (found === undefined) return leftover === 'all' ? 'unknown' : 'nothing';
    if (found === 'name') return leftover === 'part' ? 'name' : 'unknown';
    if (isLoadedFromExistingFiles(found, upload, failure)) return found;
    const isOpened = upload.openConfig && String(found.config.subjects) !== String(upload.config.subjects);
    return leftover === 'part' && holdsOnlyArchiveData(found.state, upload) && !isOpened ? 'partial' : 'unknown';
  };
  // For a confirmed cleanup, keep waiting for an unreachable server until the run closes the connection.
  const withRetries = <T>(abort: AbortSignal, work: () => Promise<T>) =>
    retryRequest(api.connection, `Checking stream ${stream}`, abort, work, cleanup.isConfirmed ? Infinity : undefined);
  try {
    const found = await withRetries(signal, check);
    if (found !== 'name' && found !== 'partial') return found;
    // A removal ends its pause before it reports a cancellation.
    const isRemoved = await withRetries(neverAborted, () =>
      removeUpload(api, upload, { ...cleanup, failureTime }),
    ).catch(() => false);
    return isRemoved ? 'nothing' : await check();
  } catch {
    return 'unknown';
  }
}

/** Returns the step that completes a stream whose leftover was kept. The step cannot repeat a new name or a filter. */
export async function listCompletionSteps(
  api: JetStreamApi,
  plan: RestorePlan,
  { name, upload, renamedFrom, filtered, mirroredSeq }: UploadedStream,
  failure: RestoreTaskFailure & { leftBehind: LeftBehind },
): Promise<NextStep[]> {
  if (renamedFrom !== undefined || filtered !== undefined) return [];
  const { config, summary } = upload;
  // A listing also lacks a stream whose server is only down, and that stream may have received messages.
  const isUnlisted = async () =>
    (await awaitStreamLeader(api, name, neverAborted, 0).catch(() => undefined))?.kind === 'unlisted';
  // A cluster never starts the leftover of a single replica, so it can neither receive a message nor be backed up.
  const isStopped =
    api.clustered &&
    (config.num_replicas ?? 1) === 1 &&
    (classifyLeftover(failure, summary.format, true) === 'part' || (isOutage(failure.error) && (await isUnlisted())));
  // A merge needs a pause. That was impossible for a `partial` leftover, unless it was kept for a mirror.
  const canPause = !isStopped && (failure.leftBehind !== 'partial' || mirroredSeq !== undefined);
  const condition = failure.leftBehind === 'unknown' ? ' if it came from this restore' : '';
  const step = createCompletionStep(findBackupPath(plan, upload), config, { canPause, condition });
  return [{ ...step, ...(isStopped && { assumeLost: [name] }) }];
}

/** Describes a leftover for the user, in sentences that follow an error message. */
export function describeLeftBehind(stream: string, leftover: LeftBehind): string {
  switch (leftover) {
    case 'nothing':
      return 'The upload left no partial stream on the server.';
    case 'partial':
      return `The server has an incomplete copy of stream ${stream}. Stop its publishers until you have restored all of it.`;
    case 'name':
      return `The name ${stream} is still assigned in the cluster. Delete that stream before you restore it again, even if it does not appear to exist.`;
    case 'unknown':
      return (
        `It is unknown whether this restore left all or part of stream ${stream} on the server. Check the stream. If its ` +
        `messages match the backup, it came from this restore. Otherwise, it belongs to another client or has received other messages, and must not be deleted without a backup.`
      );
  }
}
