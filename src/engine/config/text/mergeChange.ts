import type { JsonObject } from '../../model';
import { isObject } from '../../util/isObject';

/**
 * Applies a change to a configuration as a JSON merge patch (RFC 7396). Objects are merged recursively, arrays are
 * replaced, and null removes a field.
 */
export function mergeChange<T extends JsonObject>(config: T, change: JsonObject): T {
  const merged = new Map(Object.entries(config));
  for (const [field, value] of Object.entries(change)) {
    const currentValue = merged.get(field);
    if (value === null) merged.delete(field);
    else if (isObject(value)) merged.set(field, mergeChange(isObject(currentValue) ? currentValue : {}, value));
    else merged.set(field, value);
  }
  return Object.fromEntries(merged) as T;
}
