import { BackupError } from '../../errors';

/** Thrown if a delete request was sent but it is unknown whether it took effect. */
export class DeletionUnknownError extends BackupError {}

/**
 * Thrown if a cluster did not reply to a delete request. The stream still exists, but the request may take effect
 * later.
 */
export class DeletionPendingError extends DeletionUnknownError {}
