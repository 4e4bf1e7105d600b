import type { JsonObject, JsonValue } from '../../model';
import type { ConfigurationKind } from '../../results/configurationResults';
import { checkFieldType, type Field } from './fieldTypes';
import { fieldsOf, listInMembers, type FieldTable } from './knownFields';
import { newestKnownVersion } from './serverFields';

/** Syntax of the enum values that servers write. */
const enumValuePattern = /^[a-z][a-z0-9_]*$/;

/** A value that no server can decode. */
export interface UnreadableValue {
  /** Property names and array indexes that lead to the value. */
  path: (string | number)[];
  field: Field;
  value: JsonValue;
}

/**
 * Returns the dotted path of the first value that no server can decode, such as `mirror.opt_start_seq`, or undefined if
 * there is none.
 *
 * @param allowUnknownEnums Whether to accept unknown enum values, which a newer server may have written.
 */
export function findUnreadableValue(
  kind: ConfigurationKind,
  config: JsonObject,
  allowUnknownEnums: boolean,
): string | undefined {
  const [found] = listUnreadableValues(kind, config, allowUnknownEnums);
  return found && formatFieldPath(found);
}

/** Returns the values that no server can decode, like {@link findUnreadableValue}, with their fields and positions. */
export function listUnreadableValues(
  kind: ConfigurationKind,
  config: JsonObject,
  allowUnknownEnums: boolean,
): UnreadableValue[] {
  const listIn = (object: JsonObject, fields: FieldTable): UnreadableValue[] =>
    Object.entries(object).flatMap(([name, value]) => {
      const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
      if (field === undefined || value === undefined) return [];
      const isDecodable = checkFieldType(field.type, value, newestKnownVersion) === undefined;
      return isDecodable || (allowUnknownEnums && mayBeNewEnumValue(field, value))
        ? listInMembers(name, value, listIn)
        : { path: [name], field, value };
    });
  return listIn(config, fieldsOf(kind));
}

export function formatFieldPath({ path }: Pick<UnreadableValue, 'path'>): string {
  return path.filter((part) => typeof part === 'string').join('.');
}

/** Returns the enum value that differs from `value` only in letter case, separators or spaces. */
export function findIntendedChoice({ type }: Field, value: JsonValue): string | undefined {
  if (typeof type !== 'object' || typeof value !== 'string') return undefined;
  const fold = (word: string) => word.toLowerCase().replace(/[\s_-]/g, '');
  return Object.keys(type.choice).find((choice) => fold(choice) === fold(value));
}

function mayBeNewEnumValue(field: Field, value: JsonValue): boolean {
  const hasEnumSyntax = typeof field.type === 'object' && typeof value === 'string' && enumValuePattern.test(value);
  return hasEnumSyntax && findIntendedChoice(field, value) === undefined;
}
