import type { ArchiveSummary, StreamConfig } from '../../../model';
import { formatDuration } from '../../../util/text/formatDuration';
import type { TargetServer } from './targetServer';

/** The server's default for `duplicate_window`, in nanoseconds. */
const defaultDuplicateWindowNs = 120_000_000_000;

/** Returns a warning if the server will forget message IDs that are still inside the stream's duplicate window. */
export function checkMessageIds(
  config: StreamConfig,
  { lastMessageIdTime }: ArchiveSummary,
  { rules, now }: Pick<TargetServer, 'rules' | 'now'>,
): string[] {
  // Clients cannot publish to a mirror.
  if (!rules.v2RestoreForgetsMessageIds || lastMessageIdTime === undefined || config.mirror !== undefined) return [];
  const duplicateWindowNs = Number(config['duplicate_window'] ?? 0) || defaultDuplicateWindowNs;
  const windowEnd = lastMessageIdTime + duplicateWindowNs / 1e6;
  if (windowEnd <= now.getTime()) return [];
  return [
    `A publisher's retry may be stored twice: the backup has message IDs (Nats-Msg-Id) inside the duplicate window of ` +
      `${formatDuration(duplicateWindowNs)}, and nats-server ${rules.version} does not restore them. Do not resend these ` +
      `messages, or restore to nats-server 2.15.3 or later.`,
  ];
}
