import { isExcludedConsumer, type ConsumerExclusion } from './consumerExclusion';
import { entityKey, type EntityName } from './entityKey';

/** The limits on the files that an export writes. */
export interface ExportScope extends ConsumerExclusion {
  /** If present, only the files of these items are written or removed. A stream includes its consumers. */
  only?: readonly EntityName[] | undefined;
  /** Streams and consumers that get no new file. If such a stream has no file, its consumers get no new file either. */
  omitted?: readonly EntityName[];
  /** If present, only these streams and consumers get a new file, even if their stream is omitted. */
  added?: readonly EntityName[] | undefined;
}

/** Returns whether an export considers a stream or consumer at all. */
export function isInExportScope(entity: EntityName, scope: ExportScope): boolean {
  const includes = ({ stream, consumer = entity.consumer }: EntityName) =>
    stream === entity.stream && consumer === entity.consumer;
  return !isExcludedConsumer(entity, scope) && (scope.only?.some(includes) ?? true);
}

/** Returns a predicate for whether an export writes no file for a stream or consumer. */
export function createOmissionCheck(
  scope: ExportScope,
  hasFile: (entity: EntityName) => boolean,
): (entity: EntityName) => boolean {
  const omitted = new Set(scope.omitted?.filter((each) => !hasFile(each)).map(entityKey));
  const added = scope.added && new Set(scope.added.map(entityKey));
  return (entity) =>
    !isInExportScope(entity, scope) ||
    omitted.has(entityKey(entity)) ||
    (!hasFile(entity) && (added ? !added.has(entityKey(entity)) : omitted.has(entity.stream)));
}
