import {
  jwtAuthenticator,
  nkeyAuthenticator,
  tokenAuthenticator,
  usernamePasswordAuthenticator,
  type Authenticator,
  type NatsConnection,
} from 'nats';
import { NatsConnectionImpl, setTransportFactory } from 'nats/lib/nats-base-client/internal_mod';
import type { Credentials } from '../../model';
import { ServerTransport, type DialOptions } from './serverTransport';

/**
 * Connects to one server. This module is imported lazily on the first connection, because only it and the transport
 * need the full NATS client library, which adds about 50% to the load time.
 */
export async function dial(options: DialOptions, credentials: Credentials): Promise<NatsConnection> {
  // Set the factory every time, because the client's own connect() replaces it for the whole process.
  setTransportFactory({ factory: () => new ServerTransport() });
  return await NatsConnectionImpl.connect({ ...options, authenticator: createAuthenticators(credentials) });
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
