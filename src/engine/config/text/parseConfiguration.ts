import type { JSONPath } from 'jsonc-parser';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../model';
import type { ConfigurationKind } from '../../results/configurationResults';
import { withoutAnnotations } from '../fields/annotations';
import { ConfigurationError, createListError, InvalidFieldsError, type FieldMistake } from './configurationError';
import { findEntityNameProblem } from '../names/entityName';
import { isEnvelope, openEnvelope } from './envelope';
import { findMisspelling } from '../fields/fieldSpelling';
import { consumerConfigOrder, streamConfigOrder, streamFields, withoutStreamFields } from '../fields/fieldOrder';
import { parseJsonText, type ParsedJsonText } from './jsonText';
import { findIntendedName, listMisspelledFields } from '../fields/findIntendedField';
import { allFields, fieldsOf } from '../fields/knownFields';
import { listInvalidValues } from '../fields/listInvalidValues';
import { commonFields, looksLikeConfiguration } from './looksLikeConfiguration';
import { toServerSpelling } from './toServerSpelling';
import { withoutNullFields } from '../fields/withoutNullFields';
import { isObject } from '../../util/isObject';

/** A parsed configuration file. The kind is determined from its contents. */
export type ParsedConfiguration = {
  /**
   * Format of the file. `plain` means that it contains only the configuration, and `wrapped` that it has it in `config`.
   * Otherwise the configuration is embedded in a legacy `nats backup` envelope or in stream or consumer info, which
   * `nats stream backup` writes next to an archive and which `nats stream info -j` and `nats consumer info -j` print.
   */
  form: 'plain' | 'wrapped' | 'envelope' | 'backupJson';
  /** 1-based line number of the stream or consumer name in the file. */
  line?: number;
} &
  /**
   * A stream configuration. `uncertain` is set if the object has only fields that are also common in unrelated JSON,
   * such as `name`.
   */
  (
    | { kind: 'stream'; name: string; config: StreamConfig; uncertain?: true }
    /** A consumer configuration. `stream` is set if the file names its stream. */
    | { kind: 'consumer'; name: string; stream?: string; config: ConsumerConfig }
  );

/**
 * Parses a configuration file: a plain or wrapped `StreamConfig` or `ConsumerConfig`, a legacy envelope, or a `backup.json`.
 *
 * @param text File contents without a byte order mark.
 * @param file Absolute path, used in error messages.
 * @throws ConfigurationError `notABackup`, `archiveDamaged`, `limitExceeded` or `notSupported`, with the line number if
 * known.
 */
export function parseConfiguration(text: string, file: string): ParsedConfiguration {
  const written = parseJsonText(text, file);
  const respelled = toServerSpelling(text);
  // Unrelated JSON can have a few of the fields too, in another letter case or in `config`.
  const json = respelled === text || !looksLikeConfiguration(text) ? written : parseJsonText(respelled, file);
  const { value, lineOf } = json;
  if (isEnvelope(value)) {
    const opened = openEnvelope(json, file);
    if (opened.kind === 'stream') return { ...validateStream(opened.config, file), form: 'envelope' };
    assertValidName('stream', opened.stream, file);
    return { ...validateConsumer(opened.config, file), stream: opened.stream, form: 'envelope' };
  }
  const { config, state, stream_name: stream } = value;
  const lineInConfig: LineLookup = (path) => lineOf(['config', ...path]);
  if (isObject(config)) {
    if (isObject(state)) return { ...validateStream(config, file, lineInConfig), form: 'backupJson' };
    if (typeof stream === 'string' && stream !== '') {
      assertValidName('stream', stream, file, lineOf(['stream_name']));
      return { ...validateConsumer(withConsumerName(config, value), file, lineInConfig), stream, form: 'backupJson' };
    }
    assertNoFieldsOutsideConfig(json, file);
  }
  if (Array.isArray(value['streams']) || Array.isArray(value['consumers']))
    throw createListError(
      file,
      'contains a list of streams or consumers',
      lineOf(['streams']) ?? lineOf(['consumers']),
    );
  const isWrapped = isObject(config) && inferConfigKind(value) === undefined && looksLikeConfiguration(text);
  const form = isWrapped ? 'wrapped' : 'plain';
  const fields = isWrapped ? config : value;
  const lineOfField = isWrapped ? lineInConfig : lineOf;
  switch (inferConfigKind(fields)) {
    case 'stream':
      return {
        ...validateStream(fields, file, lineOfField),
        form,
        ...(hasOnlyCommonFields(fields) ? { uncertain: true } : {}),
      };
    case 'consumer':
      return {
        ...validateConsumer(withoutStreamFields(withConsumerName(fields, value)), file, lineOfField),
        ...readStreamField({ value: fields, lineOf: lineOfField }, file),
        ...readStreamField(json, file),
        form,
      };
    case undefined: {
      const kind = looksLikeConfiguration(text) ? inferConfigKind(withIntendedNames(fields)) : undefined;
      const mistakes = kind === undefined ? [] : describeMisspelledFields(kind, fields);
      const last = mistakes.at(-1);
      if (kind !== undefined && last !== undefined) {
        last.message += ' If the file belongs to another tool, move it elsewhere.';
        throw new InvalidFieldsError(file, { kind, config: fields, lineOf: lineOfField }, mistakes);
      }
      const errorText =
        'has no stream or consumer fields at its top level and may belong to another tool. ' +
        'Use the field names of the JetStream API, such as "subjects" or "durable_name", or move the file elsewhere.';
      throw new ConfigurationError('notABackup', file, errorText, 1);
    }
  }
}

