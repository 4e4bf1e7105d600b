import type { JsonObject, JsonValue } from '../../model';
import type { ObjectLink } from '../../results/bucketResults';
import { isObject } from '../../util/isObject';
import { isCount } from '../../util/json/isInteger';
// eslint-disable-next-line no-restricted-syntax -- clients accept repeated properties, so they are not damage
import { parseReplyJson } from '../../util/json/losslessJson';
import { findTokenProblem } from '../../util/token';

/** The content of an object's metadata message, which nats.go calls `ObjectInfo`. */
export interface ObjectMetadata {
  name: string;
  /** Last token of the subject of the object's chunks. It is a valid token without wildcards unless `size` is 0. */
  nuid: string;
  size: number;
  chunks: number;
  digest: string | undefined;
  /** The hash in `digest`, in hex. */
  sha256: string | undefined;
  isDeleted: boolean;
  link: ObjectLink | undefined;
  /** All fields, including unknown ones. */
  json: JsonObject;
}

/** Parses the metadata of an object. Returns the reason as text if the metadata is invalid. */
export function parseObjectMetadata(body: Uint8Array): ObjectMetadata | string {
  const json = parseMetadataJson(body);
  if (json === undefined) return 'its metadata is not a JSON object';
  const name = textOf(json['name']);
  const nuid = textOf(json['nuid']);
  const digest = textOf(json['digest']);
  const size = json['size'] ?? 0;
  const chunks = json['chunks'] ?? 0;
  const [, hash] = /^SHA-256=([\w+/-]{43})=?$/i.exec(digest) ?? [];
  if (!isCount(size) || !isCount(chunks)) return 'its metadata has no valid size or chunk count';
  // nats.js writes links without a nuid.
  if (size > 0 && findTokenProblem(nuid) !== undefined) return 'its metadata has no valid nuid';
  if (digest !== '' && hash === undefined) return 'its metadata has no valid SHA-256 digest';
  return {
    name,
    nuid,
    size,
    chunks,
    json,
    digest: digest || undefined,
    sha256: hash && Buffer.from(hash, 'base64').toString('hex'),
    isDeleted: json['deleted'] === true,
    link: parseLink(json),
  };
}

/** Parses the metadata of an object without validating its fields. Returns undefined unless it is a JSON object. */
export function parseMetadataJson(body: Uint8Array): JsonObject | undefined {
  try {
    const json = parseReplyJson(new TextDecoder().decode(body));
    return isObject(json) ? json : undefined;
  } catch {
    return undefined;
  }
}

function parseLink({ options }: JsonObject): ObjectLink | undefined {
  const link = isObject(options) ? options['link'] : undefined;
  if (!isObject(link)) return undefined;
  const name = textOf(link['name']);
  return { bucket: textOf(link['bucket']), ...(name !== '' && { name }) };
}

function textOf(value: JsonValue | undefined): string {
  return typeof value === 'string' ? value : '';
}
