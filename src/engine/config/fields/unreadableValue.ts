import type { ConfigurationKind } from '../../results/configurationResults';
import type { JsonObject, JsonValue } from '../../model';
import { isObject } from '../../util/isObject';
import { checkFieldType, type Field } from './fieldTypes';
import { fieldsOf, memberFields } from './knownFields';
import { newestKnownVersion } from './serverFields';

/** Syntax of the enum values that servers write. */
const enumValuePattern = /^[a-z][a-z0-9_]*$/;

/**
 * Returns the path of the first value that no server can decode, such as `mirror.opt_start_seq`, or undefined if there
 * is none.
 *
 * @param allowUnknownEnums Whether to accept unknown enum values, which a newer server may have written.
 */
export function findUnreadableValue(
  kind: ConfigurationKind,
  config: JsonObject,
  allowUnknownEnums: boolean,
): string | undefined {
  return findUnreadableMember(config, fieldsOf(kind), allowUnknownEnums);
}

function findUnreadableMember(
  object: JsonObject,
  fields: Readonly<Record<string, Field>>,
  allowUnknownEnums: boolean,
): string | undefined {
  for (const [name, value] of Object.entries(object)) {
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (field === undefined) continue;
    const mayBeNewEnumValue =
      allowUnknownEnums && typeof field.type === 'object' && typeof value === 'string' && enumValuePattern.test(value);
    if (!mayBeNewEnumValue && checkFieldType(field.type, value, newestKnownVersion) !== undefined) return name;
    const nestedPath = findUnreadableNested(name, value, allowUnknownEnums);
    if (nestedPath !== undefined) return `${name}.${nestedPath}`;
  }
  return undefined;
}

function findUnreadableNested(
  name: string,
  value: JsonValue | undefined,
  allowUnknownEnums: boolean,
): string | undefined {
  const members = Object.hasOwn(memberFields, name) ? memberFields[name] : undefined;
  if (members === undefined) return undefined;
  for (const each of Array.isArray(value) ? value : [value]) {
    const found = isObject(each) ? findUnreadableMember(each, members, allowUnknownEnums) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}
