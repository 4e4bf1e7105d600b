import type { Bucket, BucketEntry, EntryState, KnownRevision } from '../../../engine';
import { escapeInvisible, formatBytes } from '../../../engine/helpers';
import { countOf, describeTimestamp, joinWithDots } from '../format';
import { t } from '../l10n';

/** Maximum number of characters of a name in titles and dialogs. */
const maxNameLength = 80;

const absentStateNames: Readonly<Record<Exclude<EntryState, 'present'>, string>> = {
  deleted: t('deleted'),
  purged: t('purged'),
  expired: t('expired'),
};

/** Formats a count as `3 keys` or `3 objects`. */
export function countEntries({ kind }: Bucket, count: number): string {
  return countOf(count, kind === 'kv' ? 'key' : 'object');
}

/** Escapes a name for one line of text, and omits the middle of a very long one. */
export function shortenEntryName(name: string): string {
  const characters = Array.from(escapeInvisible(name));
  if (characters.length > maxNameLength) characters.splice(maxNameLength / 2, characters.length - maxNameLength, '…');
  return characters.join('');
}

/** Quotes a name for a sentence, because an object's name can itself look like a sentence or a time. */
export function quoteEntryName(name: string): string {
  return `"${shortenEntryName(name)}"`;
}

/** Describes what an entry holds: its size, the target of a link, or why it has no value. */
export function describeEntryContent({ state, problem, link, size }: BucketEntry): string {
  if (state !== 'present') return absentStateNames[state];
  if (problem !== undefined) return t('damaged');
  if (link === undefined) return formatBytes(size);
  return t('link to {0}', link.name === undefined ? link.bucket : `${link.bucket}/${shortenEntryName(link.name)}`);
}

/** Summarizes an entry: `12 B · 2026-11-23 12:00:00`. */
export function describeEntry(entry: BucketEntry): string {
  return joinWithDots(describeEntryContent(entry), describeTimestamp(entry.time));
}

/** Describes a revision: `revision 3 (12 B · 2026-11-23 12:00:00)`. */
export function describeRevision(entry: BucketEntry): string {
  return t('revision {0} ({1})', entry.revision, describeEntry(entry));
}

/** Describes a revision of a history: `on the server · in 2 backups · 12 B · 2026-11-23 12:00:00`. */
export function describeKnownRevision(entry: KnownRevision): string {
  const { onServer, sources } = entry;
  return joinWithDots(
    onServer && (onServer === 'current' ? t('current') : t('on the server')),
    sources.length === 0 ? '' : t('in {0}', countOf(sources.length, 'backup')),
    describeEntry(entry),
  );
}
