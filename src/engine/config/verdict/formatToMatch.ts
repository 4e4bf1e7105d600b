import type { ConfigurationKind, FieldChange } from '../../results/configurationResults';
import type { ConsumerConfig, JsonObject, JsonValue, StreamConfig } from '../../model';
import { parseJson } from '../../util/json/losslessJson';
import { keepAnnotations, withoutAnnotations } from '../fields/annotations';
import { diffConfigurations } from '../fields/differences';
import { compareAllFields, compareWithServer } from './compareWithServer';
import { formatConfiguration, toUserConfiguration } from '../text/canonicalJson';
import { consumerConfigOrder, streamConfigOrder, withoutStreamFields } from '../fields/fieldOrder';
import { findMisspelling } from '../fields/fieldSpelling';
import { newestKnownVersion } from '../fields/serverFields';
import { valueAt } from '../fields/valueAt';
import type { RuleContext } from './evaluateConfiguration';
import { copyMemberIntoText } from '../text/jsonEdits';
import { isObject } from '../../util/isObject';

/** Maximum number of comparisons. An edit can reveal another difference, as removing `backoff` does for `ack_wait`. */
const maxPasses = 4;

/**
 * Formats a configuration to match an existing text, so that a diff of the two shows only real differences. If the two
 * are equivalent after defaults are applied, returns that text byte for byte. Otherwise replaces, adds or removes only
 * the differing values, and preserves field order, whitespace, line endings, single-line arrays, annotations and
 * omitted defaults.
 *
 * @param text Contents of a configuration file. If it is not a valid configuration, the canonical text is returned.
 * @param server The server whose defaults apply.
 * @param findChanges Returns the fields to edit. Default: those with drift.
 */
export function formatToMatch(
  kind: ConfigurationKind,
  config: StreamConfig | ConsumerConfig,
  text: string,
  server: ServerDefaults,
  findChanges: typeof findEffectiveChanges = (...sides) => compareWithServer(...sides).drift,
): string {
  const userConfig = toUserConfiguration(config);
  const order = kind === 'stream' ? streamConfigOrder : consumerConfigOrder;
  let formatted = text;
  for (let pass = 0; pass < maxPasses; pass += 1) {
    const file = withoutAnnotations(tryParseConfiguration(kind, formatted));
    if (file === undefined) break;
    const changes = findChanges(kind, config, file, server);
    if (changes.length === 0) return formatted;
    for (const path of changes.flatMap(({ field }) => findPathsToEdit(field, userConfig, file)))
      formatted = copyMemberIntoText(formatted, path, userConfig, order);
  }
  return formatConfiguration(kind, keepAnnotations(config, tryParseConfiguration(kind, text)));
}

/** The server properties that determine default values. */
export interface ServerDefaults extends Pick<RuleContext, 'version' | 'clustered' | 'account'> {
  /** The stream from which the configuration inherits some defaults: a consumer's stream or a mirror's origin. */
  related?: StreamConfig;
}

/** Server properties to assume if no server is connected: a standalone server of the newest known version. */
export const newestServerDefaults: ServerDefaults = { version: newestKnownVersion, clustered: false };

/** Returns the fields that differ between two stored configurations, including those that an update cannot change. */
export function findEffectiveChanges(
  kind: ConfigurationKind,
  current: JsonObject,
  other: JsonObject,
  server: ServerDefaults,
): FieldChange[] {
  const { drift, overridden } = compareAllFields(kind, current, other, server);
  return [...drift, ...overridden];
}

/**
 * Parses the text. Returns undefined if it is not a JSON object, or if the server would interpret its field names
 * differently.
 */
function tryParseConfiguration(kind: ConfigurationKind, text: string): JsonObject | undefined {
  try {
    const value = parseJson(text);
    if (!isObject(value) || findMisspelling(kind, value) !== undefined) return undefined;
    return kind === 'consumer' ? withoutStreamFields(value) : value;
  } catch {
    return undefined;
  }
}

type Path = (string | number)[];

/**
 * Returns the paths to edit for a changed field. This is the field itself or, for arrays whose elements match by name,
 * the differing properties of those elements. A name can contain dots, as in metadata.
 */
function findPathsToEdit(field: string, config: JsonObject, file: JsonObject): Path[] {
  const path = resolvePath(field, config, file);
  const a = valueAt(config, path);
  const b = valueAt(file, path);
  if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return [path];
  const elementPaths = a.map((element, index) => diffElementPaths(element, b[index] ?? null));
  if (elementPaths.some((each) => each === undefined)) return [path];
  return elementPaths.flatMap((paths, index) => (paths ?? []).map((each) => [...path, index, ...each]));
}

/** Returns the differing paths in two array elements, or undefined if they are not objects with the same name. */
function diffElementPaths(a: JsonValue, b: JsonValue): Path[] | undefined {
  if (!isObject(a) || !isObject(b) || typeof a['name'] !== 'string' || a['name'] !== b['name']) return undefined;
  return diffConfigurations(b, a).map(({ field }) => resolvePath(field, a, b));
}

function resolvePath(field: string, a: JsonValue | undefined, b: JsonValue | undefined): string[] {
  const names = [a, b].flatMap((each) => (isObject(each) ? Object.keys(each) : []));
  if (names.includes(field)) return [field];
  const name = names.find((each) => field.startsWith(`${each}.`));
  if (name === undefined) return [field];
  const [below, other] = [a, b].map((each) => (isObject(each) ? each[name] : undefined));
  return [name, ...resolvePath(field.slice(name.length + 1), below, other)];
}
