import type { JsonObject } from '../model';

/** Checks whether a value is a JSON object, as opposed to an array, null or a primitive. */
export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
