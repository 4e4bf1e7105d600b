import { BackupError } from '../../errors';
import type { BucketEntries, Checkpoint, JsonObject, JsonValue, SequenceRange, StoredSequences } from '../../model';
import { isObject } from '../../util/isObject';

/** Encodes sequences for `backup.json` or `increment.json`. The ranges are one string, such as `1-90,95-100`. */
export function encodeStoredSequences({ ranges, checkpoints, entries }: StoredSequences): JsonObject {
  const encodePairs = (pairs: readonly number[][], separator: string) =>
    pairs.map((pair) => pair.join(separator)).join(',');
  return {
    ranges: encodePairs(ranges, '-'),
    checkpoints: encodePairs(checkpoints, '@'),
    ...(entries && { entries: { ...entries, sample: encodePairs(entries.sample, '@') } }),
  };
}

/**
 * Decodes the result of {@link encodeStoredSequences}.
 *
 * @param folder The stream's folder, for the error message.
 * @throws BackupError `archiveDamaged`
 */
export function decodeStoredSequences(json: JsonObject | undefined, folder: string): StoredSequences {
  const ranges: SequenceRange[] | undefined = decodePairs(json?.['ranges'], '-');
  const checkpoints: Checkpoint[] | undefined = decodePairs(json?.['checkpoints'], '@');
  const isSorted = ranges?.every(([first, last], at) => first <= last && first > (ranges[at - 1]?.[1] ?? -1) + 1);
  const entries = decodeEntries(json?.['entries']);
  if (ranges !== undefined && isSorted === true && checkpoints !== undefined)
    return { ranges, checkpoints, ...(entries && { entries }) };
  throw new BackupError('archiveDamaged', `The list of sequences in ${folder} is invalid. Use another backup.`);
}

/** Returns undefined for invalid entries, because a restore does not need them. */
function decodeEntries(json: JsonValue | undefined): BucketEntries | undefined {
  if (!isObject(json)) return undefined;
  const { count, limit, peakSize } = json;
  const sample = decodePairs(json['sample'], '@');
  if (sample === undefined || typeof count !== 'number' || typeof peakSize !== 'number') return undefined;
  return { count, sample, ...(typeof limit === 'number' && { limit }), peakSize };
}

function decodePairs(text: unknown, separator: string): [number, number][] | undefined {
  if (typeof text !== 'string') return undefined;
  const pairs = text === '' ? [] : text.split(',').map((pair) => pair.split(separator).map(Number));
  const isPair = (pair: number[]): pair is [number, number] => pair.length === 2 && pair.every(Number.isSafeInteger);
  return pairs.every(isPair) ? pairs : undefined;
}
