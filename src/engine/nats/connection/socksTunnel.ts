import { promises as dns } from 'node:dns';
import { isIP, type Socket } from 'node:net';
import { SocksClient } from 'socks';
import { messageOf } from '../../errors';
import type { SocksProxy } from '../../model';
import { withTimeout } from '../../util/async/abort';
import { RouteError } from './routeError';

/** Timeout of the local name lookup in milliseconds. It leaves time for the proxy to resolve the name instead. */
const lookupTimeoutMs = 2000;
/** Maximum length of a host name in a SOCKS5 request. The library throws an uncaught error for a longer one. */
const maxHostLength = 255;

/** The error for a proxy that could not connect to one address. Another address of the same host may work. */
class DestinationError extends RouteError {}

/**
 * Returns a socket that is connected to a server through a SOCKS5 proxy. As in the NATS CLI, a host name is resolved
 * locally if possible, and otherwise by the proxy. This module is imported on first use.
 *
 * @param openSocket Opens a TCP connection. The caller owns its sockets, and destroys them to abort.
 */
export async function openSocksTunnel(
  proxy: SocksProxy,
  { hostname, port }: { hostname: string; port: number },
  openSocket: (host: string, port: number) => Promise<Socket>,
): Promise<Socket> {
  if (hostname.length > maxHostLength)
    throw new RouteError('connectionRefused', 'the host name is too long', 'Correct the address.');
  let failure: unknown;
  for (const host of await resolveLocally(hostname)) {
    const socket = await openSocket(proxy.host.replace(/^\[|\]$/g, ''), proxy.port).catch((error: unknown) => {
      const advice = 'Start the proxy, or correct "socks_proxy" in the context.';
      throw new RouteError('connectionRefused', `the proxy is unreachable (${messageOf(error)})`, advice);
    });
    try {
      await SocksClient.createConnection({
        command: 'connect',
        destination: { host, port },
        existing_socket: socket,
        proxy: {
          type: 5,
          host: proxy.host,
          port: proxy.port,
          userId: proxy.user ?? '',
          password: proxy.password ?? '',
        },
      });
      return socket;
    } catch (error) {
      // Never keep the library's error as a cause: its `options` field contains the password.
      failure = toRouteError(messageOf(error), proxy);
      if (!(failure instanceof DestinationError)) break;
    }
  }
  throw failure;
}

/** Returns the addresses of a host, or the host name itself if it cannot be resolved. */
async function resolveLocally(hostname: string): Promise<string[]> {
  if (isIP(hostname) !== 0) return [hostname];
  try {
    const lookup = dns.lookup(hostname, { all: true });
    return (await withTimeout(lookup, lookupTimeoutMs, () => new Error('timeout'))).map(({ address }) => address);
  } catch {
    return [hostname];
  }
}

/** Causes by the library's name for the proxy's reply code. */
const destinationCauses: Partial<Record<string, string>> = {
  ConnectionRefused: 'the server refused the connection from the proxy',
  NotAllowed: "the proxy's rules do not allow this connection",
};

function toRouteError(text: string, { user }: SocksProxy): RouteError {
  const reply = /rejected connection - (\w+)/.exec(text)?.[1];
  if (reply !== undefined) {
    const cause = destinationCauses[reply] ?? `the proxy could not reach the server (${reply})`;
    return new DestinationError('connectionRefused', cause, 'Check that the proxy can reach this address.');
  }
  if (/authentication/i.test(text)) {
    const cause = `the proxy ${user === undefined ? 'requires a user name and password' : 'rejected the user name or password'}`;
    return new RouteError('unauthorized', cause, 'Check the credentials in the context\'s "socks_proxy".');
  }
  const advice = 'Check that "socks_proxy" in the context is the address of a SOCKS5 proxy.';
  return new RouteError('connectionRefused', 'the proxy did not complete the SOCKS5 handshake', advice);
}
