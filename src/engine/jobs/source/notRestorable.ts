import type { ArchiveSummary, StreamConfig } from '../../model';
import { formatBytes } from '../../util/text/format';

type CheckedArchive = Pick<ArchiveSummary, 'format' | 'unreadableTtl' | 'largest'>;

/** The configuration and the server with which an archive would be restored. */
interface RestoreConditions {
  config: StreamConfig;
  /** The server's `max_payload` in bytes. Undefined if it is unknown. */
  maxPayload: number | undefined;
}

/**
 * Returns whether a server would reject an archive because of `max_payload`. A server stores larger messages if it adds
 * a header, as for a source, or if the limit was higher before. It checks only those of a V2 archive.
 */
export function exceedsMaxPayload({ format, largest }: CheckedArchive, maxPayload = Infinity): boolean {
  return format === 'v2' && largest !== undefined && largest.size > maxPayload;
}

/**
 * Explains why an intact archive cannot be restored, and how to fix it. Returns undefined if the archive can be
 * restored. Servers before 2.11 accept any text as a `Nats-TTL` header. Later servers keep such messages, but parse the
 * header when they restore a V2 archive.
 *
 * @param conditions Without them, only the reasons that apply to every server are found.
 */
export function findNotRestorableReason(archive: CheckedArchive, conditions?: RestoreConditions): string | undefined {
  const { format, unreadableTtl, largest } = archive;
  if (format === 'v2' && unreadableTtl !== undefined) {
    return (
      `message ${unreadableTtl.seq} has the invalid header Nats-TTL ${JSON.stringify(unreadableTtl.ttl)}, so no server can ` +
      `restore the archive. Create a copy without such messages by using "nats backup edit ` +
      `--exclude-header Nats-TTL", then restore the copy.`
    );
  }
  // A stream with file storage is restored from a V1 copy instead.
  if (conditions?.config.storage !== 'memory' || largest === undefined) return undefined;
  if (!exceedsMaxPayload(archive, conditions.maxPayload)) return undefined;
  return (
    `message ${largest.seq} is ${formatBytes(largest.size)} (${largest.size} bytes), but the server accepts at most ` +
    `${conditions.maxPayload} bytes (max_payload) when it restores into memory. Restore the stream with storage "file", ` +
    `or set max_payload to ${largest.size} or more in the server's configuration.`
  );
}

/**
 * Returns the `notRestorable` field for a stream's backup or verification result, or an empty object if the archive can
 * be restored.
 */
export function buildNotRestorableField(
  stream: string,
  archive: CheckedArchive,
  conditions?: RestoreConditions,
): { notRestorable?: string } {
  const reason = findNotRestorableReason(archive, conditions);
  return reason === undefined
    ? {}
    : { notRestorable: `Stream ${stream} is intact, but cannot be restored as is: ${reason}` };
}
