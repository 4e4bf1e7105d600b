import { hash } from 'node:crypto';
import { markerPatterns } from '../bytes/entryTally';
import { forEachMessage, type MessageRecord } from '../messages/messageSource';
import type { MergeLayout } from './mergeLayout';

/**
 * Returns the keys of a KV bucket whose backed-up value a newer entry changes or deletes. Call it after the merge's limits,
 * which bound the number of newer keys.
 */
export async function findSupersededKeys({ backup, live, history }: MergeLayout): Promise<string[]> {
  const newerValues = new Map<string, string | undefined>();
  await forEachMessage(
    live.read(history.firstNewerSeq),
    (entry) => void newerValues.set(entry.subjectKey, digestOf(entry)),
  );
  const subjects = new Set<string>();
  await forEachMessage(backup.read(), (entry) => {
    const subject = entry.subjectKey;
    if (!newerValues.has(subject)) return;
    const value = digestOf(entry);
    if (value === undefined || value === newerValues.get(subject)) subjects.delete(subject);
    else subjects.add(subject);
  });
  return [...subjects].map((subject) => Buffer.from(subject, 'latin1').toString().split('.').slice(2).join('.'));
}

/** Returns undefined for a delete or purge marker. */
function digestOf({ headers, body }: MessageRecord): string | undefined {
  return markerPatterns.kv.test(headers.toString('latin1')) ? undefined : hash('sha1', body, 'base64');
}
