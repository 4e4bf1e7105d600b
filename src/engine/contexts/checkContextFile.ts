import { findTokenProblem } from '../util/token';
import { invalidFieldError } from './contextFieldError';
import type { ContextFile } from './contextFile';
import { parseServerAddresses, parseSocksProxy } from './serverAddresses';
import { containsKey } from '../redact';

/** The name of a field, and the rest of a sentence that starts with that name. */
type FieldProblem = [field: string, problem: string];

/**
 * Rejects a context with inconsistent settings. Does not check whether files exist or servers respond.
 *
 * @throws BackupError `invalidContext`
 */
export function checkContextFile(file: ContextFile, context: string): void {
  parseServerAddresses(file.url ?? '', context);
  if (file.socks_proxy) parseSocksProxy(file.socks_proxy, context);
  const problem =
    findMisplacedKeyProblem(file) ??
    findCredentialsProblem(file) ??
    findTlsProblem(file) ??
    findSubjectFieldProblem(file);
  if (problem !== undefined) throw invalidFieldError(context, ...problem);
}

/**
 * Returns a problem if several kinds of credentials are set, or if a seed or password lacks its JWT or
 * user. The NATS CLI does not save a context with several kinds, and uses the first kind when it connects.
 */
function findCredentialsProblem(file: ContextFile): FieldProblem | undefined {
  const [first, ...others] = (['user', 'creds', 'nkey', 'nsc', 'user_jwt'] as const).filter((field) => file[field]);
  if (first !== undefined && others.length > 0)
    return [first, `cannot be used together with ${others.map((kind) => `"${kind}"`).join(' or ')}`];
  if (file.user_seed && !file.user_jwt) return ['user_seed', 'requires "user_jwt"'];
  if (file.password && !file.user) return ['password', 'requires "user"'];
  return undefined;
}

/**
 * Detects a key that was pasted into a path or name field. Such a key would be used as a file path, sent as part of a
 * subject, or passed to a program.
 */
export function findMisplacedKeyProblem(file: ContextFile): FieldProblem | undefined {
  for (const field of ['creds', 'nkey', 'cert', 'key', 'ca'] as const) {
    if (!containsKey(file[field] ?? '') || /^data:/i.test(file[field] ?? '')) continue;
    return [field, 'contains a key instead of a file path; save the key in a file that only you can read'];
  }
  for (const field of ['nsc', 'jetstream_domain', 'jetstream_api_prefix', 'inbox_prefix'] as const) {
    if (containsKey(file[field] ?? '')) return [field, 'must not contain a key'];
  }
  return undefined;
}

/** Validates the TLS fields. Used by {@link checkContextFile} and also before connecting. */
export function findTlsProblem(file: ContextFile): FieldProblem | undefined {
  if (file.cert && !file.key) return ['cert', 'requires "key"'];
  if (file.key && !file.cert) return ['key', 'requires "cert"'];
  for (const field of ['cert', 'key', 'ca'] as const) {
    if (/^(?!file:)[a-z][a-z0-9+.-]+:(?:\/\/|.*;base64,)/i.test(file[field] ?? ''))
      return [field, 'must be the path of a PEM file'];
  }
  return undefined;
}

/** Validates the fields that become part of a subject. */
export function findSubjectFieldProblem(file: ContextFile): FieldProblem | undefined {
  const { jetstream_domain: domain, jetstream_api_prefix: prefix, inbox_prefix: inbox } = file;
  const { jetstream_event_prefix: events } = file;
  if (domain && prefix) return ['jetstream_domain', 'cannot be used together with "jetstream_api_prefix"'];
  if (domain && !isSubjectPart(domain, false))
    return ['jetstream_domain', 'must be a single token without dots or wildcards'];
  if (prefix && !isSubjectPart(prefix, true)) return ['jetstream_api_prefix', 'must be a subject without wildcards'];
  if (events && !isSubjectPart(events, true)) return ['jetstream_event_prefix', 'must be a subject without wildcards'];
  if (inbox && (!isSubjectPart(inbox, true) || inbox.endsWith('.'))) {
    return ['inbox_prefix', 'must be a subject without wildcards or a trailing dot'];
  }
  return undefined;
}

/**
 * Returns whether the text is a literal subject or, if `allowDots` is false, a single token. Tolerates a trailing dot,
 * as the NATS CLI does.
 */
function isSubjectPart(text: string, allowDots: boolean): boolean {
  const tokens = text.replace(/\.$/, '').split('.');
  return (allowDots || tokens.length === 1) && tokens.every((token) => findTokenProblem(token) === undefined);
}
