import type { JsonObject, JsonValue } from '../../model';
import { isObject } from '../../util/isObject';
import { isInteger } from '../../util/json/isInteger';
import { stringifyJson } from '../../util/json/losslessJson';

/** A field that differs between two configurations. */
export interface FieldDifference {
  /** Path of the field: `max_age`, `placement.tags`. */
  field: string;
  from: JsonValue | undefined;
  to: JsonValue | undefined;
}

/** Array fields whose order the server ignores. */
export const unorderedFields: ReadonlySet<string> = new Set(['subjects', 'filter_subjects', 'tags']);

/**
 * Returns the fields that differ between two configurations, without applying defaults. Nested objects are compared
 * property by property. Arrays are compared as a single value.
 */
export function diffConfigurations(from: JsonObject, to: JsonObject, prefix = ''): FieldDifference[] {
  const fields = new Set([...Object.keys(from), ...Object.keys(to)]);
  return [...fields].flatMap((name) => {
    const field = `${prefix}${name}`;
    const a = from[name];
    const b = to[name];
    if (isObject(a) && isObject(b)) return diffConfigurations(a, b, `${field}.`);
    return isSameValue(name, a, b) ? [] : [{ field, from: a, to: b }];
  });
}

/**
 * Returns whether two values of the field `name` are equivalent. A number equals a bigint of the same value, and
 * element order is ignored for {@link unorderedFields}.
 */
export function isSameValue(name: string, a: JsonValue | undefined, b: JsonValue | undefined): boolean {
  if (Array.isArray(a) && Array.isArray(b)) {
    if (a.length !== b.length) return false;
    const [left, right] = unorderedFields.has(name) ? [sortByJson(a), sortByJson(b)] : [a, b];
    return left.every((value, index) => isSameValue('', value, right[index]));
  }
  if (isObject(a) && isObject(b)) return diffConfigurations(a, b).length === 0;
  if (isInteger(a) && isInteger(b)) return BigInt(a) === BigInt(b);
  return a === b;
}

function sortByJson(values: JsonValue[]): JsonValue[] {
  return [...values].sort((a, b) => (stringifyJson(a) < stringifyJson(b) ? -1 : 1));
}
