import type { JsonObject, JsonValue } from '../../model';
import type { ConfigurationKind } from '../../results/configurationResults';
import { checkFieldType, type Field } from './fieldTypes';
import { fieldsOf, findInMembers } from './knownFields';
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
  const found = locateUnreadableValue(kind, config, allowUnknownEnums);
  return found && formatFieldPath(found);
}

/** Returns the first value that no server can decode, like {@link findUnreadableValue}, with its field and position. */
export function locateUnreadableValue(
  kind: ConfigurationKind,
  config: JsonObject,
  allowUnknownEnums: boolean,
): UnreadableValue | undefined {
  return findUnreadableMember(config, fieldsOf(kind), allowUnknownEnums);
}

export function formatFieldPath({ path }: UnreadableValue): string {
  return path.filter((part) => typeof part === 'string').join('.');
}

/** Returns the enum value that differs from `value` only in letter case, separators or spaces. */
export function findIntendedChoice({ type }: Field, value: JsonValue): string | undefined {
  if (typeof type !== 'object' || typeof value !== 'string') return undefined;
  const fold = (word: string) => word.toLowerCase().replace(/[\s_-]/g, '');
  return Object.keys(type.choice).find((choice) => fold(choice) === fold(value));
}

function findUnreadableMember(
  object: JsonObject,
  fields: Readonly<Record<string, Field>>,
  allowUnknownEnums: boolean,
): UnreadableValue | undefined {
  for (const [name, value] of Object.entries(object)) {
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (field === undefined || value === undefined) continue;
    const isDecodable = checkFieldType(field.type, value, newestKnownVersion) === undefined;
    if (!isDecodable && !(allowUnknownEnums && mayBeNewEnumValue(field, value))) return { path: [name], field, value };
    const nested = findInMembers(name, value, (member, members) =>
      findUnreadableMember(member, members, allowUnknownEnums),
    );
    if (nested !== undefined) return nested;
  }
  return undefined;
}

function mayBeNewEnumValue(field: Field, value: JsonValue): boolean {
  const hasEnumSyntax = typeof field.type === 'object' && typeof value === 'string' && enumValuePattern.test(value);
  return hasEnumSyntax && findIntendedChoice(field, value) === undefined;
}
