import { BackupError, isBackupError } from '../../../errors';
import { assertMayCreate, assertMayDeleteExisting, assertMaySnapshot, assertMayUpdate } from '../../../nats/api/dryRun';
import { findBlockedRestoreSubjects } from '../../../nats/api/findBlockedRestoreSubjects';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { withoutDomain } from '../../../nats/connection/subject';
import { joinNames } from '../../../util/text/format';

const checks = {
  SNAPSHOT: assertMaySnapshot,
  CREATE: assertMayCreate,
  UPDATE: assertMayUpdate,
  DELETE: assertMayDeleteExisting,
};

/** Returns the error for a user who lacks a permission to swap a stream. It names all that are missing, so that one change is enough. */
export async function missingPermissionsError(
  api: JetStreamApi,
  stream: string,
  action: 'replaced' | 'merged',
): Promise<BackupError> {
  const denied = await Promise.all(
    Object.entries(checks).map(async ([verb, check]) =>
      isBackupError(await orDenial(check(api, stream)))
        ? withoutDomain(api.connection.apiSubject('STREAM', verb, stream))
        : [],
    ),
  );
  const blocked = await findBlockedRestoreSubjects(api, stream);
  const subjects = [...denied.flat(), ...(blocked?.cause === 'denied' ? blocked.subjects : [])];
  const text =
    `Stream ${stream} cannot be ${action}, because the user has no permission to publish to ${joinNames(subjects.map((each) => `"${each}"`))}. ` +
    'Connect as another user, who has the permissions for a replace. Those of a backup job are not enough.';
  return new BackupError('permissionDenied', text);
}
