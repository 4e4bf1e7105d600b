import type { JsonObject, JsonValue } from '../../../model';
import type { ConfigurationKind } from '../../../results/configurationResults';
import { isObject } from '../../../util/isObject';
import { integerOrZero } from '../../../util/json/isInteger';
import type { Field } from '../../fields/fieldTypes';
import { fieldsOf, memberFields, type FieldTable } from '../../fields/knownFields';
import { isZeroTime } from '../../fields/serverFields';
import { toUserConfiguration } from '../../text/canonicalJson';

/**
 * Returns a configuration's normal form: every known field is present, omitted fields have their server default, and
 * equivalent values are identical. Two configurations with the same effect have the same normal form, regardless of
 * which server versions wrote them. Defaults that depend on other fields are applied by {@link predictStoredStream}, not here.
 */
export function toNormalForm<T extends JsonObject>(kind: ConfigurationKind, config: T): T {
  const form = fillFields(toUserConfiguration(config), fieldsOf(kind));
  if (kind === 'stream') normalizeStream(form);
  else normalizeConsumer(form);
  return form as T;
}

function normalizeStream(form: JsonObject): void {
  for (const limit of ['max_consumers', 'max_msgs', 'max_bytes', 'max_msgs_per_subject', 'max_msg_size']) {
    // Servers 2.9 to 2.11 store other negative limits unchanged, but every version treats them as unlimited.
    if (isZero(form[limit]) || isNegative(form[limit])) form[limit] = -1;
  }
  if (isZero(form['num_replicas'])) form['num_replicas'] = 1;
  const { placement, republish } = form;
  if (isObject(placement) && isEmpty(placement)) form['placement'] = null;
  if (isObject(republish) && republish['src'] === '') form['republish'] = { ...republish, src: '>' };
}

function normalizeConsumer(form: JsonObject): void {
  if (isZero(form['max_deliver']) || isNegative(form['max_deliver'])) form['max_deliver'] = -1;
  if (isNegative(form['max_ack_pending'])) form['max_ack_pending'] = -1;
  if (isZeroTime(form['pause_until'])) form['pause_until'] = null;
  // Server 2.9 omits the `name` of a durable consumer. Later versions include it.
  if (form['name'] === '') form['name'] = form['durable_name'] ?? '';
}

/** Most fields are omitted, and a restore normalizes thousands of consumers. */
const defaultsByFields = new Map<FieldTable, JsonObject>();

/** Fills in every known field and keeps unknown fields unchanged. */
function fillFields(config: JsonObject, fields: FieldTable): JsonObject {
  const form = { ...defaultsOf(fields), ...config };
  for (const [name, value] of Object.entries(config)) {
    const field = Object.hasOwn(fields, name) ? fields[name] : undefined;
    if (field !== undefined) form[name] = normalizeValue(name, value ?? field.default, field);
    else if (value === undefined) delete form[name];
  }
  return form;
}

function defaultsOf(fields: FieldTable): JsonObject {
  const defaults =
    defaultsByFields.get(fields) ??
    Object.fromEntries(
      Object.entries(fields).map(([name, field]) => [name, normalizeValue(name, field.default, field)]),
    );
  defaultsByFields.set(fields, defaults);
  return defaults;
}

function normalizeValue(name: string, rawValue: JsonValue, field: Field): JsonValue {
  if (field.type === 'time') return normalizeTime(rawValue);
  if (typeof field.type === 'object' && rawValue === field.type.alias) return field.default;
  if (field.type === 'labels' && isObject(rawValue)) return replaceNullLabels(rawValue);
  const members = Object.hasOwn(memberFields, name) ? memberFields[name] : undefined;
  if (members === undefined) return rawValue;
  if (isObject(rawValue)) return fillFields(rawValue, members);
  return Array.isArray(rawValue)
    ? rawValue.map((each) => (isObject(each) ? fillFields(each, members) : each))
    : rawValue;
}

/**
 * Converts a timestamp to UTC and trims trailing zeros from its fraction. The server keeps whichever time zone it was
 * sent.
 */
function normalizeTime(rawValue: JsonValue): JsonValue {
  if (typeof rawValue !== 'string') return rawValue;
  const [, fraction = ''] = /\.(\d+)/.exec(rawValue) ?? [];
  const milliseconds = Date.parse(rawValue.replace(/\.\d+/, ''));
  if (Number.isNaN(milliseconds)) return rawValue;
  const digits = fraction.replace(/0+$/, '');
  return new Date(milliseconds).toISOString().replace(/\.000Z$/, digits === '' ? 'Z' : `.${digits}Z`);
}

function replaceNullLabels(labels: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(labels).map(([name, label]) => [name, label ?? '']));
}

function isNegative(rawValue: JsonValue | undefined): boolean {
  return (typeof rawValue === 'number' && rawValue < 0) || (typeof rawValue === 'bigint' && rawValue < 0n);
}

function isZero(rawValue: JsonValue | undefined): boolean {
  return rawValue === 0 || rawValue === 0n;
}

function isEmpty(object: JsonObject): boolean {
  return Object.values(object).every((each) => each === '' || (Array.isArray(each) && each.length === 0));
}

/** Returns an integer field, or 0 if the value is not an integer. */
export function integerField(config: JsonObject, field: string): bigint {
  return integerOrZero(config[field]);
}

export function stringField(config: JsonObject, field: string): string {
  const rawValue = config[field];
  return typeof rawValue === 'string' ? rawValue : '';
}

/** Returns the strings in an array field. */
export function stringArrayField(config: JsonObject, field: string): string[] {
  const rawValue = config[field];
  return Array.isArray(rawValue) ? rawValue.filter((each) => typeof each === 'string') : [];
}

export function objectArrayField(config: JsonObject, field: string): JsonObject[] {
  const rawValue = config[field];
  return Array.isArray(rawValue) ? rawValue.filter(isObject) : [];
}

export function objectField(config: JsonObject, field: string): JsonObject | undefined {
  const rawValue = config[field];
  return isObject(rawValue) ? rawValue : undefined;
}
