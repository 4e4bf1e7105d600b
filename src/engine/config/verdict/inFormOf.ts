import type { ConfigurationKind, FieldChange } from '../../configurationResults';
import type { ConsumerConfig, JsonObject, JsonValue, StreamConfig } from '../../model';
import { parseJson } from '../../util/json/losslessJson';
import { AccountStreams } from './server/accountStreams';
import { canonicalConsumerConfig, canonicalStreamConfig, withoutServerMetadata } from '../text/canonicalJson';
import { differencesOf } from '../fields/differences';
import { consumerConfigOrder, streamConfigOrder } from '../fields/fieldOrder';
import { misspelling } from '../fields/fieldSpelling';
import { newestKnown } from '../fields/serverFields';
import { valueAt } from '../fields/valueAt';
import { judgeConsumerUpdate, judgeStreamUpdate, type JudgedServer } from './judge';
import { withMemberOf } from '../text/jsonEdits';
import { isObject } from '../../util/isObject';

/**
 * A configuration as text in the form of another text, so that a diff of the two shows real differences only. Where both
 * mean the same, defaults included, it is that text byte for byte; else that text with only the values that differ
 * replaced, added or removed: order, white space, line ends, lists on one line and fields left out at their default stay.
 *
 * @param text of a configuration file; where it is none, the canonical text is returned
 * @param server whose defaults count
 */
export function inFormOf(
  kind: ConfigurationKind,
  config: StreamConfig | ConsumerConfig,
  text: string,
  server: ServerOfDefaults,
): string {
  const canonical = () =>
    kind === 'stream' ? canonicalStreamConfig(config as StreamConfig) : canonicalConsumerConfig(config);
  const file = configurationIn(kind, text);
  if (file === undefined) return canonical();
  const own = withoutServerMetadata(config);
  const order = kind === 'stream' ? streamConfigOrder : consumerConfigOrder;
  let formed = text;
  for (const { field } of changesBetween(kind, config, file, server)) {
    for (const path of pathsOf(field, own, file)) formed = withMemberOf(formed, path, own, order);
  }
  const result = configurationIn(kind, formed);
  // Never a text that says something else than the server.
  return result !== undefined && changesBetween(kind, config, result, server).length === 0 ? formed : canonical();
}

/** Whose defaults count. */
export interface ServerOfDefaults extends Pick<JudgedServer, 'version' | 'clustered' | 'account'> {
  /** The stream that gives the configuration some of them, as `relatedStreamName` says. */
  related?: StreamConfig;
}

/** Whose defaults count where no server is asked. */
export const newestServer: ServerOfDefaults = { version: newestKnown, clustered: false };

/**
 * In which fields two configurations differ, with all that the server fills in: the one comparison for plans, marks of
 * files, diffs, and what a server answered. The first is the server's, and `from` is of it; the second is what it is, or
 * was, asked for.
 */
export function changesBetween(
  kind: ConfigurationKind,
  one: JsonObject,
  other: JsonObject,
  { version, clustered, account, related }: ServerOfDefaults,
): FieldChange[] {
  const server: JudgedServer = {
    version,
    clustered,
    streams: new AccountStreams(related === undefined ? [] : [related]),
    ...(account === undefined ? {} : { account }),
    ...(kind === 'stream' || related === undefined ? {} : { stream: related }),
  };
  const changes =
    kind === 'stream'
      ? judgeStreamUpdate(one as StreamConfig, other as StreamConfig, server)
      : judgeConsumerUpdate(one, other, server);
  // A rule may blame a field that is the same on both sides.
  return changes.filter(({ from, to }) => JSON.stringify(from) !== JSON.stringify(to));
}

/** Undefined also where a server would read it in another way than we do. */
function configurationIn(kind: ConfigurationKind, text: string): JsonObject | undefined {
  try {
    const value = parseJson(text);
    return isObject(value) && misspelling(kind, value) === undefined ? value : undefined;
  } catch {
    return undefined;
  }
}

type Path = (string | number)[];

/**
 * What has to be changed for one field: the field itself; of a list whose elements are the same ones by name, what
 * differs in them. A name may hold dots itself, as in metadata.
 */
function pathsOf(field: string, config: JsonObject, file: JsonObject): Path[] {
  const path = resolvePath(field, config, file);
  const [a, b] = [valueAt(config, path), valueAt(file, path)];
  if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return [path];
  const within = a.map((element, index) => pathsWithin(element, b[index] ?? null));
  if (within.some((each) => each === undefined)) return [path];
  return within.flatMap((paths, index) => (paths ?? []).map((each) => [...path, index, ...each]));
}

/** Undefined where the two are not the same thing. */
function pathsWithin(a: JsonValue, b: JsonValue): Path[] | undefined {
  if (!isObject(a) || !isObject(b) || typeof a['name'] !== 'string' || a['name'] !== b['name']) return undefined;
  return differencesOf(b, a).map(({ field }) => resolvePath(field, a, b));
}

function resolvePath(field: string, a: JsonValue | undefined, b: JsonValue | undefined): string[] {
  const names = [a, b].flatMap((each) => (isObject(each) ? Object.keys(each) : []));
  if (names.includes(field)) return [field];
  const name = names.find((each) => field.startsWith(`${each}.`));
  if (name === undefined) return [field];
  const [below, other] = [a, b].map((each) => (isObject(each) ? each[name] : undefined));
  return [name, ...resolvePath(field.slice(name.length + 1), below, other)];
}
