import type { JsonValue } from '../../model';
import { isObject } from '../../util/isObject';
import { isInteger } from '../../util/json/isInteger';
import { isServerVersionAtLeast } from '../../util/serverVersion';

/** The Go type that the server decodes a field's JSON into. */
export type FieldType =
  | 'text'
  | 'texts'
  | 'flag'
  /** Signed 64-bit integer. */
  | 'integer'
  /** Signed 32-bit integer. */
  | 'shortInteger'
  /** Unsigned 64-bit integer. */
  | 'count'
  /** Duration in nanoseconds. */
  | 'duration'
  | 'durations'
  /** RFC 3339 timestamp. */
  | 'time'
  /** An object with string values. */
  | 'labels'
  | 'object'
  | 'objects'
  /** An enum. Maps each value to the 2.x minor version that introduced it, or to 0 if it is as old as the field. */
  | {
      readonly choice: Readonly<Record<string, number>>;
      /** An alternative spelling of the enum's first value. */
      readonly alias?: string;
    };

/** A field as declared in the nats-server source. One entry of the table that `npm run fields` generates. */
export interface DeclaredField {
  readonly type: FieldType;
  /** Name of the Go struct that defines the field's properties, or those of its elements. */
  readonly members?: string;
  /** Value that the server uses if the field is missing. Set only if the type does not imply it. */
  readonly default?: JsonValue;
  /** The 2.x minor version that introduced the field. Undefined if all supported servers have it. */
  readonly since?: number;
  /** The 2.x minor version that removed the field. */
  readonly until?: number;
}

/** The unit of an integer field. */
export type FieldUnit =
  | 'nanoseconds'
  | 'bytes'
  | 'bits per second'
  | 'sequence'
  | 'messages'
  | 'consumers'
  | 'deliveries'
  | 'requests'
  | 'servers';

/** Information about a field's values that the Go source does not declare. */
export interface FieldMeaning {
  /** Unit of an integer field. Durations are always in nanoseconds. */
  readonly unit?: FieldUnit;
  /** Meanings of special values, keyed by their decimal representation. */
  readonly special?: Readonly<Record<string, string>>;
  /** Value that the server uses if the field is missing. Set only if it differs from the type's zero value. */
  readonly default?: number;
  /** Default that the server substitutes for 0. Whether the default applies can depend on other fields. */
  readonly usual?: number;
}

/** One field of a configuration. */
export interface Field extends Omit<DeclaredField, 'default'>, Omit<FieldMeaning, 'default'> {
  /** Value that the server uses if the field is missing. Excludes server defaults that depend on other fields. */
  readonly default: JsonValue;
  /** The 2.x minor version that introduced the field, or 0 if all supported servers have it. */
  readonly since: number;
}

/** Returns why the server cannot decode the value as this type (error 10025), or undefined if it can. */
export function checkFieldType(type: FieldType, value: JsonValue | undefined, version: string): string | undefined {
  if (value === undefined || value === null) return undefined;
  if (typeof type === 'object') return value === type.alias ? undefined : checkEnumValue(type.choice, value, version);
  const expected = typeCheckers[type](value) ? undefined : typeNames[type];
  return expected === undefined ? undefined : `The server cannot parse this value (10025): it must be ${expected}.`;
}

/** Descriptions of the field types, as text that follows "must be". */
export const typeNames: Record<Exclude<FieldType, object>, string> = {
  text: 'a string',
  texts: 'an array of strings',
  flag: 'true or false',
  integer: 'a 64-bit integer',
  shortInteger: 'a 32-bit integer',
  count: 'an unsigned 64-bit integer',
  duration: 'an integer number of nanoseconds',
  durations: 'an array of integers in nanoseconds',
  time: 'an RFC 3339 timestamp, such as "2030-01-31T12:00:00Z"',
  labels: 'an object with string values',
  object: 'an object',
  objects: 'an array of objects',
};

const typeCheckers: Record<Exclude<FieldType, object>, (value: JsonValue) => boolean> = {
  text: isText,
  texts: (value) => Array.isArray(value) && value.every(isText),
  flag: (value) => typeof value === 'boolean',
  integer: (value) => isBetween(value, -(2n ** 63n), 2n ** 63n - 1n),
  shortInteger: (value) => isBetween(value, -(2n ** 31n), 2n ** 31n - 1n),
  count: (value) => isBetween(value, 0n, 2n ** 64n - 1n),
  duration: (value) => isBetween(value, -(2n ** 63n), 2n ** 63n - 1n),
  durations: (value) => Array.isArray(value) && value.every((each) => isBetween(each, -(2n ** 63n), 2n ** 63n - 1n)),
  time: (value) => typeof value === 'string' && rfc3339Pattern.test(value) && isExistingTime(value),
  // The server decodes null as an empty string.
  labels: (value) => isObject(value) && Object.values(value).every((each) => typeof each === 'string' || each === null),
  object: isObject,
  objects: (value) => Array.isArray(value) && value.every(isObject),
};

const rfc3339Pattern = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

/** `Date.parse` also accepts February 30 and the hour 24. */
function isExistingTime(time: string): boolean {
  const local = time.slice(0, 19);
  return !Number.isNaN(Date.parse(time)) && new Date(`${local}Z`).toISOString().startsWith(local);
}

function isText(value: JsonValue): boolean {
  return typeof value === 'string';
}

function isBetween(value: JsonValue, min: bigint, max: bigint): boolean {
  if (!isInteger(value)) return false;
  return BigInt(value) >= min && BigInt(value) <= max;
}

function checkEnumValue(
  choice: Readonly<Record<string, number>>,
  value: JsonValue,
  version: string,
): string | undefined {
  const supportedValues = Object.keys(choice).filter((word) => isServerVersionAtLeast(version, choice[word] ?? 0));
  if (typeof value === 'string' && supportedValues.includes(value)) return undefined;
  const since = typeof value === 'string' && Object.hasOwn(choice, value) ? choice[value] : undefined;
  const choices = supportedValues.map((word) => `"${word}"`).join(', ');
  if (since !== undefined) return `This value requires nats-server 2.${since} or later (10025). Use one of ${choices}.`;
  return `The server does not support this value (10025). Use one of ${choices}.`;
}
