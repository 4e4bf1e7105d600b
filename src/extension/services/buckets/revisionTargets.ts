import type { BucketEntry, KnownRevision } from '../../../engine';
import type { EntryTarget } from '../../ids';

/** Returns whether a revision has content that can be opened and restored. */
export function hasContent(entry: BucketEntry | undefined): entry is BucketEntry {
  return entry?.state === 'present' && entry.problem === undefined;
}

/**
 * Returns the target that reads one revision of an entry: from its newest backup, or from the server if it has none.
 *
 * @param isContextChosen Whether a backed-up revision is restored to the entry's context without a prompt.
 */
export function targetOfRevision(
  { bucket, name, context = '', force }: EntryTarget,
  { revision, sources: [source] }: KnownRevision,
  isContextChosen: boolean,
): EntryTarget {
  const target = { bucket, name, revision, ...(force && { force }) };
  if (source === undefined) return { ...target, context };
  return { ...target, source, ...(isContextChosen && { context }) };
}
