import { damagedSnapshotError } from '../../../archive/bytes/archiveErrors';
import { limitFields, limitOf } from '../../../config/fields/streamLimits';
import type { BackupError } from '../../../errors';
import type { ArchiveFormat, ArchiveSummary, ConsumerSnapshot, StreamConfig, StreamState } from '../../../model';
import { countOf, groupDigits } from '../../../util/text/format';

/**
 * Checks that a well-formed archive contains the messages that the server announced. For an idle stream the count must
 * match exactly. An active stream may have lost messages to limits and acknowledgments, or gained new ones (V1 only),
 * during the snapshot. Its state after the snapshot bounds the difference.
 *
 * @param announced State from the snapshot response.
 * @param after State read after the snapshot. Undefined if the stream was deleted.
 * @throws BackupError `archiveMismatch`
 */
export function checkCompleteness(
  stream: string,
  summary: ArchiveSummary,
  announced: StreamState,
  after: StreamState | undefined,
): void {
  const bounds = computeMessageCountBounds(summary.format, announced, after);
  // After a restart, a server counts the lost messages of a truncated block until it loads that block.
  if (summary.messages + (summary.truncated?.messages ?? 0) < bounds.least) {
    throw archiveMismatchError(
      stream,
      `it contains ${countOf(summary.messages, 'message')} instead of at least ${groupDigits(bounds.least)}`,
    );
  }
  if (summary.exact && summary.messages > bounds.most) {
    throw archiveMismatchError(
      stream,
      `it contains ${countOf(summary.messages, 'message')} instead of at most ${bounds.most}`,
    );
  }
  if (bounds.least > 0 && summary.lastSeq < announced.lastSeq && hasLostNoMessages(announced, after)) {
    throw archiveMismatchError(stream, `it ends at sequence ${summary.lastSeq} instead of ${announced.lastSeq}`);
  }
}

/**
 * Returns the minimum and maximum number of messages that the archive may hold. Only messages removed during the
 * snapshot may be missing: the announced count, plus those published since, minus the current count. If the stream was
 * deleted or recreated, that number is unknown and the count must match exactly.
 */
function computeMessageCountBounds(
  format: ArchiveFormat,
  announced: StreamState,
  after: StreamState | undefined,
): { least: number; most: number } {
  const isSameStream = after !== undefined && after.lastSeq >= announced.lastSeq;
  if (!isSameStream) return { least: announced.messages, most: announced.messages };
  const published = Number(after.lastSeq - announced.lastSeq);
  const removed = announced.messages + published - after.messages;
  const gained = format === 'v1' ? Math.max(0, published) : 0;
  return { least: Math.max(0, announced.messages - Math.max(0, removed)), most: announced.messages + gained };
}

/**
 * Lists the possible causes of messages being removed during a snapshot, based on the stream's configuration.
 *
 * @param mayBeDamage Whether the messages may have been in a damaged block; see `findVanishedMessages`.
 */
export function explainMissingMessages(config: StreamConfig, missingCount: number, mayBeDamage = false): string {
  const activeLimits = limitFields.filter((field) => limitOf(config, field) < Infinity);
  const causes = [
    ...(config.retention === 'workqueue' || config.retention === 'interest' ? ['acknowledgments'] : []),
    ...(activeLimits.length > 0 ? [`its limits (${activeLimits.join(', ')})`] : []),
    ...(config['allow_msg_ttl'] === true ? ['message TTLs'] : []),
    'a purge or deletion',
  ];
  return (
    `${groupDigits(missingCount)} ${missingCount === 1 ? 'was' : 'were'} removed during the snapshot by ` +
    causes.join(', ').replace(/, ([^,]*)$/, ' or $1') +
    (mayBeDamage ? ", or lost when the server cut off a damaged block. Check the server's log" : '')
  );
}

/**
 * Returns the names of the consumers whose position in the archive is older than the one before the snapshot. In
 * a cluster, server 2.15.2 saves each consumer at its ack floor and omits deliveries and acknowledgments above it. No
 * data is lost, but those messages are redelivered after a restore.
 *
 * @param before Live consumers before the snapshot.
 */
export function findRolledBackConsumers(
  { consumers, lastSeq }: Pick<ArchiveSummary, 'consumers' | 'lastSeq'>,
  before: readonly Pick<ConsumerSnapshot, 'name' | 'position'>[],
): string[] {
  const deliveredByConsumer = new Map(before.map(({ name, position }) => [name, position.delivered]));
  return consumers.flatMap(({ name, position: { delivered: saved } }) => {
    const delivered = deliveredByConsumer.get(name) ?? saved;
    const isOlder = saved.stream < delivered.stream && saved.consumer < delivered.consumer;
    // A consumer that is ahead of its stream has its own warning.
    return isOlder && delivered.stream <= lastSeq ? name : [];
  });
}

function hasLostNoMessages(announced: StreamState, after: StreamState | undefined): boolean {
  return after !== undefined && after.messages >= announced.messages && after.firstSeq === announced.firstSeq;
}

function archiveMismatchError(stream: string, detail: string): BackupError {
  return damagedSnapshotError(
    'archiveMismatch',
    `Stream ${stream}: the snapshot does not match the state that the server reported: ${detail}. Back it up again.`,
  );
}
