import type { JsonObject, StreamConfig } from '../../model';
import { isObject } from '../../util/isObject';

/** What a stream takes its messages from besides its subjects: its mirror and its sources. */
export function feedsOf({ mirror, sources }: JsonObject): JsonObject[] {
  return [mirror, ...(Array.isArray(sources) ? sources : [])].filter(isObject);
}

/** The streams of the same account that this one reads. */
export function originsOf(config: StreamConfig): string[] {
  return feedsOf(config).flatMap((feed) =>
    typeof feed['name'] === 'string' && feed['external'] === undefined ? [feed['name']] : [],
  );
}

/**
 * The stream of which a server takes values that a configuration leaves out: a consumer's own one, the origin of a mirror.
 * Without it such a value looks like a difference.
 */
export function relatedStreamName(
  of: { kind: 'stream'; config: StreamConfig } | { kind: 'consumer'; stream: string },
): string | undefined {
  if (of.kind === 'consumer') return of.stream;
  const name = of.config.mirror?.['name'];
  return typeof name === 'string' ? name : undefined;
}

/** The same streams, origins before those that read them; in their given order otherwise, also within a circle. */
export function originsFirst<T>(streams: readonly T[], configOf: (stream: T) => StreamConfig): T[] {
  return inOrder(
    streams,
    (stream) => configOf(stream).name,
    (stream) => originsOf(configOf(stream)),
  );
}

/** The same, each after those that `before` names; in their given order otherwise, also within a circle. */
export function inOrder<T>(
  streams: readonly T[],
  nameOf: (stream: T) => string,
  before: (stream: T) => readonly string[],
): T[] {
  if (streams.every((stream) => before(stream).length === 0)) return [...streams];
  const byName = new Map(streams.map((stream) => [nameOf(stream), stream]));
  const ordered = new Set<T>();
  const visiting = new Set<T>();
  const visit = (stream: T): void => {
    if (ordered.has(stream) || visiting.has(stream)) return;
    visiting.add(stream);
    for (const name of before(stream)) {
      const found = byName.get(name);
      if (found !== undefined) visit(found);
    }
    ordered.add(stream);
  };
  for (const stream of streams) visit(stream);
  return [...ordered];
}
