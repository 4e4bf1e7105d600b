import { isObject } from '../../util/isObject';
import type { ConsumerConfig, JsonObject, JsonValue, StreamConfig } from '../../model';
import { describeInvalidName } from '../../util/existingName';
import { parseJson } from '../../util/json/losslessJson';
import { isServerTime } from '../../util/serverTime';
import { archiveDamagedError } from './archiveErrors';
import { hash64 } from './highwayHash';

/**
 * A `meta.inf` file and its `meta.sum`. They can arrive in either order, and the checksum is verified as soon as both
 * are present.
 */
export class MetaFile {
  /** Parsed `meta.inf`. Unverified until {@link requireVerifiedJson} succeeds. */
  json: JsonObject | undefined;
  private computedChecksum: string | undefined;
  private storedChecksum: string | undefined;

  /**
   * @param path Folder path for error messages. Empty, or ends with a slash.
   * @param hashKeyOf Returns the hash key for the parsed `meta.inf`.
   * @param caseSensitiveKeys Names of properties that the file store adds next to a property that differs only in case.
   */
  constructor(
    private readonly path: string,
    private readonly hashKeyOf: (json: JsonObject) => Uint8Array,
    private readonly caseSensitiveKeys: readonly string[] = [],
  ) {}

  /**
   * Parses the contents of `meta.inf`, and verifies its checksum if `meta.sum` has already been read.
   *
   * @throws BackupError `archiveDamaged`
   */
  setMeta(bytes: Uint8Array): void {
    this.json = parseObject(bytes, 'the file', this.caseSensitiveKeys);
    this.computedChecksum = Buffer.from(hash64(this.hashKeyOf(this.json), bytes)).toString('hex');
    this.verifyChecksum();
  }

  /**
   * Stores the contents of `meta.sum`, and verifies the checksum if `meta.inf` has already been read.
   *
   * @throws BackupError `archiveDamaged`
   */
  setSum(bytes: Uint8Array): void {
    this.storedChecksum = Buffer.from(bytes).toString('latin1');
    this.verifyChecksum();
  }

  /**
   * Returns the verified contents of `meta.inf`.
   *
   * @throws BackupError `archiveDamaged` if either file is missing.
   */
  requireVerifiedJson(): JsonObject {
    if (this.json === undefined) throw archiveDamagedError(`${this.path}meta.inf is missing`);
    if (this.storedChecksum === undefined) throw archiveDamagedError(`${this.path}meta.sum is missing`);
    return this.json;
  }

  private verifyChecksum(): void {
    if (
      this.storedChecksum === undefined ||
      this.computedChecksum === undefined ||
      this.storedChecksum === this.computedChecksum
    )
      return;
    throw archiveDamagedError('meta.inf does not match the checksum in meta.sum');
  }
}

/** Decoder that preserves a byte order mark, because the server rejects JSON that starts with one. */
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * Parses UTF-8 bytes as a JSON object.
 *
 * @throws BackupError `archiveDamaged` if `bytes` is not a JSON object.
 */
export function parseObject(bytes: Uint8Array, description: string, caseSensitiveKeys?: readonly string[]): JsonObject {
  try {
    const value = parseJson(utf8.decode(bytes), caseSensitiveKeys);
    if (isObject(value)) return value;
  } catch (error) {
    throw archiveDamagedError(`${description} cannot be read as JSON: ${(error as Error).message}`, error);
  }
  throw archiveDamagedError(`${description} is not a JSON object`);
}

/**
 * Extracts a stream's configuration and creation time from its `meta.inf`.
 *
 * @throws BackupError `archiveDamaged`
 */
export function streamFromMeta(meta: JsonObject): { config: StreamConfig; created: string | undefined } {
  const { Created: created, ...config } = meta;
  checkTime(created, 'the creation time');
  if (typeof config.name !== 'string' || config.name === '') throw archiveDamagedError('meta.inf has no stream name');
  const nameProblem = describeInvalidName('stream', config.name);
  if (nameProblem !== undefined) throw archiveDamagedError(`meta.inf ${nameProblem}`);
  return { config: config as StreamConfig, created: typeof created === 'string' ? created : undefined };
}

/**
 * Checks that a consumer's name in the archive matches its configuration. The server restores a consumer under the name
 * in its configuration, regardless of the name in the archive.
 *
 * @throws BackupError `archiveDamaged` if the names differ.
 */
export function checkConsumerName(name: string, { name: configured, durable_name: durable }: ConsumerConfig): void {
  const mismatchedName = [durable, configured].find((each) => (each ?? '') !== '' && each !== name);
  if (mismatchedName === undefined) return;
  throw archiveDamagedError(
    `the configuration of consumer ${name} has a different name, ${JSON.stringify(mismatchedName)}`,
  );
}

/**
 * Checks that a JSON value is either absent or a timestamp that a server can parse.
 *
 * @throws BackupError `archiveDamaged` for any other value.
 */
export function checkTime(value: JsonValue | undefined, description: string): void {
  if (value === undefined || value === null || (typeof value === 'string' && isServerTime(value))) return;
  throw archiveDamagedError(`${description} is not a valid timestamp`);
}

/** Extracts a consumer's configuration from its `meta.inf`, without the properties that the file store adds. */
export function consumerFromMeta(meta: JsonObject): ConsumerConfig {
  const config = { ...meta };
  checkTime(config.Created, 'the creation time');
  delete config.Created;
  // `Name` is the file store's own copy of the consumer name. The configuration uses `name` and `durable_name` instead.
  delete config.Name;
  return config;
}
