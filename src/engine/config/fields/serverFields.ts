import type { ConfigurationKind } from '../../results/configurationResults';
import type { JsonObject, JsonValue, StreamConfig } from '../../model';
import { isServerVersionAtLeast, minorVersionOf } from '../../util/serverVersion';
import { serversRead } from './declaredFields';
import { isSameValue } from './differences';
import type { Field } from './fieldTypes';
import { fieldsOf, memberFields } from './knownFields';
import { isObject } from '../../util/isObject';

/** The newest server version in the field table. Later versions may have additional fields. */
export const newestKnownVersion: string = serversRead.at(-1) ?? '';

/** Returns whether the server is newer than the versions that the fields and rules were verified against. */
export function isNewerThanFieldTable(version: string): boolean {
  return isServerVersionAtLeast(version, minorVersionOf(newestKnownVersion) + 1);
}

/**
 * A field, possibly nested, that this server version does not support. Servers up to 2.11 silently drop it. Servers
 * 2.12 and later reject the request (10025).
 */
export interface UnknownField {
  /** Path of the field, such as `mirror.consumer`. Array indexes are omitted. */
  field: string;
  value: JsonValue;
  /**
   * The 2.x minor version that introduced the field. Undefined if the field is not in the field table or is as old as
   * the oldest supported server.
   */
  since?: number;
  until?: number;
}

/**
 * Returns whether this server version supports the field. A server newer than the field table is assumed to support any
 * field that the table does not list.
 */
export function isFieldSupported(field: Field | undefined, version: string): boolean {
  if (field === undefined) return isNewerThanFieldTable(version);
  return (
    isServerVersionAtLeast(version, field.since) &&
    (field.until === undefined || !isServerVersionAtLeast(version, field.until))
  );
}

/**
 * Removes unsupported fields that have their default value. The other unsupported fields are kept in `config` and
 * listed in `unknown`.
 */
export function splitUnknownFields<T extends JsonObject>(
  kind: ConfigurationKind,
  config: T,
  version: string,
): { config: T; unknown: UnknownField[] } {
  const unknown: UnknownField[] = [];
  const splitObject = (object: JsonObject, fields: Readonly<Record<string, Field>>, path: string): JsonObject => {
    const kept: JsonObject = {};
    for (const [name, value] of Object.entries(object)) {
      const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
      if (isFieldSupported(field, version)) kept[name] = splitMembers(name, value, path);
      else if (value !== undefined && !isUnset(name, value, field)) {
        kept[name] = value;
        const { since, until } = field ?? {};
        unknown.push({
          field: `${path}${name}`,
          value,
          ...(since === undefined || since === 0 ? {} : { since }),
          ...(until === undefined ? {} : { until }),
        });
      }
    }
    return kept;
  };
  const splitMembers = (name: string, value: JsonValue | undefined, path: string): JsonValue | undefined => {
    const members = Object.hasOwn(memberFields, name) ? memberFields[name] : undefined;
    if (members === undefined) return value;
    if (isObject(value)) return splitObject(value, members, `${path}${name}.`);
    // Arrays are compared as a single value, so the path has no element index.
    return Array.isArray(value)
      ? value.map((each) => (isObject(each) ? splitObject(each, members, `${path}${name}.`) : each))
      : value;
  };
  return { config: splitObject(config, fieldsOf(kind), '') as T, unknown };
}

/**
 * Removes the fields that the server does not support. Servers 2.12 and later reject such a request, and older ones
 * silently drop the field. Also returns the removed non-default fields, so that they can be reported to the user.
 */
export function dropUnsupportedFields(
  config: StreamConfig,
  version: string,
): { config: StreamConfig; dropped: string[] } {
  const { config: kept, unknown } = splitUnknownFields('stream', config, version);
  return {
    config: omitPaths(
      kept,
      unknown.map(({ field }) => field),
    ),
    dropped: unknown.map(({ field }) => field),
  };
}

/**
 * Returns a copy of the object without the properties at the given paths. In an array, they are removed from every
 * element.
 */
export function omitPaths<T extends JsonObject>(config: T, paths: readonly string[]): T {
  const remove = (value: JsonValue | undefined, [first, ...rest]: string[]): JsonValue | undefined => {
    if (Array.isArray(value)) return value.map((each) => remove(each, [first ?? '', ...rest]) ?? null);
    if (!isObject(value) || first === undefined || !Object.hasOwn(value, first)) return value;
    const { [first]: member, ...others } = value;
    return rest.length === 0 ? others : { ...others, [first]: remove(member, rest) };
  };
  return paths.reduce<JsonObject>((kept, path) => remove(kept, path.split('.')) as JsonObject, config) as T;
}

/**
 * Returns whether a value is the field's default or the Go zero value, which most servers send for the default. An
 * unsupported field with such a value can be dropped without a warning.
 */
function isUnset(name: string, value: JsonValue, field: Field | undefined): boolean {
  if (value === null || value === false || value === 0 || value === '' || isZeroTime(value)) return true;
  if (field !== undefined && isSameValue(name, value, field.default)) return true;
  if (Array.isArray(value)) return value.length === 0;
  if (!isObject(value)) return false;
  const members = Object.values(value);
  return Object.hasOwn(memberFields, name) ? members.every((each) => each === 0 || each === '') : members.length === 0;
}

/** Returns whether a value is Go's zero time, which means that no time is set. */
export function isZeroTime(value: JsonValue | undefined): boolean {
  return typeof value === 'string' && value.startsWith('0001-01-01T00:00:00');
}
