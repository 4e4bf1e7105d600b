import { toStreamState } from '../../../../nats/api/replies';
import type { PlannedUpload, UploadMethod } from '../restorePlan';

/**
 * Warns if an interest stream had consumers that will not exist when its first message is restored. Such a stream keeps
 * a message only until all existing consumers have acknowledged it. Messages published while it has no consumer are
 * dropped, and an early consumer's acknowledgments delete messages that later consumers need (measured on 2.9.10,
 * 2.14.9 and 2.15.2).
 *
 * In a cluster before 2.15, a snapshot may report fewer consumers than the stream had. Only the backup set's manifest
 * lists them then.
 */
export function buildInterestRetentionWarnings(
  { config, summary, source }: PlannedUpload,
  method: UploadMethod,
): string[] {
  if (config.retention !== 'interest') return [];
  const lateConsumers = source.missingConsumers.map(({ name }) => name);
  const backedUpCount = summary.consumers.length + lateConsumers.length;
  const originalCount = Math.max(backedUpCount, toStreamState(source.state).consumerCount);
  const prefix = `${config.name} keeps only messages that its consumers still need, but`;
  if (backedUpCount === 0 && summary.messages > 0)
    return [`${prefix} the backup contains no consumers. ${waitForConsumersAdvice}`];
  if (originalCount > backedUpCount)
    return [
      `${prefix} the backup contains only ${backedUpCount} of ${originalCount} consumers. ${waitForConsumersAdvice}`,
    ];
  // With temporary limits retention, a late consumer misses nothing.
  if (lateConsumers.length === 0 || method.temporaryRetention) return [];
  return [
    `${prefix} ${lateConsumers.join(', ')} can be created only after the messages are restored. ${waitForConsumersAdvice}`,
  ];
}

const waitForConsumersAdvice =
  'Do not publish or acknowledge messages until all consumers exist. A consumer that is created later misses ' +
  'new messages and messages that other consumers have acknowledged.';
