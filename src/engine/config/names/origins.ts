import type { JsonObject, StreamConfig } from '../../model';
import { isObject } from '../../util/isObject';

/** Returns the `mirror` and `sources` entries of a stream configuration as one array. */
export function mirrorAndSourcesOf({ mirror, sources }: JsonObject): JsonObject[] {
  return [mirror, ...(Array.isArray(sources) ? sources : [])].filter(isObject);
}

/** Returns the names of the streams in the same account that this stream mirrors or sources. */
export function originStreamNamesOf(config: StreamConfig): string[] {
  return mirrorAndSourcesOf(config).flatMap((mirrorOrSource) =>
    typeof mirrorOrSource['name'] === 'string' && mirrorOrSource['external'] === undefined
      ? [mirrorOrSource['name']]
      : [],
  );
}

/**
 * Returns the stream from which the server inherits omitted values: a consumer's stream or a mirror's origin. Without
 * that stream, an inherited value would appear as a difference.
 */
export function relatedStreamName(
  entity: { kind: 'stream'; config: StreamConfig } | { kind: 'consumer'; stream: string },
): string | undefined {
  if (entity.kind === 'consumer') return entity.stream;
  const name = entity.config.mirror?.['name'];
  return typeof name === 'string' ? name : undefined;
}

/**
 * Sorts streams so that origins precede the streams that mirror or source them. Otherwise keeps the input order,
 * including within a cycle.
 */
export function sortOriginsFirst<T>(streams: readonly T[], configOf: (stream: T) => StreamConfig): T[] {
  return sortByDependencies(
    streams,
    (stream) => configOf(stream).name,
    (stream) => originStreamNamesOf(configOf(stream)),
  );
}

/**
 * Sorts streams so that each follows the streams named by `dependenciesOf`. Otherwise keeps the input order, including within a
 * cycle.
 */
export function sortByDependencies<T>(
  streams: readonly T[],
  nameOf: (stream: T) => string,
  dependenciesOf: (stream: T) => readonly string[],
): T[] {
  if (streams.every((stream) => dependenciesOf(stream).length === 0)) return [...streams];
  const byName = new Map(streams.map((stream) => [nameOf(stream), stream]));
  const ordered = new Set<T>();
  const visiting = new Set<T>();
  const visit = (stream: T): void => {
    if (ordered.has(stream) || visiting.has(stream)) return;
    visiting.add(stream);
    for (const name of dependenciesOf(stream)) {
      const found = byName.get(name);
      if (found !== undefined) visit(found);
    }
    ordered.add(stream);
  };
  for (const stream of streams) visit(stream);
  return [...ordered];
}

/**
 * Returns the streams that one request can plan next, origins first. They have the same options, and none of them has to
 * wait for an origin that is left for a later batch.
 *
 * @param optionsOf Returns a text that is equal for the streams that can share a request.
 */
export function selectNextBatch<T extends { name: string; config: StreamConfig }>(
  pending: readonly T[],
  optionsOf: (stream: T) => string,
): T[] {
  const batch: T[] = [];
  const deferred = new Set<string>();
  let options: string | undefined;
  for (const stream of sortOriginsFirst(pending, ({ name, config }) => ({ ...config, name }))) {
    options ??= optionsOf(stream);
    const isWaiting = originStreamNamesOf(stream.config).some((origin) => deferred.has(origin));
    if (isWaiting || optionsOf(stream) !== options) deferred.add(stream.name);
    else batch.push(stream);
  }
  return batch;
}
