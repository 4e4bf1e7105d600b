import { BackupError } from '../../../errors';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import type { ServerRules } from '../../../nats/api/serverRules';
import { countOf } from '../../../util/countOf';

/**
 * Maximum number of deleted sequences that a server may have to track in memory. For this many, 2.15.2 needs 10 minutes
 * and 3 GiB.
 */
const mostLeftOut = 2 ** 34;

/**
 * Checks that the server can read the archive completely and correctly, given its version and the stream's storage
 * type.
 *
 * @throws BackupError `notSupported`
 */
export function checkArchive(config: StreamConfig, summary: ArchiveSummary, rules: ServerRules): void {
  const refuse = (text: string) => new BackupError('notSupported', `Stream ${config.name}: ${text}`);
  if (summary.format === 'v2' && !rules.readsArchiveV2) {
    throw refuse(
      `the archive is of server 2.15 or later, which nats-server ${rules.version} cannot read. Restore it to 2.15 or later.`,
    );
  }
  if (summary.hasTombstones && !rules.readsTombstones) {
    throw refuse(
      `the archive holds deletes in a form that nats-server ${rules.version} takes for messages (server 2.10 and later ` +
        `know it): its sequences would be destroyed. Restore it to 2.10 or later.`,
    );
  }
  if (summary.hasGaps === true && !rules.readsGaps) {
    throw refuse(
      `the server that made the archive had removed what was deleted between its messages, and nats-server ` +
        `${rules.version} cannot read the messages behind such gaps. Restore it to 2.9.21 or later.`,
    );
  }
  if (summary.format === 'v1' && config.storage === 'memory' && summary.messages > 0) {
    throw refuse(
      'a server restores this archive into memory storage as an empty stream. Restore it with storage "file".',
    );
  }
  const leftOut = Number(summary.lastSeq - summary.firstSeq) + 1 - summary.messages;
  if (config.storage === 'memory' && summary.messages > 0 && leftOut > mostLeftOut) {
    throw refuse(
      `${countOf(leftOut, 'sequence')} are missing from its first message on. In memory a server notes each of them, and does ` +
        'nothing else for hours. Restore it with storage "file".',
    );
  }
}

/**
 * Returns a warning if removed messages will reappear. Servers before 2.10 read only the message blocks, which still
 * contain the messages that limits removed. Those that exceed `max_msgs` are removed again. The estimate ignores
 * per-subject limits.
 */
export function checkIndex(
  { max_msgs: limit = -1 }: StreamConfig,
  summary: ArchiveSummary,
  rules: ServerRules,
): string[] {
  if (rules.streamIndexVersion > 0) return [];
  const { messages, index } = summary;
  const room = limit > 0 ? Math.max(0, Number(limit) - messages) : Infinity;
  const back = Math.min(index?.hides ?? 0, room);
  if (back === 0) return [];
  return [
    `Up to ${countOf(back, 'message')} that limits had removed come back beside the ${messages} of the backup, since nats-server ` +
      `${rules.version} cannot read which were removed. Restore it to 2.10 or later, where they stay removed.`,
  ];
}
