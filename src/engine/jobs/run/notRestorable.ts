import type { ArchiveSummary } from '../../model';

/**
 * Explains why no server can restore an intact archive, and how to fix it. Returns undefined if the archive can be
 * restored. Servers before 2.11 accept any text as a `Nats-TTL` header. Later servers keep such messages, but parse the
 * header when they restore a V2 archive.
 */
export function findNotRestorableReason({
  format,
  unreadableTtl,
}: Pick<ArchiveSummary, 'format' | 'unreadableTtl'>): string | undefined {
  if (format !== 'v2' || unreadableTtl === undefined) return undefined;
  return (
    `message ${unreadableTtl.seq} has the invalid header Nats-TTL ${JSON.stringify(unreadableTtl.ttl)}, so no server can ` +
    `restore the archive. Create a copy without such messages by using "nats backup edit ` +
    `--exclude-header Nats-TTL", then restore the copy.`
  );
}

/**
 * Returns the `notRestorable` field for a stream's backup or verification result, or an empty object if the archive can
 * be restored.
 */
export function buildNotRestorableField(
  stream: string,
  summary: Pick<ArchiveSummary, 'format' | 'unreadableTtl'>,
): { notRestorable?: string } {
  const reason = findNotRestorableReason(summary);
  return reason === undefined
    ? {}
    : { notRestorable: `Stream ${stream} is intact, but cannot be restored as is: ${reason}` };
}
