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
  const added = Object.keys(to).filter((name) => !Object.hasOwn(from, name));
  const differences: FieldDifference[] = [];
  for (const name of [...Object.keys(from), ...added]) {
    const a = from[name];
    const b = to[name];
    if (a === b) continue;
    const field = `${prefix}${name}`;
    if (isObject(a) && isObject(b)) for (const each of diffConfigurations(a, b, `${field}.`)) differences.push(each);
    else if (!isSameValue(name, a, b)) differences.push({ field, from: a, to: b });
  }
  return differences;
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
