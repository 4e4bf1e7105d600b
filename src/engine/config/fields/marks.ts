/**
 * An apply that takes several steps, and the upload of a restore, give some fields a temporary value. A mark in the metadata keeps
 * the user's own values, so that any machine can finish the change. Exports and backups record the user's values, except for a safety
 * backup, and for any backup while the upload lacks a consumer.
 */
import type { JsonObject, JsonValue } from '../../model';
import type { ComparedField } from '../../results/configurationResults';
import { isObject } from '../../util/isObject';
import { parseJson, stringifyJson } from '../../util/json/losslessJson';
import { isSameValue } from './differences';
import { isTemporaryValue, uploadFields, type TemporaryValue } from './temporaryValue';
import { withoutNullFields } from './withoutNullFields';

/**
 * The metadata keys of the marks. They differ because an apply must not finish an upload, which may still lack its consumers.
 * A mark is a JSON object with the user's values, in which null means omitted, and with any unusual ones in `temporary`.
 */
const markKeys = { apply: 'jetstream-backup.unfinished-apply', restore: 'jetstream-backup.unfinished-restore' };

/** Maximum number of consumers that a mark names. A server limits the metadata to 128 KiB, and creates the last ones last. */
const maxMarkedConsumers = 200;

export type MarkKind = keyof typeof markKeys;

const temporaryFields = [...uploadFields, 'subjects', 'sources', 'num_replicas'] as const;

/** A field of a stream, or for `num_replicas` of a consumer, that can have a temporary value. */
export type TemporaryField = (typeof temporaryFields)[number];

/** Returns the subject that a stream has while it must not accept messages. Only the patterns `*` and `>` overlap it. */
export function closedSubjectOf(stream: string): string {
  return `_JETSTREAM_BACKUP_CLOSED_${stream}`;
}

function usualValuesOf({ name }: JsonObject): JsonObject {
  const subjects = [closedSubjectOf(typeof name === 'string' ? name : '')];
  return {
    retention: 'limits',
    subjects,
    sources: null,
    num_replicas: 0,
    max_msgs: -1,
    max_bytes: -1,
    max_consumers: -1,
  };
}

/**
 * Marks a configuration, and gives it temporary values. It keeps those that it already has.
 *
 * @param notes `previous` has values from before an apply, and `consumers` the names of those that an upload must get.
 */
export function withMark<T extends JsonObject>(
  kind: MarkKind,
  config: T,
  values: JsonObject,
  notes: { previous?: JsonObject | undefined; consumers?: string[] } = {},
): T {
  const own = withoutMark(config);
  const temporary = { ...pick(config, listTemporaryFields(config)), ...values };
  const usual = usualValuesOf(own);
  const unusual = Object.keys(temporary).filter((field) => !isSameValue(field, temporary[field], usual[field]));
  const mark = {
    ...pick(own, Object.keys(temporary)),
    ...(unusual.length > 0 && { temporary: pick(temporary, unusual) }),
    consumers: readMark(config)['consumers'],
    ...notes,
  };
  const metadata = { ...metadataOf(own), [markKeys[kind]]: stringifyJson(mark) };
  return withoutNullFields({ ...own, ...temporary, metadata });
}

/** Marks a configuration for an apply, and gives some of its fields their usual temporary value. */
export function withApplyMark<T extends JsonObject>(
  config: T,
  fields: readonly TemporaryField[],
  previous?: JsonObject,
): T {
  return withMark('apply', config, pick(usualValuesOf(config), fields), { previous });
}

/** Marks the configuration of an upload, and gives it temporary values. @param consumers Names of its durable consumers. */
export function withRestoreMark<T extends JsonObject>(
  config: T,
  values: readonly TemporaryValue[],
  consumers: readonly string[] = [],
): T {
  const temporary = Object.fromEntries(values.map(({ field, relaxed }) => [field, relaxed]));
  const isAwaited = 'retention' in temporary && consumers.length > 0;
  return withMark('restore', config, temporary, isAwaited ? { consumers: consumers.slice(-maxMarkedConsumers) } : {});
}

/** Returns the consumers for which an upload has limits retention, and that do not exist. */
export function listMissingConsumers(config: JsonObject, existing: readonly string[]): string[] {
  const { consumers } = readMark(config);
  if (!Array.isArray(consumers) || !listTemporaryFields(config).includes('retention')) return [];
  const names = new Set(existing);
  return consumers.filter((name): name is string => typeof name === 'string' && !names.has(name));
}

export function markKindOf(config: JsonObject): MarkKind | undefined {
  const metadata = metadataOf(config);
  return (['restore', 'apply'] as const).find((kind) => markKeys[kind] in metadata);
}

