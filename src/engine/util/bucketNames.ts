import type { Bucket } from '../model';

/** Returns the bucket that clients derive from a stream name, or undefined if the name is not that of a bucket. */
export function bucketOf(stream: string): Bucket | undefined {
  const [, prefix, name] = /^(KV|OBJ)_([\w-]+)$/.exec(stream) ?? [];
  return name === undefined ? undefined : { kind: prefix === 'KV' ? 'kv' : 'object', name };
}

export function streamNameOf({ kind, name }: Bucket): string {
  return `${kind === 'kv' ? 'KV' : 'OBJ'}_${name}`;
}

/** Returns the start of all subjects of a bucket, including the trailing dot. */
export function subjectPrefixOf({ kind, name }: Bucket): string {
  return `${kind === 'kv' ? '$KV' : '$O'}.${name}.`;
}

/** Returns the subjects that the stream of a bucket listens on. */
export function bucketSubjectsOf(bucket: Bucket): string[] {
  const prefix = subjectPrefixOf(bucket);
  return bucket.kind === 'kv' ? [`${prefix}>`] : [`${prefix}C.>`, `${prefix}M.>`];
}

/** Returns the word for one entry of a bucket. */
export function entryNounOf({ kind }: Bucket): 'key' | 'object' {
  return kind === 'kv' ? 'key' : 'object';
}
