import { isDeepStrictEqual } from 'node:util';
import { parseObjectMetadata, type ObjectMetadata } from '../../archive/messages/objectMetadata';
import { sha256Of } from '../../disk/privateFile';
import type { Bucket } from '../../model';
import { objectOf, textOf } from '../../nats/api/replies';
import type { RawMessage } from '../../nats/messages/storedMessages';
import type { BucketEntry, EntrySelector, EntryState } from '../../results/bucketResults';
import { entryNounOf } from '../../util/bucketNames';
import type { LazyList } from '../../util/lazyList';
import { readMessageHeaders } from '../../util/messageHeaders';
import { normalizeTime } from '../../util/serverTime';
import type { BucketSubjects } from './bucketSubjects';

/** An entry's message to read. See {@link BucketSubjects} for IDs. */
export interface MessageRequest {
  id: string;
  /** Default: the entry's latest message. */
  seq?: bigint | undefined;
  /** Likely size of the value. A server gets more concurrent requests for values that are expected to be small. */
  expectedBytes?: number | undefined;
}

/** A message, with the position of its request in the list of requests. */
export type RequestedMessage = RawMessage & { index: number };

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
  readEntries(requests: LazyList<MessageRequest>): AsyncIterable<RequestedMessage>;
  /** Yields all messages on a subject in sequence order. */
  readSubject(subject: string): AsyncIterable<RawMessage>;
}

/** Names an entry for the middle of a sentence, for example `key "a" of bucket CONFIG in context "prod"`. */
export function describeEntry({ bucket, place }: Pick<BucketSource, 'bucket' | 'place'>, name: string): string {
  return `${entryNounOf(bucket)} ${JSON.stringify(name)} of bucket ${bucket.name} ${place}`;
}

/** One revision of an entry, without its value. */
export interface Revision {
  id: string;
  entry: BucketEntry;
  headers: [name: string, value: string][];
  /** Undefined for a key, and for an object with invalid metadata. */
  object?: ObjectMetadata;
}

/** A revision whose content can be compared. */
export interface HashedRevision extends Revision {
  /** Hash of the message's body: a key's value, or an object's metadata. */
  bodySha256: string;
}

/** The part of a revision on a server that is needed to save and overwrite it. */
export type LiveRevision = Pick<Revision, 'entry' | 'object'>;

const statesByOperation = new Map<string, EntryState>([
  ['DEL', 'deleted'],
  ['PURGE', 'purged'],
]);
const statesByMarkerReason = new Map<string, EntryState>([
  ['MaxAge', 'expired'],
  ['Purge', 'purged'],
  ['Remove', 'deleted'],
]);

/** Interprets the message of a key, or the metadata message of an object. */
export function toRevision({ bucket, subjects }: BucketSource, message: RawMessage): Revision {
  const id = subjects.idOfSubject(message.subject);
  const metadata = bucket.kind === 'kv' ? undefined : parseObjectMetadata(message.body);
  const hasRecordedName = typeof metadata === 'object' && subjects.idsOfName(metadata.name).includes(id);
  const name = hasRecordedName ? metadata.name : subjects.nameOf(id);
  const headers = readMessageHeaders(message.headers);
  const state = stateOf(headers);
  const size = state === 'present' && metadata === undefined ? message.body.length : 0;
  // Servers omit the trailing zeros of a time.
  const entry = { name, revision: message.seq, time: normalizeTime(message.time), state, size };
  const revision = { id, entry, headers };
  if (state !== 'present' || metadata === undefined) return revision;
  const isNamed = hasRecordedName || name !== id;
  const object = isNamed || typeof metadata === 'string' ? metadata : 'its subject is not an encoded name';
  if (typeof object === 'string') return { ...revision, entry: { ...entry, problem: object } };
  if (object.isDeleted) return { ...revision, object, entry: { ...entry, state: 'deleted' } };
  const { digest } = object;
  // In a mirror or a renamed bucket, a link within the bucket still has the original bucket's name.
  const link = object.link?.bucket === subjects.bucket.name ? { ...object.link, bucket: bucket.name } : object.link;
  const content = { size: object.size, ...(digest && { digest }), ...(link && { link }) };
  return { ...revision, object, entry: { ...entry, ...content } };
}

