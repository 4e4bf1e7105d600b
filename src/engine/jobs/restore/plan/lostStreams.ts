import { BackupError } from '../../../errors';
import { describeLossEvidence, keptOfflineError, notKnownLostError } from '../../safety/deletionErrors';
import { checkPlacement } from '../checks/checkPlacement';
import type { TargetServer } from '../checks/targetServer';
import type { ListedAccount } from './listAfterElections';
import { rejectPlannedStream, type PlannedStream, type RestoreRequest } from './restorePlan';

/**
 * Plans the restore of a stream that exists in the cluster but for which no server responds. The name remains in use
 * until the existing stream is deleted, and that stream cannot be backed up first.
 */
export function planRestoreOverMissingStream(
  planned: PlannedStream,
  { existing, assumeLost = [] }: Pick<RestoreRequest, 'existing' | 'assumeLost'>,
  { listing, unreachable }: ListedAccount,
  server: TargetServer,
): PlannedStream {
  const { name, upload } = planned;
  const reject = (error: BackupError) => rejectPlannedStream(planned, error);
  const reason = Object.entries(listing.keptOffline ?? {}).find(([stream]) => stream === name)?.[1];
  if (reason !== undefined) return reject(keptOfflineError(name, reason));
  const found = unreachable.get(name);
  // A stream without a leader may hold messages.
  if (found === undefined || existing !== 'replace') return reject(nameTakenError(name));
  if (planned.action !== 'restore' || upload === undefined) return { ...planned, exists: true };
  if (!assumeLost.includes(name)) return reject(notKnownLostError(name, found));
  const lossWarning =
    `The existing stream will be deleted without a safety backup. ${describeLossEvidence(found)} ` +
    `Messages that are not in the backup are lost permanently, even if its servers return.`;
  return {
    ...planned,
    action: 'replace',
    exists: true,
    unanswered: true,
    consumersInUse: [],
    lossEvidence: found.kind,
    ...((upload.config.num_replicas ?? 1) > 1 ? { needsPlacementProbe: true } : {}),
    ...(checkPlacement(upload.config, server).length > 0 && { needsPlacementProof: true }),
    warnings: [lossWarning, ...planned.warnings],
  };
}

function nameTakenError(stream: string): BackupError {
  const text =
    `Stream ${stream} exists, but none of its servers replied. Start its servers, or wait for its leader election. ` +
    `If their data is lost, replace the stream.`;
  return new BackupError('streamExists', text, { option: 'existing' });
}
