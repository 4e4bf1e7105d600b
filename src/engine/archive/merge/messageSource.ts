import type { ArchiveEntry, EntryBatches } from '../v2/readEntries';

/** Messages by rising sequence. Each call starts a new pass, so that a merge can reread them instead of holding them. */
export type MessageSource = () => EntryBatches;

/** Passes on the entries that `keep` accepts. */
export async function* filterEntries(
  entries: EntryBatches,
  keep: (entry: ArchiveEntry) => boolean,
): AsyncGenerator<ArchiveEntry[], void> {
  for await (const batch of entries) yield batch.filter(keep);
}

export async function forEachEntry(entries: EntryBatches, visit: (entry: ArchiveEntry) => void): Promise<void> {
  for await (const batch of entries) for (const entry of batch) visit(entry);
}