/**
 * Validates an embedded stream configuration with the same checks as a configuration file.
 *
 * @throws ConfigurationError `notABackup`
 */
export function checkConfiguration(config: JsonObject, file: string): { name: string } {
  return validateStream(config, file);
}

type LineLookup = (path: JSONPath) => number | undefined;

/**
 * Determines the kind from the fields that are unique to streams or consumers. An object with a name and no
 * distinguishing field is a stream, because the server accepts it as one, unless it has fields that belong to neither.
 */
function inferConfigKind(config: JsonObject): 'stream' | 'consumer' | undefined {
  const fields = Object.keys(config);
  const known = (order: object) => fields.filter((field) => Object.hasOwn(order, field) && !commonFields.has(field));
  const knownStreamFields = known(streamConfigOrder);
  const knownConsumerFields = known(consumerConfigOrder);
  const hasStreamOnlyField = knownStreamFields.some((field) => !Object.hasOwn(consumerConfigOrder, field));
  const hasConsumerOnlyField = knownConsumerFields.some((field) => !Object.hasOwn(streamConfigOrder, field));
  const isDurable = fields.includes('durable_name') && !fields.includes('subjects');
  if (isDurable || (hasConsumerOnlyField && !hasStreamOnlyField)) return 'consumer';
  return knownStreamFields.length > 0 || hasOnlyCommonFields(config) ? 'stream' : undefined;
}

function withIntendedNames(config: JsonObject): JsonObject {
  return Object.fromEntries(
    Object.entries(config).map(([name, value]) => [findIntendedName(name, allFields) ?? name, value]),
  );
}

/** Returns the stream that a plain consumer file names, if any. */
function readStreamField({ value, lineOf }: ParsedJsonText, file: string): { stream?: string } {
  let stream: string | undefined;
  for (const field of streamFields) {
    const name = value[field] ?? '';
    if (name === '') continue;
    const line = lineOf([field]);
    if (typeof name !== 'string')
      throw new ConfigurationError(
        'notABackup',
        file,
        `has a "${field}" that is not a string. Write the stream's name.`,
        line,
      );
    assertValidName('stream', name, file, line);
    if (stream !== undefined && stream !== name)
      throw new ConfigurationError('notABackup', file, `names two streams, ${stream} and ${name}. Remove one.`, line);
    stream = name;
  }
  return stream === undefined ? {} : { stream };
}

function hasOnlyCommonFields(config: JsonObject): boolean {
  return Object.keys(withoutAnnotations(config)).every((field) => commonFields.has(field));
}

/**
 * Adds the name from the consumer info to a configuration that has none. Older servers report an ephemeral consumer's
 * name only outside its configuration.
 */
function withConsumerName(config: JsonObject, { name }: JsonObject): JsonObject {
  const isNamed = [config['durable_name'], config['name']].some(
    (configuredName) => typeof configuredName === 'string' && configuredName !== '',
  );
  return isNamed || name === undefined ? config : { ...config, name };
}

