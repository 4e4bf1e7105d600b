/**
 * An apply that takes several steps gives some fields a temporary value. A mark in the metadata keeps the user's own
 * values, so that any later apply can finish the steps, and so that no backup or export records a temporary value.
 */
import type { JsonObject, JsonValue } from '../../model';
import type { ComparedField } from '../../results/configurationResults';
import { isObject } from '../../util/isObject';
import { parseJson, stringifyJson } from '../../util/json/losslessJson';
import { isSameValue } from './differences';
import { withoutNullFields } from './withoutNullFields';

/** The metadata key of the mark. Its value is a JSON object with the user's values, in which null means omitted. */
const applyMarkKey = 'jetstream-backup.unfinished-apply';

/** A field of a stream, or for `num_replicas` of a consumer, that can have a temporary value. */
export type TemporaryField = 'retention' | 'subjects' | 'sources' | 'num_replicas';

/** Returns the subject that a stream has while it must not accept messages. Only the patterns `*` and `>` overlap it. */
export function closedSubjectOf(stream: string): string {
  return `_JETSTREAM_BACKUP_CLOSED_${stream}`;
}

function temporaryValuesOf({ name }: JsonObject): Record<TemporaryField, JsonValue> {
  const subjects = [closedSubjectOf(typeof name === 'string' ? name : '')];
  return { retention: 'limits', subjects, sources: null, num_replicas: 0 };
}

/**
 * Marks a configuration, and gives some of its fields their temporary value.
 *
 * @param previous Values from before the apply, for {@link toConfigurationBeforeApply}.
 */
export function withApplyMark<T extends JsonObject>(
  config: T,
  fields: readonly TemporaryField[],
  previous?: JsonObject,
): T {
  const pick = (values: JsonObject) => Object.fromEntries(fields.map((field) => [field, values[field] ?? null]));
  const metadata = { ...metadataOf(config), [applyMarkKey]: stringifyJson({ ...pick(config), previous }) };
  return withoutNullFields({ ...config, ...pick(temporaryValuesOf(config)), metadata }) as T;
}

export function hasApplyMark(config: JsonObject): boolean {
  return applyMarkKey in metadataOf(config);
}

/** Returns the marked fields that still have their temporary value. Another client may have changed the others. */
export function listTemporaryFields(config: JsonObject): TemporaryField[] {
  const own = readMark(config);
  return Object.entries(temporaryValuesOf(config)).flatMap(([field, value]) =>
    field in own && isSameValue(field, config[field] ?? null, value) ? (field as TemporaryField) : [],
  );
}

/** Returns the user's own configuration. Returns the same object if it has no mark. */
export function withoutApplyMark<T extends JsonObject>(config: T): T {
  if (!hasApplyMark(config)) return config;
  const own = readMark(config);
  const others = Object.entries(metadataOf(config)).filter(([key]) => key !== applyMarkKey);
  return withoutNullFields({
    ...config,
    ...Object.fromEntries(listTemporaryFields(config).map((field) => [field, own[field]])),
    metadata: others.length === 0 ? null : Object.fromEntries(others),
  }) as T;
}

/** Returns the replicas and the placement that a stream had before its unfinished apply, or else those that it has. */
export function previousValuesOf(config: JsonObject): JsonObject {
  const { previous } = readMark(config);
  const values = isObject(previous) ? previous : config;
  return { num_replicas: values['num_replicas'] ?? null, placement: values['placement'] ?? null };
}

/** Returns the configuration that undoes an apply, including the steps of an interrupted one that it finishes. */
export function toConfigurationBeforeApply<T extends JsonObject>(config: T): T {
  return 'previous' in readMark(config)
    ? withoutNullFields({ ...withoutApplyMark(config), ...previousValuesOf(config) })
    : withoutApplyMark(config);
}

/** Returns the text that replaces the values of a differing field if that is the mark, and otherwise undefined. */
export function describeApplyMark({ field, from, to }: ComparedField): string | undefined {
  if (field !== `metadata.${applyMarkKey}`) return undefined;
  const pause = JSON.stringify([from, to]).includes('subjects') ? ' Publishers are rejected until then.' : '';
  return `The mark of an unfinished apply, which the next apply finishes.${pause}`;
}

function readMark(config: JsonObject): JsonObject {
  const text = metadataOf(config)[applyMarkKey];
  try {
    const values = typeof text === 'string' ? parseJson(text) : undefined;
    return isObject(values) ? values : {};
  } catch {
    return {};
  }
}

function metadataOf({ metadata }: JsonObject): JsonObject {
  return isObject(metadata) ? metadata : {};
}
