import { isUtf8 } from 'node:buffer';
import type { MessageRecord } from '../../archive/messages/messageSource';
import type { Bucket } from '../../model';
import { subjectPrefixOf } from '../../util/bucketNames';

/**
 * Maps the entries of a bucket to subjects. An entry's *ID* is the end of its subject: the key, or the object's encoded
 * name. Most clients use padded base64url of UTF-8.
 */
export class BucketSubjects {
  /** Start of the subjects of values, or of object metadata. */
  readonly entryPrefix: string;
  private readonly entryPrefixBytes: Buffer;

  /** @param bucket The bucket that the subjects name. For a mirror, this is the origin. */
  constructor(readonly bucket: Bucket) {
    this.entryPrefix = `${subjectPrefixOf(bucket)}${bucket.kind === 'kv' ? '' : 'M.'}`;
    this.entryPrefixBytes = Buffer.from(this.entryPrefix);
  }

  /** Returns a filter for the entries of every bucket of a kind. */
  static anyBucketFilter(kind: Bucket['kind']): string {
    return `${new BucketSubjects({ kind, name: '*' }).entryPrefix}>`;
  }

  /** Returns the mapping that a subject belongs to. The subject must match {@link anyBucketFilter}. */
  static fromSubject(kind: Bucket['kind'], subject: string): BucketSubjects {
    return new BucketSubjects({ kind, name: subject.split('.', 2)[1] ?? '' });
  }

  subjectOf(id: string): string {
    return this.entryPrefix + id;
  }

  idOfSubject(subject: string): string {
    return subject.slice(this.entryPrefix.length);
  }

  /** Returns the ID of an entry's message, or undefined for another message. It decodes only the ID, which can then be kept alone. */
  readId({ bytes, subjectAt, subjectSize }: MessageRecord): string | undefined {
    const prefix = this.entryPrefixBytes;
    if (subjectSize < prefix.length) return undefined;
    for (let at = 0; at < prefix.length; at++) if (bytes[subjectAt + at] !== prefix[at]) return undefined;
    return bytes.toString('utf8', subjectAt + prefix.length, subjectAt + subjectSize);
  }

  /** Returns the IDs that an entry with this name can have, the usual one first. Other names can have some of them too. */
  idsOfName(name: string): [string, ...string[]] {
    if (this.bucket.kind === 'kv') return [name];
    const usual = toPaddedBase64Url(Buffer.from(name));
    return [usual, ...new Set(encodeAsOtherClients(name).filter((id) => id !== usual))];
  }

  /**
   * Returns the name that an ID most likely stands for. For an object, only its metadata is certain, because some
   * encodings lose characters and others overlap.
   */
  nameOf(id: string): string {
    if (this.bucket.kind === 'kv') return id;
    // Node.js decodes both alphabets, with or without padding.
    const bytes = Buffer.from(id, 'base64url');
    if (bytes.toString('base64url') !== id.replace(/=+$/, '').replaceAll('+', '-').replaceAll('/', '_')) return id;
    if (isUtf8(bytes)) return bytes.toString();
    // An unencoded name can be valid base64 too, but few of its decoded bytes are then ASCII.
    const isLatin1 = id.endsWith('=') || (id.length % 4 === 0 && isMostlyAscii(bytes));
    return isLatin1 ? bytes.toString('latin1') : id;
  }

  chunkSubjectOf(nuid: string): string {
    return `${subjectPrefixOf(this.bucket)}C.${nuid}`;
  }
}

/** Returns the IDs that the official clients give an object, if they do not use padded base64url of UTF-8. */
function encodeAsOtherClients(name: string): string[] {
  const utf8 = Buffer.from(name);
  const latin1 = Buffer.from(name, 'latin1');
  const ids = [
    // nats.java, and version 1 of the .NET client.
    utf8.toString('base64'),
    // nats.c 3.11.
    utf8.toString('base64url'),
  ];
  // nats.js 2.16 and later, which reject characters outside Latin-1.
  if (latin1.toString('latin1') === name) ids.push(toPaddedBase64Url(latin1));
  const sanitized = name.replace(/[. ]/g, '_');
  // The clients that replaced periods and spaces rejected any name that was not then a valid key.
  if (!/^[\w/=-]+$/.test(sanitized)) return ids;
  return [
    ...ids,
    // nats.js 2.13 to 2.15.
    toPaddedBase64Url(Buffer.from(sanitized)),
    // nats.js 2.9 to 2.12.
    Buffer.from(sanitized).toString('base64url'),
    // nats.go before 1.17, nats.js 2.8, and the Rust clients before async-nats 0.22 and nats 0.23.1.
    sanitized,
  ];
}

function toPaddedBase64Url(bytes: Buffer): string {
  return bytes.toString('base64').replaceAll('+', '-').replaceAll('/', '_');
}

function isMostlyAscii(bytes: Buffer): boolean {
  return bytes.every((byte) => byte % 0x80 >= 0x20) && 2 * bytes.filter((byte) => byte < 0x80).length > bytes.length;
}
