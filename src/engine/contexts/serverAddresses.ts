import type { SocksProxy } from '../model';
import { containsKey } from '../redact';
import { ContextFieldError } from './contextFieldError';

/** One address of a context's `url` or `socks_proxy`. */
export interface ServerAddress<Scheme extends string = keyof typeof serverPorts> {
  scheme: Scheme;
  /** A host name, an IPv4 address, or an IPv6 address in brackets. */
  host: string;
  port: number;
  /** URL-encoded path and query. Set only for a WebSocket address. */
  path?: string;
  user?: string;
  password?: string;
  /** Authentication token, taken from the URL's user information if that has no password. */
  token?: string;
}

const defaultUrl = 'nats://127.0.0.1:4222';
/** Schemes and their default ports. */
const serverPorts = { nats: 4222, tls: 4222, ws: 80, wss: 443 };
const formatAdvice = 'Use the format nats://host:port, tls://host:port or wss://host:port/path.';
const userInfoAdvice =
  'Use the format nats://user:password@host:port. In the password, encode % as %25, @ as %40 and a comma as %2C. ' +
  'Alternatively, set "user" and "password" as separate fields.';

// Captures scheme, user information, host or [IPv6], port, and path with query. User information extends to the last @,
// as in Go's parser.
const addressPattern =
  /^(?:([^:/?#@]+):\/\/)?(?:(.*)@)?(\[[0-9A-Fa-f:.]+(?:%[\w.-]+)?\]|[^\s[\]:/?#@]+)(?::(\d{1,5}))?([/?][^\s#]*)?$/s;

/**
 * Parses a context's `url`: comma-separated addresses with optional scheme and port. An empty `url` means the NATS
 * CLI's default.
 *
 * @throws BackupError `invalidContext`. The message does not quote the address, because any part of a malformed address
 * could be a secret.
 */
export function parseServerAddresses(url: string, context: string): ServerAddress[] {
  const parts = splitAddresses(url);
  const addresses = parseAddressList(parts.length === 0 ? [defaultUrl] : parts).map((address, index) => {
    if (typeof address !== 'string') return address;
    const addressLabel = parts.length === 1 ? 'an address' : `an address (number ${index + 1} of ${parts.length})`;
    const advice = parts[index]?.includes('@') ? userInfoAdvice : formatAdvice;
    const problem = `contains ${addressLabel} that ${address}. ${advice}`;
    throw new ContextFieldError({ context, field: 'url' }, problem);
  });
  if (new Set(addresses.map(({ scheme }) => isWebSocketScheme(scheme))).size === 1) return addresses;
  const problem = 'mixes WebSocket addresses with others. Use either ws:// and wss://, or nats:// and tls://.';
  throw new ContextFieldError({ context, field: 'url' }, problem);
}

/** Returns a context's `url` for display, without user names, passwords, tokens or queries. */
export function formatUrlForDisplay(url: string): string {
  const parts = splitAddresses(url);
  // If only some addresses have user information, another "address" may be the start of a password that contains a
  // comma.
  const hasMixedUserInfo = new Set(parts.map((part) => part.includes('@'))).size > 1;
  if (hasMixedUserInfo || parseAddressList(parts).some((address) => typeof address === 'string'))
    return 'invalid addresses';
  return parts.map((part) => part.slice(part.lastIndexOf('@') + 1).replace(/\?.*/, '')).join(', ') || defaultUrl;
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

/** Parses server addresses. As in the NATS CLI, an address without a scheme is a WebSocket address if the first is. */
function parseAddressList(parts: string[]): (ServerAddress | string)[] {
  const firstScheme = parts[0]?.split('://')[0]?.toLowerCase() ?? '';
  const defaultScheme = isWebSocketScheme(firstScheme) && parts[0]?.includes('://') ? firstScheme : 'nats';
  return parts.map((part) => parseServerAddress(normalizeAddress(part), serverPorts, defaultScheme));
}

/**
 * Rewrites two forms that the NATS CLI accepts: `tcp://`, and a port without a host. The NATS CLI connects without TLS for
 * any unknown scheme, but the others are rejected here, because they can be a mistyped `tls://`.
 */
function normalizeAddress(text: string): string {
  return text.replace(/^tcp:\/\//i, 'nats://').replace(/(?<=^|^\w+:\/\/|@)(?=:\d+$)/, '127.0.0.1');
}

/**
 * Returns the parsed address, or a string that describes the error.
 *
 * @param defaultPorts The allowed schemes and their default ports.
 * @param defaultScheme Scheme of an address that has none. By default, a scheme is required.
 */
function parseServerAddress<Scheme extends string>(
  text: string,
  defaultPorts: Readonly<Record<Scheme, number>>,
  defaultScheme = '',
): ServerAddress<Scheme> | string {
  const [fullMatch, schemeText = defaultScheme, userInfo, host = '', portText, path = '/'] =
    addressPattern.exec(text) ?? [];
  if (fullMatch === undefined) return 'cannot be parsed';
  // A key used as a host name would be sent to the DNS resolver.
  if (containsKey(host)) return 'has a key in place of the host name';
  const schemes = Object.keys(defaultPorts) as Scheme[];
  const scheme = schemes.find((each) => each === schemeText.toLowerCase());
  if (scheme === undefined) return `has a scheme other than ${schemes.map((each) => `${each}://`).join(' or ')}`;
  const port = portText === undefined ? defaultPorts[scheme] : Number(portText);
  if (port < 1 || port > 65535) return 'has a port outside the range 1 to 65535';
  const address: ServerAddress<Scheme> = { scheme, host, port };
  if (isWebSocketScheme(scheme)) {
    // The @ may belong to the path or query. The text after it must then not be used as the host.
    if (/[/?]/.test(userInfo ?? '')) return 'has an @ after a / or ?, one of which must be URL-encoded';
    const { pathname, search } = new URL(`ws://host${path}`);
    address.path = pathname + search;
  } else if (path !== '/') {
    return 'cannot be parsed';
  }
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

function isWebSocketScheme(scheme: string): boolean {
  return scheme === 'ws' || scheme === 'wss';
}

/** Schemes and their default ports. The NATS CLI treats both schemes alike. */
const proxyPorts = { socks5: 1080, socks5h: 1080 };
/** Maximum size of a user name or password in SOCKS5, in bytes. */
const maxCredentialBytes = 255;

/**
 * Parses a context's `socks_proxy`.
 *
 * @throws BackupError `invalidContext`. The message does not quote the value, because it may contain a password.
 */
export function parseSocksProxy(url: string, context: string): SocksProxy {
  const proxy = parseProxy(url);
  if (typeof proxy !== 'string') return proxy;
  const advice = url.includes('@')
    ? 'Use the format socks5://user:password@host:port. In the password, encode % as %25 and @ as %40.'
    : 'Use the format socks5://host:port.';
  throw new ContextFieldError({ context, field: 'socks_proxy' }, `${proxy}. ${advice}`);
}

/** Returns a context's `socks_proxy` for display, without the user name and password. */
export function formatProxyForDisplay(url: string): string {
  const proxy = parseProxy(url);
  return typeof proxy === 'string' ? 'invalid address' : `${proxy.host}:${proxy.port}`;
}

/** Returns the proxy, or a string that describes the error. */
function parseProxy(url: string): SocksProxy | string {
  const address = parseServerAddress(url.trim(), proxyPorts);
  if (typeof address === 'string') return address;
  const { host, port, token, user = token, password = '' } = address;
  if (user === undefined) return { host, port };
  if ([user, password].some((text) => Buffer.byteLength(text) > maxCredentialBytes))
    return `has a user name or password that is longer than ${maxCredentialBytes} bytes`;
  return { host, port, user, password };
}
