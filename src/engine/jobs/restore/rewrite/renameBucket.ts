import { relatedStreamName } from '../../../config/names/origins';
import type { Bucket, JsonObject, JsonValue, StreamConfig } from '../../../model';
import { listOf, objectOf, textOf } from '../../../nats/api/replies';
import { bucketOf, bucketSubjectsOf, subjectPrefixOf } from '../../../util/bucketNames';
import { isObject } from '../../../util/isObject';

export interface BucketRename {
  from: Bucket;
  to: Bucket;
}

/**
 * Returns the bucket whose subjects a stream's messages have. A mirror has the subjects of its origin, unless it
 * transforms them to its own.
 */
export function findStoredBucket(config: StreamConfig): Bucket | undefined {
  const own = bucketOf(config.name);
  const origin = relatedStreamName({ kind: 'stream', config });
  if (origin === undefined) return own;
  const destinations = listOf(config.mirror?.['subject_transforms']).map((each) => textOf(objectOf(each)['dest']));
  const hasOwnSubjects = own !== undefined && destinations.some((each) => each.startsWith(subjectPrefixOf(own)));
  return hasOwnSubjects ? own : bucketOf(origin);
}

/**
 * Returns how to rewrite a bucket so that clients can use it under the name in `restored`. Returns undefined if no
 * rewrite is needed or possible. A mirror is never rewritten, because its new messages would have the old subjects.
 */
export function findBucketRename(backedUp: StreamConfig, restored: StreamConfig): BucketRename | undefined {
  const from = findStoredBucket(backedUp);
  const to = bucketOf(restored.name);
  if (restored.name === backedUp.name || restored.mirror !== undefined) return undefined;
  return from !== undefined && from.kind === to?.kind && from.name !== to.name ? { from, to } : undefined;
}

/** Returns a bucket's stream configuration with the subjects of its new name. */
export function renameBucketConfig(config: StreamConfig, rename: BucketRename): StreamConfig {
  const { republish, subject_transform: transform, sources } = config;
  const renameTransforms = (source: JsonObject): JsonObject =>
    source['subject_transforms'] === undefined
      ? source
      : {
          ...source,
          subject_transforms: listOf(source['subject_transforms']).map((each) => renameFields(each, ['dest'], rename)),
        };
  return {
    ...config,
    subjects: config.subjects?.map((subject) => renameSubject(subject, rename)) ?? bucketSubjectsOf(rename.to),
    ...(republish !== undefined && { republish: renameFields(republish, ['src'], rename) }),
    ...(transform !== undefined && { subject_transform: renameFields(transform, ['src', 'dest'], rename) }),
    ...(sources !== undefined && { sources: sources.map(renameTransforms) }),
  };
}

function renameFields(value: JsonValue, fields: readonly string[], rename: BucketRename): JsonValue {
  if (!isObject(value)) return value;
  const renamed = fields.flatMap((field) => {
    const subject = value[field];
    return typeof subject === 'string' ? [[field, renameSubject(subject, rename)] as const] : [];
  });
  return { ...value, ...Object.fromEntries(renamed) };
}

function renameSubject(subject: string, { from, to }: BucketRename): string {
  const prefix = subjectPrefixOf(from);
  return subject.startsWith(prefix) ? subjectPrefixOf(to) + subject.slice(prefix.length) : subject;
}
