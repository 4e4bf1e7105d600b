import { isDeepStrictEqual } from 'node:util';

/**
 * Merges the fields of several server versions into one table of `DeclaredField` (see
 * src/engine/config/fields/fieldTypes.ts), keyed by struct and field name. The order follows the newest version, and a
 * removed field keeps its last position.
 * @param {Map<string, import('./reflect.mjs').ReflectedStruct[]>} versions oldest first
 */
export function mergeVersions(versions) {
  const structsByMinor = [...versions].map(([version, structs]) => ({ minor: Number(version.split('.')[1]), structs }));
  const structs = mergeNameOrder(structsByMinor.map((each) => each.structs));
  return Object.fromEntries(
    structs.map((struct) => {
      const declared = structsByMinor.map(({ minor, structs }) => ({
        minor,
        fields: structs.find(({ name }) => name === struct)?.fields ?? [],
      }));
      const names = mergeNameOrder(declared.map(({ fields }) => fields));
      return [struct, Object.fromEntries(names.map((name) => [name, mergeField(name, declared)]))];
    }),
  );
}

/**
 * Returns the union of the names in all lists.
 * @param {{ name: string }[][]} lists Oldest first. The order of the newest list takes precedence.
 */
function mergeNameOrder(lists) {
  /** @type {string[]} */
  const order = [];
  for (const list of lists.toReversed()) {
    for (const [index, { name }] of list.entries()) {
      if (!order.includes(name)) order.splice(order.indexOf(list[index - 1]?.name ?? '') + 1, 0, name);
    }
  }
  return order;
}

/**
 * @param {string} name
 * @param {{ minor: number, fields: import('./reflect.mjs').ReflectedField[] }[]} declared
 */
function mergeField(name, declared) {
  const occurrences = declared.flatMap(({ minor, fields }) => {
    const field = fields.find((each) => each.name === name);
    return field === undefined ? [] : [{ minor, field }];
  });
  const oldest = occurrences[0];
  const newest = occurrences.at(-1);
  if (oldest === undefined || newest === undefined) throw new Error(`no version has ${name}`);
  for (const { minor, field } of occurrences) {
    if (isDeepStrictEqual(withoutEnumValues(field), withoutEnumValues(newest.field))) continue;
    const [olderJson, newestJson] = [field, newest.field].map((each) => JSON.stringify(each));
    throw new Error(
      `a field must have the same type in all versions, but 2.${minor} has ${olderJson} and 2.${newest.minor} has ${newestJson}`,
    );
  }
  /** @param {string} word */
  const findFirstMinorWithValue = (word) => {
    const first = occurrences.find(({ field }) => typeof field.type === 'object' && field.type.words.includes(word));
    return first === oldest ? 0 : first?.minor;
  };
  const { type } = newest.field;
  return {
    ...newest.field,
    name: undefined,
    type:
      typeof type === 'string'
        ? type
        : {
            choice: Object.fromEntries(type.words.map((word) => [word, findFirstMinorWithValue(word)])),
            alias: type.alias,
          },
    since: oldest.minor === declared[0]?.minor ? undefined : oldest.minor,
    until: declared.find(({ minor }) => minor > newest.minor)?.minor,
  };
}

/**
 * Strips the enum values from a field's type, because they can differ between versions. Only the newest version's
 * values are used. For example, 2.9 accepts `any` as a storage type but does not implement it.
 * @param {import('./reflect.mjs').ReflectedField} field
 */
function withoutEnumValues(field) {
  return typeof field.type === 'string' ? field : { ...field, type: { alias: field.type.alias } };
}
