import type { JsonObject, JsonValue } from '../../model';
import type { ConfigurationKind, FieldValue } from '../../results/configurationResults';
import { isObject } from '../../util/isObject';
import { stringifyJson } from '../../util/json/losslessJson';
import { isSameValue } from '../fields/differences';
import { withoutMark } from '../fields/marks';
import { sourceIdOf } from '../fields/sourceId';
import { toPlainValue } from '../fields/toPlainValue';
import { valueAt } from '../fields/valueAt';
import { toUserConfiguration } from '../text/canonicalJson';
import { toNormalForm } from './server/normalForm';
import { findUncoveredSubjects } from './server/subjectChecks';

/** Fields whose values restrict each other, so that one cannot be set back while another keeps a later value. */
const coupledFields = [
  ['filter_subject', 'filter_subjects'],
  ['max_age', 'duplicate_window'],
  ['backoff', 'ack_wait', 'max_deliver'],
];

/** An element of a list. Elements with the same effect have the same `key`. */
interface Element {
  key: string;
  value: JsonValue;
}

/** The outcome for one field: the value to write if any, and whether a later change prevents a part of the undo. */
interface Reversal {
  path: string[];
  value?: JsonValue;
  isKept?: boolean;
}

/**
 * Returns the live configuration without the changes of one apply, and without the temporary values of an unfinished one. `kept`
 * names the fields that keep their live value, because it has changed again since.
 *
 * @param applied The changed fields, with the values that the apply has set, in normal form.
 */
export function revertChanges<T extends JsonObject>(
  kind: ConfigurationKind,
  { previous, live }: { previous: T; live: T },
  applied: readonly FieldValue[],
): { config: T; kept: string[] } {
  const own = toUserConfiguration(withoutMark(live));
  const current = toNormalForm(kind, own);
  const before = toNormalForm(kind, previous);
  const reversals = applied.map(({ field, value }): Reversal => {
    // Only the keys of `metadata` can contain a dot.
    const path = field.startsWith('metadata.') ? ['metadata', field.slice('metadata.'.length)] : field.split('.');
    const isCurrent = (other: JsonValue | undefined) =>
      isSameValue(path.at(-1) ?? '', toPlainValue(valueAt(current, path)), toPlainValue(other));
    if (isCurrent(valueAt(before, path))) return { path };
    if (isCurrent(value)) return { path, value: valueAt(previous, path) ?? null };
    if (field !== 'subjects' && field !== 'sources') return { path, isKept: true };
    const elements = [
      listElements(before[field], previous[field]),
      listElements(value),
      listElements(current[field], own[field]),
    ] as const;
    return { path, ...(field === 'subjects' ? revertSubjects : revertSources)(compareElements(...elements)) };
  });
  const keptGroups = coupledFields.filter((group) =>
    reversals.some(({ path, isKept }) => isKept && group.includes(path.join())),
  );
  const final = reversals.map(({ path, ...reversal }): Reversal =>
    reversal.value !== undefined && keptGroups.flat().includes(path.join())
      ? { path, isKept: true }
      : { path, ...reversal },
  );
  const config = final.reduce<JsonObject>(
    (result, { path, value }) => (value === undefined ? result : withValueAt(result, path, value)),
    own,
  );
  return { config: config as T, kept: final.flatMap(({ path, isKept }) => (isKept ? path.join('.') : [])) };
}

function listElements(normal: JsonValue | undefined, written = normal): Element[] {
  if (!Array.isArray(normal) || !Array.isArray(written)) return [];
  return normal.map((each, index) => ({ key: stringifyJson(toPlainValue(each)), value: written[index] ?? each }));
}

/** The elements of a list that has changed again after an apply. */
interface ElementChanges {
  /** The live elements, except for those that the apply has added. */
  remaining: JsonValue[];
  /** The elements that the apply has removed. */
  removed: JsonValue[];
  /** The elements that the apply has added, and that were changed or removed since. */
  replaced: JsonValue[];
}

function compareElements(before: Element[], applied: Element[], current: Element[]): ElementChanges {
  const without = (elements: Element[], others: Element[]) => {
    const keys = new Set(others.map(({ key }) => key));
    return elements.filter(({ key }) => !keys.has(key));
  };
  const valuesOf = (elements: Element[]) => elements.map(({ value }) => value);
  const added = without(applied, before);
  return {
    remaining: valuesOf(without(current, added)),
    removed: valuesOf(without(without(before, applied), current)),
    replaced: valuesOf(without(added, current)),
  };
}

function revertSubjects({ remaining, removed }: ElementChanges): Omit<Reversal, 'path'> {
  const returning = findUncoveredSubjects(removed as string[], remaining as string[]);
  // A server rejects overlapping subjects, and gives a stream without any its name as a subject.
  const value = [...findUncoveredSubjects(remaining as string[], returning), ...returning];
  return value.length === 0 ? { isKept: true } : { value };
}

/** A source does not return next to a later form of itself, because the stream would copy its messages twice. */
function revertSources({ remaining, removed, replaced }: ElementChanges): Omit<Reversal, 'path'> {
  const isSucceeded = (source: JsonObject) =>
    remaining.filter(isObject).some((each) => sourceIdOf(each) === sourceIdOf(source)) ||
    replaced.some((each) => valueAt(each, 'name') === source['name']);
  const returning = removed.filter(isObject).filter((each) => !isSucceeded(each));
  const value = [...remaining, ...returning];
  const isEdited = replaced.some((each) => remaining.some((other) => valueAt(other, 'name') === valueAt(each, 'name')));
  return { value: value.length === 0 ? null : value, isKept: isEdited || returning.length < removed.length };
}

/** Returns a copy with a value at a path. Null removes the property. */
function withValueAt(object: JsonObject, [name = '', ...rest]: readonly string[], value: JsonValue): JsonObject {
  const { [name]: member, ...others } = object;
  if (rest.length > 0) return { ...others, [name]: withValueAt(isObject(member) ? member : {}, rest, value) };
  return value === null ? others : { ...others, [name]: value };
}
