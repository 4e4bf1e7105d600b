import type { PlainValue } from '../../results/configurationResults';
import type { JsonValue } from '../../model';

/** Converts a value for use in results. Integers beyond 2^53 become decimal strings, and undefined becomes null. */
export function toPlainValue(value: JsonValue | undefined): PlainValue {
  if (value === undefined || value === null) return null;
  if (typeof value === 'bigint') return value.toString();
  if (Array.isArray(value)) return value.map(toPlainValue);
  if (typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, toPlainValue(member)]));
}
