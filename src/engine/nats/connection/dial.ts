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
 * Connects to one server. In this directory, only this file and the transport need the full client library, which takes
 * half as long to load as everything else. They are therefore imported lazily on the first connection.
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