/** Works like {@link toRevision}, and also hashes the body. */
export function toHashedRevision(source: BucketSource, message: RawMessage): HashedRevision {
  return Object.assign(toRevision(source, message), { bodySha256: sha256Of(message.body) });
}

/** Returns whether two entries are the same message of a stream, or both absent. */
export function isSameRevision(one: BucketEntry | undefined, other: BucketEntry | undefined): boolean {
  return one?.revision === other?.revision && one?.time === other?.time;
}

export function headerOf({ headers }: Pick<Revision, 'headers'>, header: string): string | undefined {
  return headers.find(([name]) => name === header)?.[1];
}

/** Header with the time of the revision that a restore has repeated at the end of a bucket. */
export const originalTimeHeader = 'JetStream-Backup-Original-Time';

/** Returns when a client wrote a revision. A repetition must not make its value newer than one that replaced it. */
export function writeTimeOf(revision: Revision): string {
  return headerOf(revision, originalTimeHeader) ?? revision.entry.time;
}

/** Reads revisions by their entry's ID. At most one may be requested for each entry. */
export async function readRevisions(
  source: BucketSource,
  requests: readonly MessageRequest[],
): Promise<Map<string, HashedRevision>> {
  const revisions = new Map<string, HashedRevision>();
  for await (const message of source.readEntries(requests)) {
    const revision = toHashedRevision(source, message);
    revisions.set(revision.id, revision);
  }
  return revisions;
}

/**
 * Returns a function that gives the ID under which a source has each selected entry. If an object has metadata under
 * several IDs, a present revision takes precedence, and then the later one.
 */
export async function findIds(
  source: BucketSource,
  selectors: Iterable<EntrySelector>,
): Promise<(name: string) => string> {
  const { subjects, bucket } = source;
  if (bucket.kind === 'kv') return (name) => name;
  const requests = [...selectors].flatMap(({ name, revision }) => {
    const ids = subjects.idsOfName(name);
    return ids.length > 1 ? ids.map((id) => ({ id, seq: revision })) : [];
  });
  const rankOf = ({ entry }: Revision) => Number(entry.state === 'present');
  const found = [...(await readRevisions(source, requests)).values()].sort(
    (a, b) => rankOf(a) - rankOf(b) || Number(a.entry.revision - b.entry.revision),
  );
  const idsByName = new Map(found.map(({ id, entry }) => [entry.name, id]));
  return (name) => idsByName.get(name) ?? subjects.idsOfName(name)[0];
}

/** Returns whether two revisions are both present and have the same content. Object chunks are not read. */
export function haveSameContent(one: HashedRevision, other: HashedRevision): boolean {
  if (one.entry.state !== 'present' || other.entry.state !== 'present') return false;
  if (one.object === undefined || other.object === undefined) return one.bodySha256 === other.bodySha256;
  return isDeepStrictEqual(contentOf(one.object, one.entry), contentOf(other.object, other.entry));
}

function contentOf({ sha256, size, nuid, json }: ObjectMetadata, { link }: BucketEntry): unknown[] {
  // Without a digest, only the same chunks are known to be equal.
  const bytes = size === 0 ? undefined : (sha256 ?? nuid);
  const fieldsOf = (field: string) => ({ ...objectOf(json[field]) });
  return [size, bytes, link, textOf(json['description']), fieldsOf('headers'), fieldsOf('metadata')];
}

/** Follows nats.go, in which a client's operation takes precedence over a server's marker. */
function stateOf(headers: Revision['headers']): EntryState {
  if (headers.length === 0) return 'present';
  const valueOf = (header: string) => headerOf({ headers }, header) ?? '';
  const operation = valueOf('KV-Operation');
  const state =
    operation === '' ? statesByMarkerReason.get(valueOf('Nats-Marker-Reason')) : statesByOperation.get(operation);
  return state ?? 'present';
}
