import type { ConfigurationKind } from '../../configurationResults';
import type { JsonObject, JsonValue } from '../../model';
import { foldName } from '../../util/json/repeatedName';
import { fieldsOf, memberFields } from './knownFields';
import { isObject } from '../../util/isObject';

/** A member that a server takes for another one, since it does not mind the case of a name. */
export interface Misspelling {
  path: (string | number)[];
  /** Completes the name of its place: `has "MAX_MSGS", which a server takes for "max_msgs". Write it so, and only once.` */
  what: string;
}

/**
 * The first member of a configuration, at any depth, that is no field by its spelling and one to a server; undefined if
 * there is none. Every reader of a configuration asks, or we would call unknown what the server obeys.
 */
export function misspelling(kind: ConfigurationKind, config: JsonObject): Misspelling | undefined {
  return misspeltMember(config, fieldsOf(kind));
}

function misspeltMember(object: JsonObject, fields: Readonly<Record<string, unknown>>): Misspelling | undefined {
  const seen = new Map<string, string>();
  for (const [name, value] of Object.entries(object)) {
    const folded = foldName(name);
    const meant = Object.hasOwn(fields, folded) ? folded : (seen.get(folded) ?? name);
    if (meant !== name) {
      const [written, right] = [JSON.stringify(name), JSON.stringify(meant)];
      return { path: [name], what: `has ${written}, which a server takes for ${right}. Write it so, and only once.` };
    }
    seen.set(folded, name);
    const below = misspeltBelow(name, value);
    if (below !== undefined) return { ...below, path: [name, ...below.path] };
  }
  return undefined;
}

function misspeltBelow(name: string, value: JsonValue | undefined): Misspelling | undefined {
  const members = Object.hasOwn(memberFields, name) ? memberFields[name] : undefined;
  if (members === undefined) return undefined;
  if (isObject(value)) return misspeltMember(value, members);
  for (const [index, element] of (Array.isArray(value) ? value : []).entries()) {
    const found = isObject(element) ? misspeltMember(element, members) : undefined;
    if (found !== undefined) return { ...found, path: [index, ...found.path] };
  }
  return undefined;
}
