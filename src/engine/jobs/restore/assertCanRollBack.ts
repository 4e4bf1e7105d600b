import { BackupError } from '../../errors';
import type { StreamConfig } from '../../model';
import { bucketOf } from '../../util/bucketNames';

/**
 * Rejects the streams on which a cut would not have the intended effect.
 *
 * @throws BackupError `notSupported`
 */
export function assertCanRollBack(config: StreamConfig): void {
  const reason = findRejectionReason(config);
  if (reason !== undefined)
    throw new BackupError('notSupported', `Stream ${config.name} cannot be rolled back, because ${reason}`);
}

function findRejectionReason({ name, mirror, sources = [] }: StreamConfig): string | undefined {
  const advice = 'Roll back its origin instead, or restore an earlier backup.';
  if (mirror !== undefined) return `it is a mirror and must hold the same messages as its origin. ${advice}`;
  if (sources.length > 0) return `it has sources and would fetch the dropped messages again. ${advice}`;
  const bucket = bucketOf(name);
  if (bucket === undefined) return undefined;
  const [kind, entries] = bucket.kind === 'kv' ? ['a KV bucket', 'keys'] : ['an object store', 'objects'];
  return `it is ${kind}, and would lose the ${entries} that changed after that point. Restore individual ${entries}, or an earlier backup of the bucket.`;
}
