import type { JsonObject, JsonValue } from '../../model';
import type { ConfigurationKind } from '../../results/configurationResults';
import { isObject } from '../../util/isObject';
import { stringifyJson } from '../../util/json/losslessJson';
import { withoutAddedStarts } from '../fields/addedStarts';
import { consumerConfigOrder, streamConfigOrder, type FieldOrder } from '../fields/fieldOrder';

/**
 * Metadata keys that servers 2.11 and later add to streams and consumers. Two of them change when the server is
 * upgraded, and the server recomputes all three when it stores a configuration.
 */
const serverMetadataKeys = ['_nats.req.level', '_nats.ver', '_nats.level'];

/**
 * Returns the canonical file text of a configuration: known fields in the order of the server's source, then
 * unknown fields sorted by name, with two-space indentation and a final newline. Values are kept as the server sent
 * them. Only the user's own values are written, so that an unchanged stream always produces the same bytes.
 */
export function formatConfiguration(kind: ConfigurationKind, config: JsonObject): string {
  const order = kind === 'stream' ? streamConfigOrder : consumerConfigOrder;
  return `${stringifyJson(sortByFieldOrder(toUserConfiguration(config), order), 2)}\n`;
}

/** Returns whether a file contains the canonical text, even if git checked it out with Windows line endings. */
export function matchesCanonicalText(fileText: string, canonical: string): boolean {
  return fileText === canonical || fileText.replaceAll('\r\n', '\n') === canonical;
}

/** Removes the values that the user did not configure: the server's metadata, and the starts that a restore has added. */
export function toUserConfiguration<T extends JsonObject>(config: T): T {
  return withoutAddedStarts(withoutServerMetadata(config));
}

/**
 * Removes the server's three metadata keys. If the metadata is then empty, it is removed too, because a server that
 * does not add these keys omits empty metadata.
 */
export function withoutServerMetadata<T extends JsonObject>(config: T): T {
  const { metadata, ...rest } = config;
  if (!isObject(metadata)) return config;
  const userMetadata = Object.entries(metadata).filter(([key]) => !serverMetadataKeys.includes(key));
  return (userMetadata.length === 0 ? rest : { ...config, metadata: Object.fromEntries(userMetadata) }) as T;
}

/** Sorts a value's properties in the given order, followed by unknown properties sorted by name. */
export function sortByFieldOrder(value: JsonValue, order: FieldOrder): JsonValue {
  if (Array.isArray(value)) return value.map((element) => sortByFieldOrder(element, order));
  if (!isObject(value)) return value;
  const known = Object.keys(order).filter((key) => Object.hasOwn(value, key));
  const unknown = Object.keys(value).filter((key) => !Object.hasOwn(order, key));
  const entries = [...known, ...unknown.sort()].flatMap((key): [string, JsonValue][] => {
    const member = value[key];
    const memberOrder = Object.hasOwn(order, key) ? order[key] : undefined;
    return member === undefined ? [] : [[key, sortByFieldOrder(member, memberOrder ?? {})]];
  });
  return Object.fromEntries(entries);
}
