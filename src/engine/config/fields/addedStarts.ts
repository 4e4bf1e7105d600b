/**
 * An added start is an `opt_start_seq` that a restore or an apply gives to a source, so that the stream does not copy
 * its origin again. It is a position, and not part of the user's configuration. A mark in the stream's metadata
 * distinguishes the two.
 */
import type { Integer, JsonObject, StreamConfig } from '../../model';
import { isObject } from '../../util/isObject';
import { integerOrZero } from '../../util/json/isInteger';
import { sourceIdOf } from './sourceId';

/** Start of a mark's key, which ends with the ID of its source. */
const markPrefix = 'jetstream-backup.start.';

/** A mark's value: the added start, and the user's own if there is one. */
const markPattern = /^(\d+)(?: instead of (\d+))?$/;

export interface AddedStart {
  /** The entry of the stream's `sources`. */
  source: JsonObject;
  added: bigint;
  /** The user's own start, if there is one. */
  configured: Integer | undefined;
}

export function listAddedStarts(config: StreamConfig): AddedStart[] {
  // A file's values have not been validated.
  const sources = Array.isArray(config.sources) ? config.sources.filter(isObject) : [];
  return sources.flatMap((source) => findMark(config, source) ?? []);
}

/** Gives a changed configuration the starts of the sources that it still has. */
export function keepAddedStarts(config: StreamConfig, starts: readonly AddedStart[]): StreamConfig {
  const { sources } = config;
  if (starts.length === 0 || !Array.isArray(sources) || !sources.every(isObject)) return config;
  const ids = sources.map(sourceIdOf);
  return withAddedStarts(config, new Map(starts.map(({ source, added }) => [ids.indexOf(sourceIdOf(source)), added])));
}

/**
 * Sets and marks the starts of some sources. The other sources keep the starts that were added earlier.
 *
 * @param starts Sequences of the origins, by index in `sources`.
 */
export function withAddedStarts(config: StreamConfig, starts: ReadonlyMap<number, bigint>): StreamConfig {
  const own = withoutAddedStarts(config);
  const marks: Record<string, string> = {};
  const sources = (own.sources ?? []).map((source, index) => {
    const start = starts.get(index) ?? findMark(config, config.sources?.[index])?.added;
    const configured = integerOrZero(source['opt_start_seq']);
    if (start === undefined || start === configured) return source;
    marks[markPrefix + sourceIdOf(source)] = configured === 0n ? `${start}` : `${start} instead of ${configured}`;
    return { ...source, opt_start_seq: toInteger(start) };
  });
  return Object.keys(marks).length === 0 ? own : { ...own, sources, metadata: { ...own.metadata, ...marks } };
}

/** Returns the user's own configuration. Returns the same object if it has no marks. */
export function withoutAddedStarts<T extends JsonObject>(config: T): T {
  const { metadata, sources } = config;
  const entries = isObject(metadata) ? Object.entries(metadata) : [];
  const others = entries.filter(([key]) => !key.startsWith(markPrefix));
  if (others.length === entries.length) return config;
  const own: JsonObject = { ...config, metadata: Object.fromEntries(others) };
  if (others.length === 0) delete own['metadata'];
  if (Array.isArray(sources))
    own['sources'] = sources.map((each) => (isObject(each) ? withOwnStart(config, each) : each));
  return own as T;
}

function withOwnStart(config: JsonObject, source: JsonObject): JsonObject {
  const mark = findMark(config, source);
  if (mark === undefined) return source;
  const own: JsonObject = { ...source, opt_start_seq: mark.configured };
  if (mark.configured === undefined) delete own['opt_start_seq'];
  return own;
}

/** Returns the mark of a source. If another client has changed the start since, the start is the user's own. */
function findMark({ metadata }: JsonObject, source: JsonObject = {}): AddedStart | undefined {
  const text = isObject(metadata) ? metadata[markPrefix + sourceIdOf(source)] : undefined;
  const [, added, configured] = (typeof text === 'string' && markPattern.exec(text)) || [];
  if (added === undefined || BigInt(added) !== integerOrZero(source['opt_start_seq'])) return undefined;
  return { source, added: BigInt(added), configured: configured ? toInteger(BigInt(configured)) : undefined };
}

function toInteger(value: bigint): Integer {
  return value <= Number.MAX_SAFE_INTEGER ? Number(value) : value;
}
