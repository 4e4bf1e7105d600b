import { BackupError } from '../errors';
import { containsKey } from '../redact';

/** One address of a context's `url`. */
export interface ServerAddress {
  /** URL scheme. The NATS CLI supports `ws` and `wss`, but this extension cannot connect with them. */
  scheme: 'nats' | 'tls' | 'ws' | 'wss';
  /** A host name, an IPv4 address, or an IPv6 address in brackets. */
  host: string;
  port: number;
  user?: string;
  password?: string;
  /** Authentication token, taken from the URL's user information if that has no password. */
  token?: string;
}

const defaultUrl = 'nats://127.0.0.1:4222';
const defaultPort = 4222;
const userInfoAdvice =
  'Use the format nats://user:password@host:port. In the password, encode % as %25, @ as %40 and a comma as %2C. ' +
  'Alternatively, set "user" and "password" as separate fields.';
const schemes: readonly string[] = ['nats', 'tls', 'ws', 'wss'];

// Captures scheme, user information, host or [IPv6], and port. User information extends to the last @, as in Go's
// parser.
const addressPattern =
  /^(?:([^:/?#@]+):\/\/)?(?:(.*)@)?(\[[0-9A-Fa-f:.]+(?:%[\w.-]+)?\]|[^\s[\]:/?#@]+)(?::(\d{1,5}))?\/?$/s;

/**
 * Parses a context's `url`: comma-separated addresses with optional scheme and port. An empty `url` means the NATS
 * CLI's default.
 *
 * @throws BackupError `invalidContext`. The message does not quote the address, because any part of a malformed address
 * could be a secret.
 */
export function parseServerAddresses(url: string, context: string): ServerAddress[] {
  const parts = splitAddresses(url);
  return (parts.length === 0 ? [defaultUrl] : parts).map((part, index) => {
    const address = parseAddress(part);
    if (typeof address !== 'string') return address;
    const addressLabel = parts.length === 1 ? 'an address' : `an address (number ${index + 1} of ${parts.length})`;
    const advice = part.includes('@') ? userInfoAdvice : 'Use the format nats://host:port or tls://host:port.';
    const message = `"url" in context "${context}" contains ${addressLabel} that ${address}. ${advice}`;
    throw new BackupError('invalidContext', message, { context });
  });
}

/** Returns a context's `url` for display, without user names, passwords or tokens. */
export function formatUrlForDisplay(url: string): string {
  const parts = splitAddresses(url);
  // If only some addresses have user information, another "address" may be the start of a password that contains a
  // comma.
  const hasMixedUserInfo = new Set(parts.map((part) => part.includes('@'))).size > 1;
  if (hasMixedUserInfo || parts.some((part) => typeof parseAddress(part) === 'string')) return 'invalid addresses';
  return parts.map((part) => part.slice(part.lastIndexOf('@') + 1)).join(', ') || defaultUrl;
}

/** Returns the passwords and tokens in a `url`, both raw and URL-decoded, even if the `url` is malformed. */
export function extractUrlSecrets(url: string): string[] {
  const userInfos = url
    .split(/,(?=\s*[a-z]+:\/\/)/i)
    .flatMap((part) => /^(?:[^:/?#@]+:\/\/)?(.*)@/s.exec(part.trim())?.[1] ?? []);
  return userInfos.flatMap((text) => {
    const secret = text.slice(text.indexOf(':') + 1);
    try {
      return [secret, decodeURIComponent(secret)];
    } catch {
      return [secret];
    }
  });
}

function splitAddresses(url: string): string[] {
  return url
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');
}

/** Returns the parsed address, or a string that describes the error. */
function parseAddress(text: string): ServerAddress | string {
  const [fullMatch, schemeText = 'nats', userInfo, host = '', portText] = addressPattern.exec(text) ?? [];
  if (fullMatch === undefined) return 'cannot be parsed';
  // A key used as a host name would be sent to the DNS resolver.
  if (containsKey(host)) return 'has a key in place of the host name';
  const scheme = schemeText.toLowerCase();
  if (!isScheme(scheme)) return 'has a scheme other than nats:// or tls://';
  const port = portText === undefined ? defaultPort : Number(portText);
  if (port < 1 || port > 65535) return 'has a port outside the range 1 to 65535';
  const address: ServerAddress = { scheme, host, port };
  if (userInfo === undefined) return address;
  try {
    return { ...address, ...parseUserInfo(userInfo) };
  } catch {
    return 'has credentials that are not URL-encoded';
  }
}

function parseUserInfo(text: string): Pick<ServerAddress, 'user' | 'password' | 'token'> {
  const colon = text.indexOf(':');
  if (colon < 0) return { token: decodeURIComponent(text) };
  return { user: decodeURIComponent(text.slice(0, colon)), password: decodeURIComponent(text.slice(colon + 1)) };
}

function isScheme(scheme: string): scheme is ServerAddress['scheme'] {
  return schemes.includes(scheme);
}
