import type { StoredBytes, StreamToRestore } from './targetServer';

/** Returns the account storage that a restored stream uses, including all replicas. */
export function computeStoredBytes({ config, summary, state }: Omit<StreamToRestore, 'missingConsumers'>): StoredBytes {
  const replicas = config.num_replicas ?? 1;
  if (config.storage !== 'memory') return { file: summary.bytes * replicas, memory: 0 };
  // The archive's byte count is for file storage, and a message needs a few bytes less in memory.
  const announced = state.bytes > 0 ? state.bytes : summary.bytes;
  return { file: 0, memory: Math.min(summary.bytes, announced) * replicas };
}

export function addStoredBytes(a: StoredBytes, b: StoredBytes): StoredBytes {
  return { file: a.file + b.file, memory: a.memory + b.memory };
}
