import { BackupError, type PlainError } from '../../errors';
import { serverCodes } from '../../nats/api/apiRequest';
import { countOf } from '../../util/text/format';
import { optionName } from '../../util/userTerms';
import type { UnreachableStream } from '../server/streamAvailability';

/** Thrown if a delete request was sent but it is unknown whether it took effect. */
export class DeletionUnknownError extends BackupError {}

/**
 * Thrown if a cluster did not reply to a delete request. The stream still exists, but the request may take effect
 * later.
 */
export class DeletionPendingError extends DeletionUnknownError {}

/** Thrown if a safety backup may lack messages. Publishing during a snapshot can cause that. */
export class IncompleteBackupError extends BackupError {}

/** Thrown if a safety backup fails because the server sends a damaged snapshot or aborts it. */
export class DamagedStreamError extends IncompleteBackupError {
  constructor(stream: string, { message }: PlainError) {
    super(
      'notSupported',
      `Stream ${stream} may be damaged on the server, because its safety backup failed. ${message}`,
    );
  }
}

/**
 * Thrown if a step would have to wait for the user, another client or a server while the stream's intake is paused. The
 * deletion then ends the pause, and waits in its next attempt.
 */
export class MustNotWaitError extends BackupError {
  /** @param reason A clause, such as "another client is taking a snapshot". */
  constructor(stream: string, reason: string) {
    super('changedMeanwhile', `Stream ${stream} cannot stay paused, because ${reason}.`);
  }
}

export function unusableSafetyBackupError(stream: string, reason: string, details = ''): BackupError {
  const text = `The safety backup of stream ${stream} ${reason}. ${details}`;
  return new BackupError('notSupported', text.trimEnd());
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
      ? 'To keep them, start its other servers, or replace them as the recovery assessment advises. To discard them'
      : 'Start its servers and try again. If their data is lost';
  const text =
    `Stream ${stream} was not deleted, because it may still hold messages and cannot be backed up. ` +
    `${describeLossEvidence(found)} ${advice}, specify the stream in the option ` +
    `${optionName('assumeLost')} to delete it without a safety backup.`;
  return new BackupError('confirmationRequired', text, { option: 'assumeLost' });
}

export function describeLossEvidence(found: UnreachableStream): string {
  switch (found.kind) {
    case 'peersOffline':
      return 'The cluster reports all its servers offline (10118), as it also does during a restart.';
    case 'noReply':
      return 'It does not reply, but the cluster does not report its servers offline, which takes up to 4 minutes after a crash.';
    case 'unlisted':
      return `It holds ${countOf(found.info.state.messages, 'message')} but is missing from the cluster's listing, as after a failed restore.`;
    case 'noQuorum':
      return `It has no leader, but a running replica still holds ${countOf(found.info.state.messages, 'message')}.`;
  }
}
