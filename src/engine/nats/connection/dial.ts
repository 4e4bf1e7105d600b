import {
  jwtAuthenticator,
  nkeyAuthenticator,
  tokenAuthenticator,
  usernamePasswordAuthenticator,
  type Authenticator,
  type NatsConnection,
} from 'nats';
import { multiAuthenticator } from 'nats/lib/nats-base-client/authenticator';
import { NatsConnectionImpl, setTransportFactory } from 'nats/lib/nats-base-client/internal_mod';
import { reloadSystemAuthorities } from '../../disk/authorities/systemAuthorities';
import type { Credentials } from '../../model';
import { raceWithAbort } from '../../util/async/abort';
import { isUntrustedCertificateError, toUntrustedError } from './connectErrors';
import { ServerTransport, type DialOptions } from './serverTransport';

/**
 * Connects to one server. This module is imported lazily on the first connection, because only it and the transport
 * need the full NATS client library, which adds about 50% to the load time.
 */
export async function dial(options: DialOptions, getCredentials: () => Credentials): Promise<NatsConnection> {
  try {
    return await dialOnce(options, getCredentials);
  } catch (error) {
    if (options.tls?.ca !== undefined || !isUntrustedCertificateError(error)) throw error;
    // The authority may have been installed since the last read, or be in a source that is slow to read. Those sources
    // are read only now, outside the connect timeout.
    const { certificates, problems } = await raceWithAbort(
      reloadSystemAuthorities(),
      options.lifetimeSignal,
      'Connecting',
    );
    if (certificates.length === 0) throw toUntrustedError(problems);
    return await dialOnce(options, getCredentials).catch((secondError: unknown) => {
      throw isUntrustedCertificateError(secondError) ? toUntrustedError(problems) : secondError;
    });
  }
}

async function dialOnce(options: DialOptions, getCredentials: () => Credentials): Promise<NatsConnection> {
  // Set the factory every time, because the client's own connect() replaces it for the whole process.
  setTransportFactory({ factory: () => new ServerTransport() });
  const authenticator: Authenticator = (nonce) => multiAuthenticator(createAuthenticators(getCredentials()))(nonce);
  return await NatsConnectionImpl.connect({ ...options, authenticator });
}

function createAuthenticators({ user, password, token, jwt, seed }: Credentials): Authenticator[] {
  const key = seed === undefined ? undefined : new TextEncoder().encode(seed);
  return [
    ...(user === undefined ? [] : [usernamePasswordAuthenticator(user, password ?? '')]),
    ...(token === undefined ? [] : [tokenAuthenticator(token)]),
    ...(jwt === undefined ? [] : [jwtAuthenticator(jwt, key)]),
    ...(jwt === undefined && key !== undefined ? [nkeyAuthenticator(key)] : []),
  ];
}
