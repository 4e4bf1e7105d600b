import type { Bucket } from '../../model';
import { subjectPrefixOf } from '../../util/bucketNames';

/**
 * Maps the entries of a bucket to subjects. An entry's *ID* is the end of its subject: the key, or the object's name in
 * padded base64url. The Java client and version 1 of the .NET client use standard base64 instead.
 */
export class BucketSubjects {
  /** Start of the subjects of values, or of object metadata. */
  readonly entryPrefix: string;

  /** @param bucket The bucket that the subjects name. For a mirror, this is the origin. */
  constructor(readonly bucket: Bucket) {
    this.entryPrefix = `${subjectPrefixOf(bucket)}${bucket.kind === 'kv' ? '' : 'M.'}`;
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

  /** Returns the IDs that an entry with this name can have. */
  idsOfName(name: string): [string, ...string[]] {
    if (this.bucket.kind === 'kv') return [name];
    const standard = Buffer.from(name).toString('base64');
    const urlSafe = standard.replaceAll('+', '-').replaceAll('/', '_');
    return urlSafe === standard ? [urlSafe] : [urlSafe, standard];
  }

  /** Returns an entry's name. Returns the ID of an object if it is not an encoded name. */
  nameOf(id: string): string {
    if (this.bucket.kind === 'kv') return id;
    // Node.js decodes both alphabets.
    const name = Buffer.from(id, 'base64url').toString();
    return this.idsOfName(name).includes(id) ? name : id;
  }

  chunkSubjectOf(nuid: string): string {
    return `${subjectPrefixOf(this.bucket)}C.${nuid}`;
  }
}
