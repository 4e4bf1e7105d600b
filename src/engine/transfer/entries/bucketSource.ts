import type { Bucket } from '../../model';
import type { RawMessage } from '../../nats/messages/storedMessages';
import type { BucketSubjects } from './bucketSubjects';

/** An entry's message to read. See {@link BucketSubjects} for IDs. */
export interface MessageRequest {
  id: string;
  /** Default: the entry's latest message. */
  seq?: bigint | undefined;
}

/** A part of the list of a bucket's entries. */
export interface IdBatch {
  ids: readonly string[];
  isLast: boolean;
}

/** The messages of a bucket, on a server or in an archive. */
export interface BucketSource {
  readonly bucket: Bucket;
  readonly subjects: BucketSubjects;
  /** Phrase that says where the bucket is, such as `in context "prod"`. */
  readonly place: string;
  /**
   * Lists the IDs of the entries. Batches may overlap, and each continues the ascending order of the previous one.
   *
   * @param pattern Subject filter for the IDs. The batches may also contain other IDs.
   */
  listIds(pattern: string): AsyncIterable<IdBatch> | Iterable<IdBatch>;
  /** Yields the requested messages that exist, in any order. */
  readEntries(requests: readonly MessageRequest[]): AsyncIterable<RawMessage>;
  /** Yields all messages on a subject in sequence order. */
  readSubject(subject: string): AsyncIterable<RawMessage>;
}

/** Names an entry for the middle of a sentence, for example `key "a" of bucket CONFIG in context "prod"`. */
export function describeEntry({ bucket, place }: Pick<BucketSource, 'bucket' | 'place'>, name: string): string {
  return `${bucket.kind === 'kv' ? 'key' : 'object'} ${JSON.stringify(name)} of bucket ${bucket.name} ${place}`;
}
