import type { ConfigurationKind } from '../../../results/configurationResults';
import type { JsonObject, JsonValue } from '../../../model';
import { withoutServerMetadata } from '../../text/canonicalJson';
import type { Field } from '../../fields/fieldTypes';
import { fieldsOf, memberFields } from '../../fields/knownFields';
import { isZeroTime } from '../../fields/serverFields';
import { isObject } from '../../../util/isObject';

/**
 * Returns a configuration's normal form: every known field is present, omitted fields have their server default, and
 * equivalent values are identical. Two configurations with the same effect have the same normal form, regardless of
 * which server versions wrote them. Defaults that depend on other fields are applied by {@link predictStoredStream}, not here.
 */
export function normalForm<T extends JsonObject>(kind: ConfigurationKind, config: T): T {
  const form = fillFields(withoutServerMetadata(config), fieldsOf(kind));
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

/** Fills in every known field and keeps unknown fields unchanged. */
function fillFields(config: JsonObject, fields: Readonly<Record<string, Field>>): JsonObject {
  const known = Object.entries(fields).map(([name, field]): [string, JsonValue] => [
    name,
    normalizeValue(name, config[name] ?? field.default, field),
  ]);
  const unknown = Object.entries(config).filter(([name, each]) => !Object.hasOwn(fields, name) && each !== undefined);
  return Object.fromEntries([...known, ...unknown]);
}

function normalizeValue(name: string, given: JsonValue, field: Field): JsonValue {
  if (field.type === 'time') return normalizeTime(given);
  if (typeof field.type === 'object' && given === field.type.alias) return field.default;
  if (field.type === 'labels' && isObject(given)) return withoutNull(given);
  const members = Object.hasOwn(memberFields, name) ? memberFields[name] : undefined;
  if (members === undefined) return given;
  if (isObject(given)) return fillFields(given, members);
  return Array.isArray(given) ? given.map((each) => (isObject(each) ? fillFields(each, members) : each)) : given;
}

/**
 * Converts a timestamp to UTC and trims trailing zeros from its fraction. The server keeps whichever time zone it was
 * sent.
 */
function normalizeTime(given: JsonValue): JsonValue {
  if (typeof given !== 'string') return given;
  const [, fraction = ''] = /\.(\d+)/.exec(given) ?? [];
  const milliseconds = Date.parse(given.replace(/\.\d+/, ''));
  if (Number.isNaN(milliseconds)) return given;
  const digits = fraction.replace(/0+$/, '');
  return new Date(milliseconds).toISOString().replace(/\.000Z$/, digits === '' ? 'Z' : `.${digits}Z`);
}

function withoutNull(labels: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(labels).map(([name, label]) => [name, label ?? '']));
}

function isNegative(given: JsonValue | undefined): boolean {
  return (typeof given === 'number' && given < 0) || (typeof given === 'bigint' && given < 0n);
}

function isZero(given: JsonValue | undefined): boolean {
  return given === 0 || given === 0n;
}

function isEmpty(object: JsonObject): boolean {
  return Object.values(object).every((each) => each === '' || (Array.isArray(each) && each.length === 0));
}

/** Returns an integer field, or 0 if the value is not an integer. */
export function integer(config: JsonObject, field: string): bigint {
  const given = config[field];
  return typeof given === 'bigint' || (typeof given === 'number' && Number.isInteger(given)) ? BigInt(given) : 0n;
}

export function text(config: JsonObject, field: string): string {
  const given = config[field];
  return typeof given === 'string' ? given : '';
}

/** Returns the strings in an array field. */
export function texts(config: JsonObject, field: string): string[] {
  const given = config[field];
  return Array.isArray(given) ? given.filter((each) => typeof each === 'string') : [];
}

export function objects(config: JsonObject, field: string): JsonObject[] {
  const given = config[field];
  return Array.isArray(given) ? given.filter(isObject) : [];
}

export function object(config: JsonObject, field: string): JsonObject | undefined {
  const given = config[field];
  return isObject(given) ? given : undefined;
}
