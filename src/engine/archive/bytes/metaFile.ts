import { isObject } from '../../util/isObject';
import type { ConsumerConfig, JsonObject, JsonValue, StreamConfig } from '../../model';
import { wrongName } from '../../util/heldName';
import { parseJson } from '../../util/json/losslessJson';
import { isServerTime } from '../../util/serverTime';
import { damaged } from './failure';
import { hash64 } from './highwayHash';

/** A `meta.inf` and the `meta.sum` beside it, in whichever order they come; checked as soon as both are there. */
export class MetaFile {
  /** The JSON of `meta.inf`, not to be believed before {@link check} has passed. */
  json: JsonObject | undefined;
  private expectedSum: string | undefined;
  private sum: string | undefined;

  /**
   * @param path of the folder, for messages: empty or ending with a slash
   * @param hashKeyOf gives the key of the hash for what `meta.inf` says
   * @param exact names of members that the store adds beside one that differs only in case
   */
  constructor(
    private readonly path: string,
    private readonly hashKeyOf: (json: JsonObject) => Uint8Array,
    private readonly exact: readonly string[] = [],
  ) {}

  /** @throws BackupError `archiveDamaged` */
  setMeta(bytes: Uint8Array): void {
    this.json = parseObject(bytes, 'it', this.exact);
    this.expectedSum = Buffer.from(hash64(this.hashKeyOf(this.json), bytes)).toString('hex');
    this.compare();
  }

  /** @throws BackupError `archiveDamaged` */
  setSum(bytes: Uint8Array): void {
    this.sum = Buffer.from(bytes).toString('latin1');
    this.compare();
  }

  /** The JSON of `meta.inf`, proved. @throws BackupError `archiveDamaged` where one of the two is missing */
  check(): JsonObject {
    if (this.json === undefined) throw damaged(`${this.path}meta.inf is missing`);
    if (this.sum === undefined) throw damaged(`${this.path}meta.sum is missing`);
    return this.json;
  }

  private compare(): void {
    if (this.sum === undefined || this.expectedSum === undefined || this.sum === this.expectedSum) return;
    throw damaged('meta.inf does not match the checksum in meta.sum');
  }
}

/** A server takes no byte order mark in front of JSON, so none is left out. */
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/** @throws BackupError `archiveDamaged` where `bytes` are not a JSON object */
export function parseObject(bytes: Uint8Array, what: string, exact?: readonly string[]): JsonObject {
  try {
    const value = parseJson(utf8.decode(bytes), exact);
    if (isObject(value)) return value;
  } catch (error) {
    throw damaged(`${what} cannot be read as JSON: ${(error as Error).message}`, error);
  }
  throw damaged(`${what} is not a JSON object`);
}

/** A stream's configuration and creation time from its `meta.inf`. @throws BackupError `archiveDamaged` */
export function streamFromMeta(meta: JsonObject): { config: StreamConfig; created: string | undefined } {
  const { Created: created, ...config } = meta;
  checkTime(created, 'the time of creation');
  if (typeof config.name !== 'string' || config.name === '') throw damaged('meta.inf does not name a stream');
  const wrong = wrongName('stream', config.name);
  if (wrong !== undefined) throw damaged(`meta.inf ${wrong}`);
  return { config: config as StreamConfig, created: typeof created === 'string' ? created : undefined };
}

/**
 * A server restores a consumer under the name that its configuration has, whatever the archive calls it.
 *
 * @throws BackupError `archiveDamaged` where these are two names
 */
export function checkConsumerName(name: string, { name: configured, durable_name: durable }: ConsumerConfig): void {
  const other = [durable, configured].find((each) => (each ?? '') !== '' && each !== name);
  if (other === undefined) return;
  throw damaged(`the configuration of consumer ${name} names it ${JSON.stringify(other)}`);
}

/** @throws BackupError `archiveDamaged` where a server could not read the time */
export function checkTime(value: JsonValue | undefined, what: string): void {
  if (value === undefined || value === null || (typeof value === 'string' && isServerTime(value))) return;
  throw damaged(`${what} is none`);
}

/** A consumer's configuration from its `meta.inf`, without what the store adds. */
export function consumerFromMeta(meta: JsonObject): ConsumerConfig {
  const config = { ...meta };
  checkTime(config.Created, 'the time of creation');
  delete config.Created;
  // The store's own name for the consumer; the configuration has `name` and `durable_name`.
  delete config.Name;
  return config;
}
