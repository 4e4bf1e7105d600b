import type { ConfigurationKind } from '../../configurationResults';
import type { JsonObject, JsonValue } from '../../model';
import { isObject } from '../../util/isObject';
import { wrongType, type Field } from './fieldTypes';
import { fieldsOf, memberFields } from './knownFields';
import { newestKnown } from './serverFields';

/** Syntax of the enum values that servers write. */
const aWord = /^[a-z][a-z0-9_]*$/;

/**
 * Returns the path of the first value that no server can decode, such as `mirror.opt_start_seq`, or undefined if there
 * is none.
 *
 * @param anyWord Whether to accept unknown enum values, which a newer server may have written.
 */
export function unreadableValue(kind: ConfigurationKind, config: JsonObject, anyWord: boolean): string | undefined {
  return unreadableMember(config, fieldsOf(kind), anyWord);
}

function unreadableMember(
  object: JsonObject,
  fields: Readonly<Record<string, Field>>,
  anyWord: boolean,
): string | undefined {
  for (const [name, value] of Object.entries(object)) {
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (field === undefined) continue;
    const mayBeNew = anyWord && typeof field.type === 'object' && typeof value === 'string' && aWord.test(value);
    if (!mayBeNew && wrongType(field.type, value, newestKnown) !== undefined) return name;
    const below = unreadableBelow(name, value, anyWord);
    if (below !== undefined) return `${name}.${below}`;
  }
  return undefined;
}

function unreadableBelow(name: string, value: JsonValue | undefined, anyWord: boolean): string | undefined {
  const members = Object.hasOwn(memberFields, name) ? memberFields[name] : undefined;
  if (members === undefined) return undefined;
  for (const each of Array.isArray(value) ? value : [value]) {
    const found = isObject(each) ? unreadableMember(each, members, anyWord) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}
