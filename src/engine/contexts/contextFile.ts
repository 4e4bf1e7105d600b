import { BackupError } from '../errors';
import type { JsonObject, JsonValue } from '../model';
import { explainSyntaxError } from '../util/json/explainSyntaxError';
import { parseJson, stringifyJson } from '../util/json/losslessJson';
import { foldName, RepeatedNameError } from '../util/json/repeatedName';
import { decodeText, EncodingError } from '../util/text/decodeText';

/**
 * A NATS CLI context file, which describes how to connect to one account. Every field is optional, an empty string
 * means unset, and unknown fields are preserved.
 */
export interface ContextFile extends JsonObject {
  /** Informational only. The file name determines the context's name. */
  name?: string;
  description?: string;
  /**
   * Comma-separated server addresses, which can include `user:password@` or `token@`. Default: `nats://127.0.0.1:4222`.
   */
  url?: string;
  socks_proxy?: string;
  token?: string;
  user?: string;
  password?: string;
  /** Path of a credentials file (JWT and seed), or a reference such as `op://…`. */
  creds?: string;
  /** Path of a file that contains an NKEY seed, or a reference. */
  nkey?: string;
  cert?: string;
  key?: string;
  ca?: string;
  /** Deprecated. An `operator/account/user` that is resolved by running `nsc`. */
  nsc?: string;
  jetstream_domain?: string;
  jetstream_api_prefix?: string;
  jetstream_event_prefix?: string;
  inbox_prefix?: string;
  user_jwt?: string;
  user_seed?: string;
  color_scheme?: string;
  tls_first?: boolean;
  windows_cert_store?: string;
  windows_cert_match_by?: string;
  windows_cert_match?: string;
  windows_ca_certs_match?: string[] | null;
}

/** Maximum size of a context file in bytes. A context with inlined credentials is about 2 KiB. */
export const maxContextFileBytes = 1024 * 1024;

/**
 * The fields that NATS CLI 0.5.1 writes to a new file, in the same order. It writes every field except `name`, even if
 * empty.
 */
export const emptyContextFile: Readonly<ContextFile> = {
  description: '',
  url: '',
  socks_proxy: '',
  token: '',
  user: '',
  password: '',
  creds: '',
  nkey: '',
  cert: '',
  key: '',
  ca: '',
  nsc: '',
  jetstream_domain: '',
  jetstream_api_prefix: '',
  jetstream_event_prefix: '',
  inbox_prefix: '',
  user_jwt: '',
  user_seed: '',
  color_scheme: '',
  tls_first: false,
  windows_cert_store: '',
  windows_cert_match_by: '',
  windows_cert_match: '',
  windows_ca_certs_match: null,
};

const knownFields = new Set(['name', ...Object.keys(emptyContextFile)]);

/**
 * Decodes a context file.
 *
 * @throws BackupError `invalidContext`
 */
export function decodeContextFile(bytes: Buffer, context: string): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    throw new BackupError('invalidContext', `The file for context "${context}" ${error.message}.`, { context });
  }
}

/** Returns a warning if a context has no `url` field. The NATS CLI always writes one, so the file was written by hand. */
export function findMissingUrlWarning(file: ContextFile, context: string): string | undefined {
  if (file.url !== undefined) return undefined;
  // Quote only these names, because any other unknown name could be a secret.
  const ignored = Object.keys(file).find((field) =>
    /^(nats_?)?(servers?|hosts?|address(es)?|ur[il]s?|server_?url)$/i.test(field),
  );
  const remedy = ignored === undefined ? 'Add "url" to choose the server.' : `Rename its field "${ignored}" to "url".`;
  return `The file for context "${context}" has no "url", so the default address nats://127.0.0.1:4222 is used. ${remedy}`;
}

/**
 * Parses a context file. `context` is the context's name, used in error messages. No error message quotes the file's
 * contents.
 *
 * @throws BackupError `invalidContext` unless the text is a JSON object whose known fields have the correct types.
 */
export function parseContextFile(text: string, context: string): ContextFile {
  const invalidFileError = (reason: string) =>
    new BackupError('invalidContext', `The file for context "${context}" ${reason}.`, { context });
  let value: JsonValue;
  try {
    value = parseJson(text);
  } catch (error) {
    throw invalidFileError(error instanceof RepeatedNameError ? describeDuplicate(error) : describeSyntaxError(text));
  }
  if (value === null || typeof value !== 'object' || Array.isArray(value))
    throw invalidFileError('does not contain a JSON object');
  for (const [field, content] of Object.entries(value)) {
    const problem = findFieldProblem(field, content);
    if (problem !== undefined) throw invalidFileError(problem);
  }
  return value;
}

/**
 * Serializes a context in the format that {@link parseContextFile} and the NATS CLI read, with all fields and two-space
 * indentation.
 */
export function serializeContextFile(file: ContextFile): string {
  const { name, ...fields } = file;
  return stringifyJson(
    { ...(name === undefined ? {} : { name }), ...emptyContextFile, ...withoutUndefined(fields) },
    2,
  );
}

function findFieldProblem(field: string, content: JsonValue | undefined): string | undefined {
  if (!knownFields.has(field)) {
    // The NATS CLI matches field names case-insensitively. Ignoring "URL" would mean connecting to a different server.
    const intended = foldName(field);
    return knownFields.has(intended) ? `has a field "${field}" that must be spelled "${intended}"` : undefined;
  }
  // Go's decoder treats null as unset.
  if (content === null || content === undefined) return undefined;
  if (field === 'tls_first')
    return typeof content === 'boolean' ? undefined : 'has a field "tls_first" that must be true or false';
  if (field === 'windows_ca_certs_match') {
    const isStringArray = Array.isArray(content) && content.every((each) => typeof each === 'string');
    return isStringArray ? undefined : 'has a field "windows_ca_certs_match" that must be an array of strings';
  }
  return typeof content === 'string' ? undefined : `has a field "${field}" that must be a string`;
}

/** Describes a duplicate field. Quotes only known field names, because an unknown name could be a secret. */
function describeDuplicate({ names, what, line }: RepeatedNameError): string {
  const isKnown = names.every((name) => knownFields.has(foldName(name)));
  return `has ${isKnown ? what : 'a duplicate field'} (line ${line}). Remove the duplicate`;
}

/** Describes a syntax error. The parser's own message can quote the text there, which may be a password. */
function describeSyntaxError(text: string): string {
  const { reason, line } = explainSyntaxError(text);
  return `is not valid JSON: ${reason} (line ${line})`;
}

function withoutUndefined(fields: ContextFile): ContextFile {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

/** Fields that contain a secret or refer to one. */
export type CredentialField = 'password' | 'token' | 'creds' | 'nkey' | 'user_jwt' | 'user_seed';

/**
 * Returns the fields used to authenticate: the first kind of credentials that is set, in the NATS CLI's order of
 * precedence, plus the token if there is one.
 */
export function selectCredentialFields(file: ContextFile): CredentialField[] {
  const token: CredentialField[] = file.token ? ['token'] : [];
  if (file.user) return [...token, 'password'];
  if (file.creds) return [...token, 'creds'];
  if (file.nkey) return [...token, 'nkey'];
  if (!file.user_jwt) return token;
  return [...token, 'user_jwt', ...(file.user_seed ? ['user_seed' as const] : [])];
}
