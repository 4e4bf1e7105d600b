import type { ConfigurationKind } from '../../results/configurationResults';
import type { JsonValue } from '../../model';
import type { FieldType } from './fieldTypes';
import { fieldsOf } from './knownFields';
import { isObject } from '../../util/isObject';

/** The JSON type that a field requires, regardless of which values the server accepts. */
type JsonType = 'text' | 'number' | 'flag' | 'texts' | 'numbers' | 'object' | 'objects';

const jsonTypeNames: Readonly<Record<JsonType, string>> = {
  text: 'a string',
  number: 'an integer',
  flag: 'true or false',
  texts: 'an array of strings',
  numbers: 'an array of integers',
  object: 'an object',
  objects: 'an array of objects',
};

/**
 * Returns the required type as text that follows "must be", or undefined if `value` has that type. Invalid values of
 * the correct type are left for the server to reject.
 */
export function describeExpectedType(
  kind: ConfigurationKind,
  field: string,
  value: JsonValue | undefined,
): string | undefined {
  const fields = fieldsOf(kind);
  const knownField = Object.hasOwn(fields, field) ? fields[field] : undefined;
  // Go decodes null as the zero value of any type.
  if (knownField === undefined || value === undefined || value === null) return undefined;
  const type = toJsonType(knownField.type);
  return hasType(type, value) ? undefined : jsonTypeNames[type];
}

function toJsonType(type: FieldType): JsonType {
  if (typeof type === 'object') return 'text';
  switch (type) {
    case 'time':
      return 'text';
    case 'integer':
    case 'shortInteger':
    case 'count':
    case 'duration':
      return 'number';
    case 'durations':
      return 'numbers';
    case 'labels':
      return 'object';
    default:
      return type;
  }
}

function hasType(type: JsonType, value: JsonValue): boolean {
  switch (type) {
    case 'text':
      return typeof value === 'string';
    case 'number':
      return typeof value === 'bigint' || Number.isInteger(value);
    case 'flag':
      return typeof value === 'boolean';
    case 'object':
      return isObject(value);
    case 'texts':
      return Array.isArray(value) && value.every((each) => hasType('text', each));
    case 'numbers':
      return Array.isArray(value) && value.every((each) => hasType('number', each));
    case 'objects':
      return Array.isArray(value) && value.every((each) => hasType('object', each));
  }
}
