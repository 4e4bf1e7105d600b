import type { JsonObject, JsonValue } from '../../model';
import type { ConfigurationKind } from '../../results/configurationResults';
import { isObject } from '../../util/isObject';
import { declaredFields } from './declaredFields';
import { fieldMeanings } from './fieldMeanings';
import type { DeclaredField, Field, FieldMeaning, FieldType } from './fieldTypes';

export type FieldTable = Readonly<Record<string, Field>>;

/** All fields of all supported server versions, keyed by Go struct name. */
export const structFields: Readonly<Record<string, FieldTable>> = Object.fromEntries(
  Object.entries<Readonly<Record<string, DeclaredField>>>(declaredFields).map(([struct, members]) => {
    const meanings: Readonly<Record<string, FieldMeaning>> = fieldMeanings[struct as keyof typeof fieldMeanings] ?? {};
    return [
      struct,
      Object.fromEntries(Object.entries(members).map(([name, field]) => [name, buildField(field, meanings[name])])),
    ];
  }),
);

function buildField(declared: DeclaredField, meaning: FieldMeaning | undefined): Field {
  const { type } = declared;
  const isDuration = type === 'duration' || type === 'durations';
  return {
    since: 0,
    default: zeroValueOf(type),
    ...(isDuration ? { unit: 'nanoseconds' } : {}),
    ...declared,
    ...meaning,
  };
}

/** Returns the Go zero value of a type, which a missing field decodes to. */
function zeroValueOf(type: FieldType): JsonValue {
  if (typeof type === 'object') return Object.keys(type.choice)[0] ?? '';
  switch (type) {
    case 'text':
      return '';
    case 'flag':
      return false;
    case 'integer':
    case 'shortInteger':
    case 'count':
    case 'duration':
      return 0;
    case 'texts':
    case 'durations':
    case 'objects':
      return [];
    case 'labels':
      return {};
    case 'time':
    case 'object':
      return null;
  }
}

/** Returns the fields of a configuration in the order in which they are written to files. */
export function fieldsOf(kind: ConfigurationKind): FieldTable {
  return structFields[kind === 'stream' ? 'StreamConfig' : 'ConsumerConfig'] ?? {};
}

/** The fields of streams and consumers together, for a text whose kind is unknown. */
export const allFields: FieldTable = { ...fieldsOf('stream'), ...fieldsOf('consumer') };

/** Nested fields of each object or object array field, keyed by that field's name at any depth. */
export const memberFields: Readonly<Record<string, FieldTable>> = Object.fromEntries(
  Object.values(structFields)
    .flatMap((fields) => Object.entries(fields))
    .flatMap(([name, { members }]) => (members === undefined ? [] : [[name, structFields[members] ?? {}]])),
);

/**
 * Searches the object, or each object of the array, that a field with nested fields holds. Returns the findings, with
 * paths that start at the field's name.
 */
export function listInMembers<T extends { path: (string | number)[] }>(
  name: string,
  value: JsonValue | undefined,
  list: (object: JsonObject, fields: FieldTable) => T[],
): T[] {
  const members = Object.hasOwn(memberFields, name) ? memberFields[name] : undefined;
  if (members === undefined) return [];
  const isArray = Array.isArray(value);
  return (isArray ? value : [value]).flatMap((element, index) =>
    (isObject(element) ? list(element, members) : []).map((found) => ({
      ...found,
      path: [name, ...(isArray ? [index] : []), ...found.path],
    })),
  );
}

/** Returns the field at a dotted path such as `mirror.opt_start_seq`. The path can lead through arrays. */
export function fieldAt(kind: ConfigurationKind, path: string): Field | undefined {
  let fields: FieldTable = fieldsOf(kind);
  let field: Field | undefined;
  for (const name of path.split('.')) {
    field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    fields = structFields[field?.members ?? ''] ?? {};
  }
  return field;
}
