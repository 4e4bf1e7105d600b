import { isObject } from '../../util/isObject';
import type { ConsumerConfig, JsonObject, JsonValue, StreamConfig } from '../../model';
import { stringifyJson } from '../../util/json/losslessJson';
import { consumerConfigOrder, streamConfigOrder, type Shape } from '../fields/fieldOrder';

/**
 * Metadata keys that servers 2.11 and later add to streams and consumers. Two of them change when the server is
 * upgraded, and the server recomputes all three when it stores a configuration.
 */
const serverMetadataKeys = ['_nats.req.level', '_nats.ver', '_nats.level'];

/**
 * Returns the canonical file text of a stream configuration: known fields in the order of the server's source, then
 * unknown fields sorted by name, with two-space indentation and a final newline. Values are kept as the server sent
 * them. Only its three `_nats.*` metadata keys are omitted, so that an unchanged stream always produces the same bytes.
 */
export function canonicalStreamConfig(config: StreamConfig): string {
  return canonicalText(config, streamConfigOrder);
}

/** Returns the canonical file text of a consumer configuration, using the rules of {@link canonicalStreamConfig}. */
export function canonicalConsumerConfig(config: ConsumerConfig): string {
  return canonicalText(config, consumerConfigOrder);
}

/** Returns whether a file contains the canonical text, even if git checked it out with Windows line endings. */
export function isSameText(inFile: string, canonical: string): boolean {
  return inFile === canonical || inFile.replaceAll('\r\n', '\n') === canonical;
}

/**
 * Removes the server's three metadata keys. If the metadata is then empty, it is removed too, because a server that
 * does not add these keys omits empty metadata.
 */
export function withoutServerMetadata<T extends JsonObject>(config: T): T {
  const { metadata, ...rest } = config;
  if (!isObject(metadata)) return config;
  const own = Object.entries(metadata).filter(([key]) => !serverMetadataKeys.includes(key));
  return (own.length === 0 ? rest : { ...config, metadata: Object.fromEntries(own) }) as T;
}

function canonicalText(config: JsonObject, order: Shape): string {
  return `${stringifyJson(inFieldOrder(withoutServerMetadata(config), order), 2)}\n`;
}

/** Sorts a value's properties in the given order, followed by unknown properties sorted by name. */
export function inFieldOrder(value: JsonValue, order: Shape): JsonValue {
  if (Array.isArray(value)) return value.map((element) => inFieldOrder(element, order));
  if (!isObject(value)) return value;
  const known = Object.keys(order).filter((key) => Object.hasOwn(value, key));
  const unknown = Object.keys(value).filter((key) => !Object.hasOwn(order, key));
  const entries = [...known, ...unknown.sort()].flatMap((key): [string, JsonValue][] => {
    const member = value[key];
    return member === undefined ? [] : [[key, inFieldOrder(member, order[key] ?? {})]];
  });
  return Object.fromEntries(entries);
}
