import type { ArchiveEntry, EntryBatches } from '../v2/readEntries';

/**
 * Yields messages in ascending sequence order. Each call starts a new pass, so that a merge can reread messages instead
 * of buffering them.
 */
export type MessageSource = () => EntryBatches;

/** Yields the entries that `keep` accepts. */
export async function* filterEntries(
  entries: EntryBatches,
  keep: (entry: ArchiveEntry) => boolean,
): AsyncGenerator<ArchiveEntry[], void> {
  for await (const batch of entries) yield batch.filter(keep);
}

export async function forEachEntry(entries: EntryBatches, visit: (entry: ArchiveEntry) => void): Promise<void> {
  for await (const batch of entries) for (const entry of batch) visit(entry);
}
