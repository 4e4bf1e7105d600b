import type { JsonObject } from '../../model';
import type { ConfigurationKind } from '../../results/configurationResults';
import { findClosestNames } from '../../util/text/findClosestNames';
import { fieldAt, fieldsOf, listInMembers, memberFields, type FieldTable } from './knownFields';

/**
 * Returns the known field of which an unknown name is probably a misspelling: it is one edit away, apart from letter case and
 * separators. Returns undefined for a known name.
 */
export function findIntendedName(name: string, fields: FieldTable): string | undefined {
  // A prefix such as `_` marks a note.
  if (Object.hasOwn(fields, name) || /^\W|^_/.test(name)) return undefined;
  const fold = (word: string) => word.replace(/[\s_-]/g, '');
  const known = Object.keys(fields);
  const [closest] = findClosestNames(fold(name), known.map(fold), 1);
  return known.find((field) => fold(field) === closest);
}

/** Calls {@link findIntendedName} for the last name of a dotted path, such as `mirror.opt_start_sq`. */
export function findIntendedField(kind: ConfigurationKind, path: string): string | undefined {
  const [name = '', parent] = path.split('.').reverse();
  if (parent === undefined) return findIntendedName(name, fieldsOf(kind));
  return findIntendedName(name, Object.hasOwn(memberFields, parent) ? memberFields[parent]! : {});
}

/** The fields for the words of the NATS CLI's flags and of client libraries. */
const synonyms = new Map(
  Object.entries({
    replicas: 'num_replicas',
    durable: 'durable_name',
    filter: 'filter_subject',
    ttl: 'max_age',
    max_messages: 'max_msgs',
    source: 'src',
    destination: 'dest',
  }),
);

/** Returns a sentence about what an unknown field that is no misspelling may have meant. */
export function explainUnknownField(kind: ConfigurationKind, path: string): string | undefined {
  const names = path.split('.');
  const synonym = synonyms.get(names.pop() ?? '');
  if (synonym !== undefined && fieldAt(kind, [...names, synonym].join('.'))) return `Did you mean "${synonym}"?`;
  const other = kind === 'stream' ? 'consumer' : 'stream';
  return fieldAt(kind, path) === undefined && fieldAt(other, path)
    ? `It belongs in the file of a ${other}.`
    : undefined;
}

/** A property whose name is a misspelling of the field `intended`. */
interface MisspelledField {
  /** Property names and array indexes that lead to the property. */
  path: (string | number)[];
  intended: string;
}

/** Lists the misspelled fields at any depth. */
export function listMisspelledFields(object: JsonObject, fields: FieldTable): MisspelledField[] {
  return Object.entries(object).flatMap(([name, value]) => {
    const intended = findIntendedName(name, fields);
    return intended === undefined ? listInMembers(name, value, listMisspelledFields) : { path: [name], intended };
  });
}
