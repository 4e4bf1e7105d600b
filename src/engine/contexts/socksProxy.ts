import { BackupError } from '../errors';
import type { SocksProxy } from '../model';
import { parseServerAddress } from './serverAddresses';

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
  throw new BackupError('invalidContext', `"socks_proxy" in context "${context}" ${proxy}. ${advice}`, { context });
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
