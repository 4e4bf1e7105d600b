import { bucketOf, formatBytes } from '../../../engine/helpers';
import { abbreviateCount, abbreviateMessageCount, countOf } from '../format';
import { t } from '../l10n';

/**
 * Describes the contents of a stream for its row. Each key of a KV bucket has its own subject, even after its deletion.
 * The state of an object store does not reveal the number of its objects, so its size is shown.
 */
export function describeStreamContents(
  stream: string,
  { messages, bytes, subjectCount }: { messages: number; bytes: number; subjectCount?: number | undefined },
): string {
  const kind = bucketOf(stream)?.kind;
  if (kind !== undefined && kind !== 'kv') return formatBytes(bytes);
  const keys = messages === 0 ? 0 : subjectCount;
  if (kind === undefined || keys === undefined) return abbreviateMessageCount(messages);
  return keys === 1 ? countOf(keys, 'key') : t('{0} keys', abbreviateCount(keys));
}
