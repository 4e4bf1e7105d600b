import type { JSONPath } from 'jsonc-parser';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../model';
import { foldName } from '../../util/json/repeatedName';
import { ConfigurationError } from './configurationError';
import { entityNameProblem } from '../names/entityName';
import { isEnvelope, openEnvelope } from './envelope';
import { misspelling } from '../fields/fieldSpelling';
import { consumerConfigOrder, streamConfigOrder } from '../fields/fieldOrder';
import { parseJsonText, type JsonText } from './jsonText';
import { wantedType } from '../fields/wantedType';
import { withoutNull } from '../fields/withoutNull';
import { isObject } from '../../util/isObject';

/** What a configuration file holds, as its content says. */
export type ParsedConfiguration = {
  /**
   * `plain`: the file is the configuration itself. Else the configuration is inside an envelope of the old
   * `nats backup`, or in what a server says of a stream or consumer: `nats stream backup` writes it beside an archive,
   * `nats stream info -j` and `nats consumer info -j` print it.
   */
  form: 'plain' | 'envelope' | 'backupJson';
  /** Where the name is in the file, from 1. */
  line?: number;
} &
  /** `uncertain`: it has a name, and nothing that other JSON does not have as well. */
  (
    | { kind: 'stream'; name: string; config: StreamConfig; uncertain?: true }
    /** Only a file that is not `plain` says which stream a consumer is of. */
    | { kind: 'consumer'; name: string; stream?: string; config: ConsumerConfig }
  );

/**
 * Reads the text of a configuration file: a plain `StreamConfig` or `ConsumerConfig`, an old envelope, a `backup.json`.
 *
 * @param text without a byte order mark
 * @param file absolute path, for messages
 * @throws ConfigurationError with the line where it can be told: `notABackup`, `archiveDamaged`, `limitExceeded`,
 *   `notSupported`
 */
export function parseConfiguration(text: string, file: string): ParsedConfiguration {
  const json = parseJsonText(text, file);
  const { value, lineOf } = json;
  if (isEnvelope(value)) {
    const opened = openEnvelope(json, file);
    if (opened.kind === 'stream') return { ...checkedStream(opened.config, file), form: 'envelope' };
    assertName('stream', opened.stream, file);
    return { ...checkedConsumer(opened.config, file), stream: opened.stream, form: 'envelope' };
  }
  const { config, state, stream_name: stream } = value;
  if (isObject(config)) {
    const lineInside: LineOf = (path) => lineOf(['config', ...path]);
    if (isObject(state)) return { ...checkedStream(config, file, lineInside), form: 'backupJson' };
    if (typeof stream === 'string') {
      assertName('stream', stream, file, lineOf(['stream_name']));
      return { ...checkedConsumer(namedConsumer(config, value), file, lineInside), stream, form: 'backupJson' };
    }
    assertNoneBeside(json, file);
  }
  switch (kindOfConfig(value)) {
    case 'stream':
      return {
        ...checkedStream(value, file, lineOf),
        form: 'plain',
        ...(hasOnlyCommonFields(value) ? { uncertain: true } : {}),
      };
    case 'consumer':
      return { ...checkedConsumer(value, file, lineOf), form: 'plain' };
    case undefined: {
      const what = 'holds no field of a stream or consumer; another tool wrote it. Move it away, or rename it.';
      throw new ConfigurationError('notABackup', file, what, 1);
    }
  }
}

/**
 * A stream's configuration that is not in a file of its own, checked like one.
 *
 * @throws ConfigurationError `notABackup`
 */
export function checkConfiguration(config: JsonObject, file: string): { name: string } {
  return checkedStream(config, file);
}

type LineOf = (path: JSONPath) => number | undefined;

/** Also what other JSON is likely to have. */
const commonFields = new Set(['name', 'description', 'metadata']);

/**
 * By the fields that only one of them has. An object with a name and nothing that tells is a stream, since a server
 * takes it for one, unless it has what neither of them knows.
 */
