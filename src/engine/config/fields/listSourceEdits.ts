import type { JsonObject, JsonValue } from '../../model';
import type { ComparedField, PlainValue } from '../../results/configurationResults';
import { isObject } from '../../util/isObject';
import { pairByKeys } from '../../util/pairByKeys';
import { diffConfigurations } from './differences';
import { sourceIdOf } from './sourceId';

/** A difference in one entry of a stream's `sources`. */
export interface SourceEdit {
  action: 'removed' | 'added' | 'changed';
  /** The origin's name with the entry's settings or their changes, such as `EU (filter_subject: "eu.>")`. */
  text: string;
}

/** Returns the entries that differ, removals first. Returns none for another field, or if only the order differs. */
export function listSourceEdits({ field, from, to }: ComparedField): SourceEdit[] {
  if (field !== 'sources') return [];
  const removed = readEntries(from);
  const added = readEntries(to);
  if (removed === undefined || added === undefined) return [];
  const changed: SourceEdit[] = [];
  // A stream can have several sources with one origin, so those with the same filters are paired first.
  for (const [before, after] of pairByKeys([...removed], [...added], [sourceIdOf, nameOf])) {
    removed.delete(before);
    added.delete(after);
    const changes = diffConfigurations(before, after).map(
      (each) => `${each.field}: ${formatValue(each.from)} → ${formatValue(each.to)}`,
    );
    if (changes.length > 0) changed.push(createEdit('changed', before, changes));
  }
  return [
    ...[...removed].map((source) => createEdit('removed', source, listSettings(source))),
    ...[...added].map((source) => createEdit('added', source, listSettings(source))),
    ...changed,
  ];
}

/** Returns undefined if the value is not a list of objects. */
function readEntries(value: PlainValue): Set<JsonObject> | undefined {
  const list: JsonValue = value ?? [];
  return Array.isArray(list) && list.every(isObject) ? new Set(list.map(withoutDefaults)) : undefined;
}

/** Removes the empty values, which are the defaults of all fields of a source. */
function withoutDefaults(object: JsonObject): JsonObject {
  return Object.fromEntries(
    Object.entries(object)
      .filter(([, value]) => (Array.isArray(value) ? value.length > 0 : Boolean(value)))
      .map(([name, value]) => [name, isObject(value) ? withoutDefaults(value) : value]),
  );
}

function listSettings(source: JsonObject): string[] {
  return Object.entries(source).flatMap(([field, value]) =>
    field === 'name' ? [] : `${field}: ${formatValue(value)}`,
  );
}

function createEdit(action: SourceEdit['action'], source: JsonObject, details: readonly string[]): SourceEdit {
  return { action, text: details.length === 0 ? nameOf(source) : `${nameOf(source)} (${details.join(', ')})` };
}

function nameOf({ name }: JsonObject): string {
  return typeof name === 'string' ? name : '""';
}

function formatValue(value: JsonValue | undefined): string {
  return value === undefined ? 'not set' : JSON.stringify(value);
}
