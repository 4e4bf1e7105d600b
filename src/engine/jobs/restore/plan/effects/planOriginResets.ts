/**
 * A follower that names a consumer continues at that consumer's ack floor, whatever it holds. After a restore it would skip
 * every message since its backup, and show no lag.
 */
import { mirrorAndSourcesOf } from '../../../../config/names/origins';
import { BackupError, isBackupError, messageOf } from '../../../../errors';
import type { JsonObject } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { OriginConsumer } from '../../../../nats/api/originConsumer';
import { isObject } from '../../../../util/isObject';
import { rejectPlannedStream, type PlannedStream, type PlannedUpload, type RestoreRequest } from '../restorePlan';

/** Plans the resets for a stream's upload, and rejects a replace that could not send them. */
export async function planOriginResets(
  api: JetStreamApi,
  planned: PlannedStream,
  { hasCurrentSource, followsDeletion, isTrial, isDrill }: RestoreRequest,
): Promise<PlannedStream> {
  const { name, action, upload, renamedFrom } = planned;
  // A current backup has everything that the consumer has delivered.
  if (hasCurrentSource || isTrial || isDrill) return planned;
  if (upload === undefined || (action !== 'restore' && action !== 'replace')) return planned;
  const consumers = listNamedLinks(upload).map((link) => new OriginConsumer(api.connection, link));
  if (consumers.length === 0) return planned;
  if (renamedFrom !== undefined) return { ...planned, namesConsumers: true };
  for (const consumer of action === 'replace' && !followsDeletion ? consumers : []) {
    try {
      const isMissing = await consumer.find().then(
        (found) => found === undefined,
        () => false,
      );
      if (!isMissing && api.connection.settings.readOnly !== true) await consumer.assertMayReset();
    } catch (error) {
      if (!isBackupError(error) || api.connection.lostReason !== undefined) throw error;
      const text =
        `Stream ${name} cannot be replaced, because it would skip the messages since its backup unless ${consumer.label} is reset. ` +
        `${describeObstacle(error)} Use a context that can reset that consumer.`;
      return rejectPlannedStream(planned, new BackupError(error.code, text, { cause: error }));
    }
  }
  const warnings = consumers.map(
    ({ label }) => `The restore moves ${label} back to the position of this backup, unless another stream reads it.`,
  );
  return { ...planned, namesConsumers: true, warnings: [...planned.warnings, ...warnings] };
}

/** Returns the mirror or the sources of an upload that name a consumer. */
export function listNamedLinks({ config, openConfig = config }: PlannedUpload): JsonObject[] {
  return mirrorAndSourcesOf(openConfig).filter((link) => isObject(link['consumer']));
}

export function describeObstacle(error: unknown): string {
  const isUnanswered = isBackupError(error) && error.code === 'jetStreamNotEnabled';
  return isUnanswered ? 'Its server is not connected, or does not export that request.' : messageOf(error);
}
