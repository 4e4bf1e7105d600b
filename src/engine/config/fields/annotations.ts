/** An annotation is a field that a file has for its readers or its editor. It is never compared or sent to a server. */
import type { JsonObject, JsonValue } from '../../model';
import { isObject } from '../../util/isObject';
import { memberFields } from './knownFields';

/** Matches the name of an annotation. A suffix lets an object have several comments. */
export const annotationPattern = /^(\$schema$|[$_]comment|\/\/)/;

/** Returns the annotations of an object, without those of nested objects. */
export function annotationsOf(value: JsonValue | undefined): JsonObject {
  return Object.fromEntries(
    Object.entries(isObject(value) ? value : {}).filter(([name]) => annotationPattern.test(name)),
  );
}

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
