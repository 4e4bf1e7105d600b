/** An annotation is a field that a file has for its readers or its editor. It is never compared or sent to a server. */
import type { JsonObject, JsonValue } from '../../model';
import { isObject } from '../../util/isObject';
import { pairByKeys } from '../../util/pairByKeys';
import { memberFields } from './knownFields';
import { sourceIdOf } from './sourceId';

/** Matches the name of an annotation. A suffix lets an object have several comments. */
export const annotationPattern = /^(\$schema$|[$_]comment|\/\/)/;

/** Removes the annotations of a configuration and its nested objects. The keys of `metadata` are data, and are kept. */
export function withoutAnnotations<T extends JsonValue | undefined>(value: T): T {
  if (Array.isArray(value)) return value.map(withoutAnnotations) as T;
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries<JsonValue | undefined>(value)
      .filter(([name]) => !annotationPattern.test(name))
      .map(([name, member]) => [name, Object.hasOwn(memberFields, name) ? withoutAnnotations(member) : member]),
  ) as T;
}

/** Gives a value and its nested objects the annotations of the value that it replaces. */
export function keepAnnotations<T extends JsonValue | undefined>(value: T, previous: JsonValue | undefined): T {
  if (Array.isArray(value) && Array.isArray(previous)) {
    const pairs = pairEntries(value.filter(isObject), previous.filter(isObject));
    return value.map((each) => keepAnnotations(each, pairs.get(each))) as T;
  }
  if (!isObject(value) || !isObject(previous)) return value;
  const kept: JsonObject = { ...value };
  for (const [name, member] of Object.entries(previous)) {
    if (annotationPattern.test(name)) kept[name] = member;
    else if (Object.hasOwn(memberFields, name) && name in kept) kept[name] = keepAnnotations(kept[name], member);
  }
  return kept as T;
}

/** Maps sources or subject transforms to their previous versions. Several sources can have the same name. */
function pairEntries(entries: JsonObject[], previous: JsonObject[]): Map<JsonValue, JsonObject> {
  const exactKeyOf = (entry: JsonObject) => JSON.stringify(entry['src'] ?? sourceIdOf(entry));
  const looseKeyOf = (entry: JsonObject) => JSON.stringify(entry['dest'] ?? entry['name']);
  return pairByKeys(entries, previous, [exactKeyOf, looseKeyOf]);
}
