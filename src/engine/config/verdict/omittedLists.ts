import type { JsonObject, JsonValue } from '../../model';
import { isObject } from '../../util/isObject';
import { valueAt } from '../fields/valueAt';

/**
 * Returns a warning if the new configuration omits an array that the server has, including one inside a source. A tool
 * that does not support a field can drop it when it rewrites a file.
 */
export function describeOmittedLists(field: string, live: JsonValue | undefined, sent: JsonObject): string | undefined {
  const omittedFields = [...new Set(findOmittedLists(field, live, valueAt(sent, field)))];
  if (omittedFields.length === 0) return undefined;
  return (
    `This update removes ${omittedFields.join(', ')}, which the new configuration omits. ` +
    `A tool that does not support the field may have dropped it.`
  );
}

function findOmittedLists(field: string, live: JsonValue | undefined, sent: JsonValue | undefined): string[] {
  if (isObject(live) && isObject(sent)) {
    return Object.entries(live).flatMap(([name, member]) => findOmittedLists(`${field}.${name}`, member, sent[name]));
  }
  if (!Array.isArray(live) || live.length === 0) return [];
  if (sent === undefined || sent === null) return [field];
  const others = Array.isArray(sent) ? sent.filter(isObject) : [];
  return live.filter(isObject).flatMap((each) => {
    const matchingElement = others.find(({ name }) => name !== undefined && name === each['name']);
    return findOmittedLists(field, each, matchingElement);
  });
}
