import { BackupError, type PlainError } from '../../errors';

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
