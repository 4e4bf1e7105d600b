import { BackupError, isBackupError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import { dryRunConsumer } from '../../../nats/api/dryRun';
import { findBlockedRestoreSubjects } from '../../../nats/api/findBlockedRestoreSubjects';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { numberOf, objectOf } from '../../../nats/api/replies';
import { inParallel } from '../../../util/async/inParallel';
import { missingPermissionsError } from '../checks/missingPermissionsError';
import { rejectPlannedStream, type PlannedStream, type RestoreRequest } from './restorePlan';

/**
 * Rejects the replacements that would fail after the deletion because of a server setting that clients cannot read.
 * Changes nothing.
 *
 * @param existing The streams that are replaced and that respond, by name.
 */
export async function probeReplacements(
  api: JetStreamApi,
  streams: PlannedStream[],
  existing: ReadonlyMap<string, StreamInfo>,
  { askServer, isTrial, hasCurrentSource }: RestoreRequest,
): Promise<PlannedStream[]> {
  if (isTrial === true) return streams;
  // A rollback restores the consumers that the server has now.
  const shouldProbeConsumers = askServer !== false && hasCurrentSource !== true && api.rules.supportsConsumerActions;
  return await inParallel(streams, maxConcurrentApiRequests, async (planned) => {
    if (planned.action !== 'replace' && planned.action !== 'merge') return planned;
    const live = existing.get(planned.name);
    let error = await probePermissions(api, planned);
    if (shouldProbeConsumers && live !== undefined) error ??= await probeConsumerLimits(api, planned, live.config);
    return error === undefined ? planned : rejectPlannedStream(planned, error);
  });
}

async function probePermissions(
  api: JetStreamApi,
  { name: stream, action }: PlannedStream,
): Promise<BackupError | undefined> {
  // A read-only context can show a plan, but never runs it.
  if (api.connection.settings.readOnly === true) return undefined;
  const blocked = await findBlockedRestoreSubjects(api, stream);
  if (blocked === undefined) return undefined;
  if (blocked.cause === 'denied')
    return await missingPermissionsError(api, stream, action === 'merge' ? 'merged' : 'replaced');
  const text =
    `Stream ${stream} cannot be replaced, because no server receives requests to "${blocked.subjects.join()}", which the restore and its rollback need. ` +
    "Allow this subject on the leaf node connection, or connect directly to the stream's server.";
  return new BackupError('permissionDenied', text);
}

/** Has the server validate the highest `max_ack_pending` and `max_batch` of the archive's consumers against its own limits. */
async function probeConsumerLimits(
  api: JetStreamApi,
  { name, upload }: PlannedStream,
  live: StreamConfig,
): Promise<BackupError | undefined> {
  const consumers = upload?.summary.consumers ?? [];
  if (consumers.length === 0) return undefined;
  const findHighest = (field: string) =>
    consumers.reduce((max, { config }) => Math.max(max, numberOf(config[field])), 0);
  // The existing stream's own limit has the same error code, but is deleted with that stream.
  const streamLimit = numberOf(objectOf(live['consumer_limits'])['max_ack_pending']);
  const result = await orDenial(
    dryRunConsumer(api, name, {
      durable_name: 'probe',
      ack_policy: 'explicit',
      max_ack_pending: Math.min(findHighest('max_ack_pending'), streamLimit > 0 ? streamLimit : Infinity),
      max_batch: findHighest('max_batch'),
    }),
  );
  if (isBackupError(result) || result.valid) return undefined;
  if (result.code !== serverCodes.ackPendingAboveLimit && result.code !== serverCodes.batchAboveLimit) return undefined;
  const text =
    `Stream ${name} cannot be replaced, because the server would reject a consumer of its backup: ${result.text} ` +
    `(${result.code}). Raise that limit in the server's JetStream configuration.`;
  return new BackupError('serverError', text, { serverCode: result.code, serverText: result.text });
}
