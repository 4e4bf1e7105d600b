import type { JsonObject } from '../../model';
import type { ConfigurationKind } from '../../results/configurationResults';
import { foldName } from '../../util/json/repeatedName';
import { fieldsOf, listInMembers } from './knownFields';

/**
 * A property whose name differs only in case from a known field or an earlier property. The server treats the two as
 * the same field.
 */
interface Misspelling {
  path: (string | number)[];
  /**
   * Message text that follows the location: `has "MAX_MSGS", which the server reads as "max_msgs". Use that
   * spelling, and specify the field only once.`
   */
  message: string;
}

/**
 * Finds the first property, at any depth, that matches a known field or an earlier property only if case is ignored.
 * Returns undefined if there is none. Every configuration reader must call this, or a field that the server applies
 * would be reported as unknown.
 */
export function findMisspelling(kind: ConfigurationKind, config: JsonObject): Misspelling | undefined {
  return listMisspelledMembers(config, fieldsOf(kind))[0];
}

function listMisspelledMembers(object: JsonObject, fields: Readonly<Record<string, unknown>>): Misspelling[] {
  const seen = new Map<string, string>();
  return Object.entries(object).flatMap(([name, value]) => {
    const folded = foldName(name);
    const intended = Object.hasOwn(fields, folded) ? folded : (seen.get(folded) ?? name);
    if (intended !== name) {
      const written = JSON.stringify(name);
      const correct = JSON.stringify(intended);
      return {
        path: [name],
        message: `has ${written}, which the server reads as ${correct}. Use that spelling, and specify the field only once.`,
      };
    }
    seen.set(folded, name);
    return listInMembers(name, value, listMisspelledMembers);
  });
}
