import { BackupError } from '../../../errors';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import type { ServerRules } from '../../../nats/api/serverRules';
import { createCorrectedStep } from '../../../nextStep';
import { countOf } from '../../../util/text/format';

/**
 * Maximum number of deleted sequences that a server may have to track in memory. For this many, 2.15.2 needs 10 minutes
 * and 3 GiB.
 */
const maxMissingSequences = 2 ** 34;

/**
 * Checks that the server can read the archive completely and correctly, given its version and the stream's storage
 * type.
 *
 * @throws BackupError `notSupported`
 */
export function checkArchive(config: StreamConfig, summary: ArchiveSummary, rules: ServerRules): void {
  const createRejection = (text: string, details = {}) =>
    new BackupError('notSupported', `Stream ${config.name}: ${text}`, details);
  const withFileStorage = { steps: [createCorrectedStep(config.name, '{"storage":"file"}')] };
  if (summary.hasTombstones && !rules.readsTombstones) {
    throw createRejection(
      `restoring it would corrupt its sequences. The archive contains deletion markers, introduced in 2.10, that ` +
        `nats-server ${rules.version} reads as messages. Restore it to 2.10 or later.`,
    );
  }
  if (summary.hasGaps === true && !rules.readsPastSequenceGaps) {
    throw createRejection(
      `the archive has gaps where the original server removed deleted messages, and nats-server ` +
        `${rules.version} cannot read the messages after such a gap. Restore it to 2.9.21 or later.`,
    );
  }
  if (summary.format === 'v1' && config.storage === 'memory' && summary.lastSeq > 0n) {
    throw createRejection(
      'the server cannot restore this archive to memory storage, and would create an empty stream. Restore it with storage "file".',
      withFileStorage,
    );
  }
  const missingSequences = Number(summary.lastSeq - summary.firstSeq) + 1 - summary.messages;
  if (config.storage === 'memory' && summary.messages > 0 && missingSequences > maxMissingSequences) {
    throw createRejection(
      `it has gaps totaling ${countOf(missingSequences, 'sequence')} after its first message. With memory storage, the server ` +
        'tracks each one and would be blocked for ten minutes or more. Restore it with storage "file".',
      withFileStorage,
    );
  }
}

/**
 * Returns a warning if removed messages will reappear after the restore. Servers before 2.10 read only the message
 * blocks, which still contain the messages that limits removed. Messages that exceed `max_msgs` are removed again. The
 * estimate ignores per-subject limits.
 */
export function buildReappearingMessageWarnings(
  { max_msgs: limit = -1 }: StreamConfig,
  summary: ArchiveSummary,
  rules: ServerRules,
): string[] {
  if (rules.streamIndexVersion > 0) return [];
  const { messages, index } = summary;
  const capacity = limit > 0 ? Math.max(0, Number(limit) - messages) : Infinity;
  const reappearing = Math.min(index?.hides ?? 0, capacity);
  if (reappearing === 0) return [];
  return [
    `Up to ${countOf(reappearing, 'message')} removed by limits will reappear in addition to the ${messages} in the backup, because ` +
      `nats-server ${rules.version} cannot read which messages were removed. To prevent this, restore to 2.10 or later.`,
  ];
}
