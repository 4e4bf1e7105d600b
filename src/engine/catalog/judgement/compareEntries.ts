import { bucketOf } from '../../util/bucketNames';
import {
  countNewSequences,
  countSharedSequences,
  decodeEntries,
  hasLimitsRetention,
  overwritesMessages,
  type RecordedEntries,
  type StreamSample,
} from '../streamSample';

/** Number of new entries in a sample from which one is likely to have the fingerprint of an earlier entry. */
const minCollidingEntries = 20;
/** Share of apparent survivors that such collisions can explain. */
const maxCollidingShare = 1 / 3;

/** The keys or objects of a bucket in one state, and what has become of them in a later one. */
export interface EntryComparison {
  noun: 'key' | 'object';
  /** Number of earlier entries. */
  total: number;
  /** Estimated number of earlier entries that still exist, with any value. */
  survivors: number;
  /** Growth in the number of delete and purge markers, as far as it is known. */
  newMarkers: number;
}

/** Returns whether a stream has the name and the configuration of a KV bucket or an object store. */
export function isBucket(stream: string, sample: StreamSample): boolean {
  return bucketOf(stream) !== undefined && hasLimitsRetention(sample) && overwritesMessages(sample);
}

/** Compares two states of a bucket. A state without a count is judged by its subjects, which include the markers. */
export function compareEntries(stream: string, older: StreamSample, newer: StreamSample): EntryComparison {
  const noun = bucketOf(stream)?.kind === 'object' ? 'object' : 'key';
  // An object has a subject for its metadata and one for its chunks.
  const subjectsPerEntry = noun === 'object' ? 2 : 1;
  const before = decodeEntries(older);
  const after = decodeEntries(newer);
  const total = before?.count ?? Math.ceil(countSubjects(older) / subjectsPerEntry);
  const remaining = Math.min(total, after?.count ?? countSubjects(newer));
  const removedSubjects = countSubjects(older) - countSubjects(newer);
  const newMarkers = after === undefined ? 0 : Math.max(0, (total - after.count) * subjectsPerEntry - removedSubjects);
  const share =
    before && after ? estimateSurvivingShare(before, after) : !before && removedSubjects > 0 ? undefined : 1;
  // The share is unknown without an earlier sample, or if a bucket has grown so much that the samples do not overlap.
  const estimate =
    share === undefined ? Math.min(countSharedSequences(older, newer), total - newMarkers) : Math.round(share * total);
  // Each lost entry takes a new message or reduces the number of subjects.
  const untouched = total - countNewSequences(older, newer) - Math.max(0, removedSubjects);
  return {
    noun,
    total,
    survivors: after?.count === 0 && before !== undefined ? 0 : Math.max(0, untouched, Math.min(remaining, estimate)),
    newMarkers,
  };
}

function countSubjects({ subjects, messages }: StreamSample): number {
  return subjects || messages;
}

function estimateSurvivingShare(before: RecordedEntries, after: RecordedEntries): number | undefined {
  const compared = before.fingerprints.filter((fingerprint) => fingerprint < after.limit);
  if (compared.length === 0) return undefined;
  const existing = new Set(after.fingerprints);
  const matches = compared.filter((fingerprint) => existing.has(fingerprint)).length;
  const share = matches / compared.length;
  return existing.size - matches >= minCollidingEntries && share <= maxCollidingShare ? 0 : share;
}
