import { BackupError } from '../../errors';

/** A delete was sent, and it is not known whether it took effect. */
export class DeletionUnknown extends BackupError {}

/** A cluster did not reply to a delete. The stream still exists, but the request may yet take effect. */
export class DeletionPending extends DeletionUnknown {}
