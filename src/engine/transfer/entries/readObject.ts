import { createHash } from 'node:crypto';
import { BackupError } from '../../errors';
import { describeEntry, type BucketSource } from './revisions';
import type { ObjectMetadata } from '../../archive/messages/objectMetadata';

/** The error for an object whose metadata is invalid or does not match its chunks. */
export class ObjectDamagedError extends BackupError {
  constructor(
    source: BucketSource,
    name: string,
    readonly problem: string,
  ) {
    super('objectDamaged', `The ${describeEntry(source, name)} is damaged: ${problem}. Look for it in another backup.`);
  }
}

/**
 * Yields the chunks of an object. The content is valid only if the generator completes.
 *
 * @throws ObjectDamagedError if the chunks differ from the size, chunk count or digest in the metadata
 */
export async function* readObject(source: BucketSource, object: ObjectMetadata): AsyncGenerator<Uint8Array, void> {
  const hash = createHash('sha256');
  const damaged = (problem: string) => new ObjectDamagedError(source, object.name, problem);
  let chunks = 0;
  let size = 0;
  // Like nats.go, ignore any chunks of an empty object.
  if (object.size === 0) return;
  for await (const { body } of source.readSubject(source.subjects.chunkSubjectOf(object.nuid))) {
    chunks += 1;
    size += body.length;
    if (size > object.size) throw damaged(`it has more than the ${object.size} bytes that its metadata records`);
    hash.update(body);
    yield body;
  }
  if (chunks !== object.chunks) throw damaged(`it has ${chunks} of ${object.chunks} chunks`);
  if (size !== object.size) throw damaged(`it has ${size} of ${object.size} bytes`);
  if (object.sha256 !== undefined && hash.digest('hex') !== object.sha256)
    throw damaged('its content does not match its digest');
}

/**
 * Reads a whole object, and returns the reason if it is damaged.
 *
 * @param onChunk Called with the size of each chunk.
 */
export async function findObjectProblem(
  source: BucketSource,
  object: ObjectMetadata,
  onChunk: (bytes: number) => void,
): Promise<string | undefined> {
  try {
    for await (const chunk of readObject(source, object)) onChunk(chunk.length);
    return undefined;
  } catch (error) {
    if (error instanceof ObjectDamagedError) return error.problem;
    throw error;
  }
}