/**
 * Rejects configuration fields at the same level as `config`, because either they or the contents of `config` would be
 * ignored.
 */
function assertNoFieldsOutsideConfig({ value, lineOf }: ParsedJsonText, file: string): void {
  const known = { ...streamConfigOrder, ...consumerConfigOrder };
  const strayField = Object.keys(value).find((field) => Object.hasOwn(known, field));
  if (strayField === undefined || typeof value['name'] === 'string') return;
  const errorText =
    `has ${JSON.stringify(strayField)} at the same level as "config". ` +
    `Put all configuration fields in one object, without the "config" wrapper.`;
  throw new ConfigurationError('notABackup', file, errorText, lineOf([strayField]));
}

function validateStream(config: JsonObject, file: string, lineOf: LineLookup = noLine) {
  const { name } = config;
  const missing = 'does not specify a stream name. Add a "name" field.';
  assertNoMistakes('stream', config, file, lineOf, listNameMistakes('stream', name, 'name', missing));
  const line = lineOf(['name']);
  const normalizedConfig = { ...withoutNullFields(withoutAnnotations(config)), name: name as string };
  return {
    kind: 'stream' as const,
    name: name as string,
    config: normalizedConfig,
    ...(line === undefined ? {} : { line }),
  };
}

function validateConsumer(config: JsonObject, file: string, lineOf: LineLookup = noLine) {
  const { durable_name: durable, name: configuredName } = config;
  const field = (durable ?? '') === '' ? 'name' : 'durable_name';
  const name = config[field];
  const missing = 'does not specify a consumer name. Add a "durable_name" field.';
  const mistakes = listNameMistakes('consumer', name, field, missing);
  if (mistakes.length === 0 && (configuredName ?? '') !== '' && configuredName !== name) {
    const message = `has "name" ${JSON.stringify(configuredName)} and "durable_name" ${JSON.stringify(name)}, which must be the same.`;
    mistakes.push({ path: ['name'], message });
  }
  assertNoMistakes('consumer', config, file, lineOf, mistakes);
  const line = lineOf([field]);
  return {
    kind: 'consumer' as const,
    name: name as string,
    config: withoutNullFields(withoutAnnotations(config)),
    ...(line === undefined ? {} : { line }),
  };
}

function listNameMistakes(kind: ConfigurationKind, name: unknown, field: string, missing: string): FieldMistake[] {
  // A name of another type is an invalid value.
  if (typeof (name ?? '') !== 'string') return [];
  const message = typeof name === 'string' ? describeInvalidName(kind, name) : missing;
  return message === undefined ? [] : [{ path: [field], message }];
}

function assertValidName(kind: ConfigurationKind, name: string, file: string, line?: number): void {
  const message = describeInvalidName(kind, name);
  if (message !== undefined) throw new ConfigurationError('notABackup', file, message, line);
}

function describeInvalidName(kind: ConfigurationKind, name: string): string | undefined {
  const problem = findEntityNameProblem(name);
  const truncatedName = name.length > 300 ? `${name.slice(0, 300)}…` : name;
  return problem && `has the invalid ${kind} name ${JSON.stringify(truncatedName)}: the name ${problem}. Correct it.`;
}

function assertNoMistakes(
  kind: ConfigurationKind,
  config: JsonObject,
  file: string,
  lineOf: LineLookup,
  nameMistakes: readonly FieldMistake[],
): void {
  const misspelling = findMisspelling(kind, config);
  if (misspelling !== undefined)
    throw new ConfigurationError('notABackup', file, misspelling.message, lineOf(misspelling.path));
  const mistakes = [...nameMistakes, ...listInvalidValues(kind, config)];
  // An unknown field alone is left to the plan, because a newer server may have written it.
  if (mistakes.length > 0)
    throw new InvalidFieldsError(file, { kind, config, lineOf }, [
      ...describeMisspelledFields(kind, config),
      ...mistakes,
    ]);
}

function describeMisspelledFields(kind: ConfigurationKind, config: JsonObject): FieldMistake[] {
  return listMisspelledFields(config, fieldsOf(kind)).map(({ path, intended }) => ({
    path,
    message: `has the unknown field ${JSON.stringify(path.at(-1))}. Did you mean "${intended}"?`,
  }));
}

function noLine(): undefined {
  return undefined;
}