function kindOfConfig(config: JsonObject): 'stream' | 'consumer' | undefined {
  // A name in another case is refused once it is known of what it is.
  const fields = Object.keys(config).map(foldName);
  const known = (order: object) => fields.filter((field) => Object.hasOwn(order, field) && !commonFields.has(field));
  const [ofStream, ofConsumer] = [known(streamConfigOrder), known(consumerConfigOrder)];
  const onlyStream = ofStream.some((field) => !Object.hasOwn(consumerConfigOrder, field));
  const onlyConsumer = ofConsumer.some((field) => !Object.hasOwn(streamConfigOrder, field));
  if (onlyConsumer && !onlyStream) return 'consumer';
  return ofStream.length > 0 || hasOnlyCommonFields(config) ? 'stream' : undefined;
}

function hasOnlyCommonFields(config: JsonObject): boolean {
  return Object.keys(config).every((field) => commonFields.has(foldName(field)));
}

/** Older servers name a consumer that is not durable only beside its configuration. */
function namedConsumer(config: JsonObject, { name }: JsonObject): JsonObject {
  const isNamed = [config['durable_name'], config['name']].some((own) => typeof own === 'string' && own !== '');
  return isNamed || name === undefined ? config : { ...config, name };
}

/** A field beside `config` would be lost, or what is in `config`. */
function assertNoneBeside({ value, lineOf }: JsonText, file: string): void {
  const known = { ...streamConfigOrder, ...consumerConfigOrder };
  const beside = Object.keys(value).find((field) => Object.hasOwn(known, field));
  if (beside === undefined || typeof value['name'] === 'string') return;
  const what = `has ${JSON.stringify(beside)} beside "config". Put all fields of the configuration into one object, without "config" around them.`;
  throw new ConfigurationError('notABackup', file, what, lineOf([beside]));
}

function checkedStream(config: JsonObject, file: string, lineOf: LineOf = noLine) {
  checkSpelling('stream', config, file, lineOf);
  const { name } = config;
  const line = lineOf(['name']);
  if (typeof name !== 'string') {
    throw new ConfigurationError('notABackup', file, 'does not name its stream: give it a "name".', line ?? lineOf([]));
  }
  assertName('stream', name, file, line);
  checkTypes('stream', config, file, lineOf);
  const given = { ...withoutNull(config), name };
  return { kind: 'stream' as const, name, config: given, ...(line === undefined ? {} : { line }) };
}

function checkedConsumer(config: JsonObject, file: string, lineOf: LineOf = noLine) {
  checkSpelling('consumer', config, file, lineOf);
  const { durable_name: durable, name: own } = config;
  const isDurable = durable !== undefined && durable !== null && durable !== '';
  const name = isDurable ? durable : own;
  const line = lineOf([isDurable ? 'durable_name' : 'name']);
  if (typeof name !== 'string') {
    const what = 'does not name its consumer: give it a "durable_name".';
    throw new ConfigurationError('notABackup', file, what, line ?? lineOf([]));
  }
  assertName('consumer', name, file, line);
  if (own !== undefined && own !== null && own !== '' && own !== name) {
    const what = `has "name" ${JSON.stringify(own)} and "durable_name" ${JSON.stringify(name)}, which must be the same.`;
    throw new ConfigurationError('notABackup', file, what, lineOf(['name']));
  }
  checkTypes('consumer', config, file, lineOf);
  return { kind: 'consumer' as const, name, config: withoutNull(config), ...(line === undefined ? {} : { line }) };
}

function assertName(kind: 'stream' | 'consumer', name: string, file: string, line?: number): void {
  const problem = entityNameProblem(name);
  if (problem === undefined) return;
  const shown = name.length > 300 ? `${name.slice(0, 300)}…` : name;
  const what = `names the ${kind} ${JSON.stringify(shown)}, but no ${kind} can be called so: the name ${problem}. Correct it.`;
  throw new ConfigurationError('notABackup', file, what, line);
}

function checkSpelling(kind: 'stream' | 'consumer', config: JsonObject, file: string, lineOf: LineOf): void {
  const found = misspelling(kind, config);
  if (found !== undefined) throw new ConfigurationError('notABackup', file, found.what, lineOf(found.path));
}

function checkTypes(kind: 'stream' | 'consumer', config: JsonObject, file: string, lineOf: LineOf): void {
  for (const [field, value] of Object.entries(config)) {
    const wanted = wantedType(kind, field, value);
    if (wanted === undefined) continue;
    const what = `has a ${JSON.stringify(field)} of the wrong type: it must be ${wanted}.`;
    throw new ConfigurationError('notABackup', file, what, lineOf([field]));
  }
}

function noLine(): undefined {
  return undefined;
}
