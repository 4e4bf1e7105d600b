import { SubjectCounts } from '../../archive/bytes/subjectCounts';
import { forEachMessage, type MessageSource } from '../../archive/messages/messageSource';
import { storedSizeOf } from '../../archive/v1/messageBlock';
import type { StreamConfig } from '../../model';
import { isSubjectFilter } from '../../util/subjectFilter';
import { limitsOf, type StreamLimits } from './applyLimits';

/** Number of subjects that a derived configuration lists. With more, it has a wildcard for each first token. */
const maxListedSubjects = 100;
const maxWildcards = 1000;
const noLimits = { max_msgs: -1, max_bytes: -1, max_msgs_per_subject: -1, max_age: 0 } satisfies StreamLimits;

/** Returns a configuration without limits for the subjects that the messages have. */
export async function deriveConfiguration(name: string, messages: MessageSource): Promise<StreamConfig> {
  const literals = new Set<string>();
  const wildcards = new Set<string>();
  await forEachMessage(messages(), (message) => {
    const subject = message.subject.toString();
    if (literals.size <= maxListedSubjects) literals.add(subject);
    // Buckets share their first token, and a stream must not capture the subjects of others or of the system.
    const tokens = subject.split('.', 3);
    const kept = subject.startsWith('$') ? 2 : 1;
    if (wildcards.size < maxWildcards)
      wildcards.add(tokens.length > kept ? `${tokens.slice(0, kept).join('.')}.>` : subject);
  });
  const isBucket = /^(KV|OBJ)_/.test(name);
  const subjects = [...(isBucket || literals.size > maxListedSubjects ? wildcards : literals)]
    .filter(isSubjectFilter)
    .sort();
  const fields = { retention: 'limits', discard: 'old', storage: 'file', num_replicas: 1, max_consumers: -1 } as const;
  return { name, ...(subjects.length > 0 && { subjects }), ...fields, ...noLimits };
}

/**
 * Lifts each limit of a substitute configuration that would make a server drop some of the messages.
 *
 * @returns The configuration and the names of the lifted limits.
 */
export async function liftExceededLimits(
  config: StreamConfig,
  messages: MessageSource,
): Promise<{ config: StreamConfig; lifted: (keyof StreamLimits)[] }> {
  const subjects = new SubjectCounts();
  let count = 0;
  let bytes = 0;
  let oldest: bigint | undefined;
  await forEachMessage(messages(), (message) => {
    count += 1;
    bytes += storedSizeOf(message);
    oldest ??= message.nanoseconds;
    subjects.add(message.bytes, message.subjectAt, message.subjectAt + message.subjectSize);
  });
  const limits = limitsOf(config);
  const isExceeded: Record<keyof StreamLimits, boolean> = {
    max_msgs: count > limits.max_msgs,
    max_bytes: bytes > limits.max_bytes,
    max_msgs_per_subject:
      limits.max_msgs_per_subject < Infinity && subjects.countAboveLimit(limits.max_msgs_per_subject) > 0,
    max_age: oldest !== undefined && Date.now() * 1e6 - Number(oldest) > limits.max_age,
  };
  const lifted = (Object.keys(isExceeded) as (keyof StreamLimits)[]).filter((field) => isExceeded[field]);
  return { config: { ...config, ...Object.fromEntries(lifted.map((field) => [field, noLimits[field]])) }, lifted };
}
