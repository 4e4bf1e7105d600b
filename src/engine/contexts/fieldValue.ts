import { findContextHome } from './configRoot';
import { containsKey } from '../redact';

/** The values used to expand variables and `~` in a context's fields. */
export interface ExpansionEnvironment {
  /** Environment variables for `$NAME` in paths and for `env://NAME`. */
  env: NodeJS.ProcessEnv;
  /** Folder that `~` expands to. Default: the user's home folder. */
  home?: string;
}

/** Fields that contain either a literal secret or a reference to one. */
export const literalFields = ['password', 'token', 'user_jwt', 'user_seed'] as const;

/** The source of a field's secret. */
export type SecretSource =
  /** The value itself is the secret. */
  | { kind: 'literal'; text: string }
  /** A file path, optionally prefixed with `file://`. */
  | { kind: 'file'; path: string }
  | { kind: 'environment'; variable: string }
  /** Inline data from `data:[type];base64,…`. */
  | { kind: 'data'; base64: string }
  /** An `op://vault/item/field` reference, which the 1Password CLI reads. */
  | { kind: 'op'; reference: string }
  /** An `operator/account/user`, which nsc resolves. */
  | { kind: 'nsc'; user: string }
  /**
   * An invalid value. `why` explains the problem without quoting the value, which may be a secret entered in the wrong
   * field.
   */
  | { kind: 'unusable'; why: string };

/** The supported reference forms other than files, for error messages. */
const supportedReferenceForms = 'env://NAME, op://vault/item/field or nsc://operator/account/user';

/**
 * Classifies a field's value. Reading secrets, prompting for consent to run a program and redaction all use this
 * function, so that they always agree on whether a value is a password or a command.
 */
export function classifyFieldValue(field: string, value: string, environment: ExpansionEnvironment): SecretSource {
  // A value that is not a well-formed reference is the secret itself.
  if (isLiteralField(field)) return parseReference(value) ?? { kind: 'literal', text: value };
  const expanded = expandPath(value, environment);
  const found = parseReference(expanded);
  if (found !== undefined && found.kind !== 'file') return found;
  if (containsKey(expanded)) return { kind: 'unusable', why: 'it resolves to a key instead of a file path' };
  if (/^data:/i.test(expanded)) return { kind: 'unusable', why: 'it does not have the format data:;base64,…' };
  if (found === undefined && /^[a-z][a-z0-9+.-]+:\/\//i.test(expanded)) {
    return { kind: 'unusable', why: `it must be a file path, ${supportedReferenceForms}` };
  }
  return { kind: 'file', path: value };
}

/** Parses the user in the `nsc` field, with or without the `nsc://` prefix. */
export function parseNscUser(value: string): SecretSource {
  const user = value.replace(/^nsc:\/\//i, '');
  // A query can name the folders of nsc, as in `?store=/srv/nsc`.
  if (/^[^/]+\/[^/]+\/[^/]+$/.test(user.replace(/\?\w+=.*/, '')) && !containsKey(user)) return { kind: 'nsc', user };
  return { kind: 'unusable', why: 'it does not have the format operator/account/user' };
}

/**
 * Expands `$NAME`, `${NAME}` and a leading `~` as the NATS CLI does. An unset variable expands to an empty string. The
 * `~` is kept if the user has no home folder.
 */
export function expandPath(path: string, { env, home }: ExpansionEnvironment): string {
  const expanded = path.replace(/\$(?:\{(\w+)\}|(\w+))/g, (_, braced?: string, bare?: string) => {
    return env[braced ?? bare ?? ''] ?? '';
  });
  return expanded.replace(/^~(?=$|[/\\])/, () => home ?? findContextHome() ?? '~');
}

/**
 * Parses the reference forms that the NATS CLI supports. A matching scheme is not enough: `op:hunter2` is a password.
 */
function parseReference(value: string): SecretSource | undefined {
  const data = /^data:(?:[^,]*;)?\s*base64\s*(?:;[^,]*)?,([A-Za-z0-9+/]*={0,2})$/i.exec(value);
  if (data !== null) return { kind: 'data', base64: data[1] ?? '' };
  const [, scheme = '', rest = ''] = /^(file|env|op|nsc):\/\/(.*)$/is.exec(value) ?? [];
  switch (scheme.toLowerCase()) {
    case 'file':
      return { kind: 'file', path: value };
    case 'env':
      return { kind: 'environment', variable: rest };
    case 'op':
      return /^[^/]+(?:\/[^/]+){2,}$/.test(rest) && !containsKey(rest)
        ? { kind: 'op', reference: `op://${rest}` }
        : undefined;
    case 'nsc': {
      const user = parseNscUser(rest);
      return user.kind === 'nsc' ? user : undefined;
    }
    default:
      return undefined;
  }
}

function isLiteralField(field: string): boolean {
  return (literalFields as readonly string[]).includes(field);
}

/** Identifies one field of a context in error messages. */
export interface ContextFieldRef {
  context: string;
  field: string;
}
