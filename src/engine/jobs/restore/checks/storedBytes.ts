import { tierNameOf } from '../../../config/verdict/server/accountRules';
import type { ArchiveSummary, StreamConfig, StreamState } from '../../../model';
import type { ArchiveSize } from './limitRemovals';
import type { StoredBytes } from './targetServer';

/** A stream to restore, reduced to the facts that determine how much storage it needs. */
export interface SizedStream {
  config: StreamConfig;
  summary: ArchiveSize;
  /** The state that the server reported when it created the backup. */
  state: Pick<StreamState, 'bytes'>;
}

/** Returns the size of the messages in one replica of a restored stream. */
export function computeReplicaBytes({ config, summary, state }: SizedStream): number {
  // The archive's byte count is for file storage, and a message needs a few bytes less in memory.
  return config.storage === 'memory' && state.bytes > 0 ? Math.min(summary.bytes, state.bytes) : summary.bytes;
}

/** Returns the account storage that a restored stream uses, including all replicas. */
export function computeStoredBytes(stream: SizedStream): StoredBytes {
  const replicas = stream.config.num_replicas || 1;
  const total = computeReplicaBytes(stream) * replicas;
  const bytes = stream.config.storage === 'memory' ? { file: 0, memory: total } : { file: total, memory: 0 };
  return { ...bytes, byTier: { [tierNameOf(replicas)]: bytes } };
}

export function addStoredBytes(a: StoredBytes, b: StoredBytes): StoredBytes {
  const byTier = { ...a.byTier };
  for (const [tier, { file, memory }] of Object.entries(b.byTier ?? {}))
    byTier[tier] = { file: file + (byTier[tier]?.file ?? 0), memory: memory + (byTier[tier]?.memory ?? 0) };
  return { file: a.file + b.file, memory: a.memory + b.memory, byTier };
}

/** Returns an upper bound for the erased records with which a V1 copy fills the gaps of up to 1,000 sequences between its messages. */
export function estimateGapBytes({ firstSeq, lastSeq, messages }: ArchiveSummary): number {
  const erasedRecordBytes = 30;
  return erasedRecordBytes * Math.min(Number(lastSeq - firstSeq) + 1 - messages, 1000 * messages);
}
