import { BackupError, type PlainError } from '../../errors';

/** Thrown if a delete request was sent but it is unknown whether it took effect. */
export class DeletionUnknownError extends BackupError {}

/**
 * Thrown if a cluster did not reply to a delete request. The stream still exists, but the request may take effect
 * later.
 */
export class DeletionPendingError extends DeletionUnknownError {}

/** Thrown if a safety backup fails because the server sends a damaged snapshot or aborts it. */
export class DamagedStreamError extends BackupError {
  constructor(stream: string, { message }: PlainError) {
    super(
      'notSupported',
      `Stream ${stream} may be damaged on the server, because its safety backup failed. ${message}`,
    );
  }
}
