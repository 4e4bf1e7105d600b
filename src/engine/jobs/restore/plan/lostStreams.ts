import { BackupError } from '../../../errors';
import { serverCodes } from '../../../nats/api/apiRequest';
import { countOf } from '../../../util/text/countOf';
import { optionName } from '../../../util/userTerms';
import type { UnreachableStream } from '../../server/awaitStreamLeader';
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
  if (found.kind !== 'peersOffline' && !assumeLost.includes(name)) return reject(notKnownLostError(name, found));
  const [placementWarning] = checkPlacement(upload.config, server);
  if (placementWarning !== undefined) {
    const text = `Stream ${name} will not be deleted, because the restore may fail. ${placementWarning}`;
    return reject(new BackupError('serverError', text, { option: 'tags', serverCode: serverCodes.noPeers }));
  }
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
    warnings: [lossWarning, ...planned.warnings],
  };
}

/** Returns the error for a stream whose data is intact on a server that does not load it. */
export function keptOfflineError(stream: string, reason: string): BackupError {
  const text =
    `Stream ${stream} cannot be replaced, because its server keeps it offline: ${reason}. Its data is still on that server. ` +
    `Upgrade the server, or restore under a new name.`;
  return new BackupError('streamExists', text, { serverCode: serverCodes.keptOffline });
}

/** Returns the error for a stream that has no leader, but that the cluster does not report as lost. */
export function notKnownLostError(stream: string, found: UnreachableStream): BackupError {
  const advice =
    found.kind === 'noQuorum'
      ? 'To keep them, start its other servers, or replacements under the same names. To discard them'
      : 'Start its servers and try again. If their data is lost';
  const text =
    `Stream ${stream} was not deleted, because it may still hold messages and cannot be backed up. ` +
    `${describeLossEvidence(found)} ${advice}, specify the stream in the option ` +
    `${optionName('assumeLost')} to delete it without a safety backup.`;
  return new BackupError('confirmationRequired', text, { option: 'assumeLost' });
}

function nameTakenError(stream: string): BackupError {
  const text =
    `Stream ${stream} exists, but none of its servers replied. Start its servers, or wait for its leader election. ` +
    `If their data is lost, replace the stream.`;
  return new BackupError('streamExists', text, { option: 'existing' });
}

function describeLossEvidence(found: UnreachableStream): string {
  switch (found.kind) {
    case 'peersOffline':
      return 'The cluster reports all its servers offline (10118).';
    case 'noReply':
      return 'It does not reply, but the cluster does not report its servers offline, which takes up to 4 minutes after a crash.';
    case 'unlisted':
      return `It holds ${countOf(found.info.state.messages, 'message')} but is missing from the cluster's listing, as after a failed restore.`;
    case 'noQuorum':
      return `It has no leader, but a running replica still holds ${countOf(found.info.state.messages, 'message')}.`;
  }
}