export function hasApplyMark(config: JsonObject): boolean {
  return markKindOf(config) === 'apply';
}

export function hasRestoreMark(config: JsonObject): boolean {
  return markKindOf(config) === 'restore';
}

/** Returns whether an apply has created a stream, and may not have created its consumers. */
export function isUnfinishedCreation(config: JsonObject): boolean {
  return hasApplyMark(config) && !isUndoable(config);
}

/** Returns whether an apply has begun to update a stream, and has recorded its previous values. */
export function isUndoable(config: JsonObject): boolean {
  return 'previous' in readMark(config);
}

/** Returns whether a field has had a temporary value since the configuration was marked. */
export function isMarkedField(config: JsonObject, field: TemporaryField): boolean {
  return field in readMark(config);
}

/** Returns the marked fields that still have their temporary value. Another client may have changed the others. */
export function listTemporaryFields(config: JsonObject): TemporaryField[] {
  if (markKindOf(config) === undefined) return [];
  const mark = readMark(config);
  const temporary = { ...usualValuesOf(config), ...(isObject(mark['temporary']) && mark['temporary']) };
  return temporaryFields.filter(
    (field) => field in mark && isSameValue(field, config[field] ?? null, temporary[field]),
  );
}

/** Returns the temporary values of an upload that a stream still has. */
export function listTemporaryValues(config: JsonObject): TemporaryValue[] {
  const own = withoutMark(config);
  return listTemporaryFields(config)
    .map((field): unknown => ({ field, relaxed: config[field], planned: own[field] ?? defaultOf(field) }))
    .filter(isTemporaryValue);
}

/** Returns the user's own configuration. Returns the same object if it has no mark. */
export function withoutMark<T extends JsonObject>(config: T): T {
  if (markKindOf(config) === undefined) return config;
  const keys = Object.values(markKeys);
  const others = Object.entries(metadataOf(config)).filter(([key]) => !keys.includes(key));
  return withoutNullFields({
    ...config,
    ...pick(readMark(config), listTemporaryFields(config)),
    metadata: others.length === 0 ? null : Object.fromEntries(others),
  });
}

/**
 * Works like {@link withoutMark}, but keeps the mark of a restore. Use it for a stream that is put back as it is: its own values
 * could remove its messages, and only `--resolve finish` counts those.
 */
export function withoutApplyMark<T extends JsonObject>(config: T): T {
  return hasApplyMark(config) ? withoutMark(config) : config;
}

/** Returns the configuration that a backup records. @param keepsRestoreMark See {@link withoutApplyMark}. */
export function toSavedConfig<T extends JsonObject>(config: T, keepsRestoreMark = false): T {
  return keepsRestoreMark ? withoutApplyMark(config) : withoutMark(config);
}

/** Returns the replicas and the placement that a stream had before its unfinished apply, or else those that it has. */
export function previousValuesOf(config: JsonObject): JsonObject {
  const { previous } = readMark(config);
  return pick(isObject(previous) ? previous : config, ['num_replicas', 'placement']);
}

/** Returns the configuration that undoes an apply, including the steps of an interrupted one that it finishes. */
export function toConfigurationBeforeApply<T extends JsonObject>(config: T): T {
  return isUndoable(config)
    ? withoutNullFields({ ...withoutMark(config), ...previousValuesOf(config) })
    : withoutMark(config);
}

/** Returns the text that replaces the values of a differing field if that is a mark, and otherwise undefined. */
export function describeMark({ field, from, to }: ComparedField): string | undefined {
  if (field === `metadata.${markKeys.restore}`) return 'The mark of an unfinished restore.';
  if (field !== `metadata.${markKeys.apply}`) return undefined;
  const pause = JSON.stringify([from, to]).includes('subjects') ? ' Publishers are rejected until then.' : '';
  return `The mark of an unfinished apply, which the next apply finishes.${pause}`;
}

function readMark(config: JsonObject): JsonObject {
  const kind = markKindOf(config);
  const text = kind && metadataOf(config)[markKeys[kind]];
  try {
    const values = typeof text === 'string' ? parseJson(text) : undefined;
    return isObject(values) ? values : {};
  } catch {
    return {};
  }
}

/** Returns the value that an uploaded configuration has if it omits a field with a temporary value. */
function defaultOf(field: TemporaryField): JsonValue {
  return field === 'discard' ? 'old' : -1;
}

function pick(config: JsonObject, fields: readonly string[]): JsonObject {
  return Object.fromEntries(fields.map((field) => [field, config[field] ?? null]));
}

function metadataOf({ metadata }: JsonObject): JsonObject {
  return isObject(metadata) ? metadata : {};
}
