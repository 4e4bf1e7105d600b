import { createHash, randomUUID } from 'node:crypto';
import type { Msg, NatsConnection } from 'nats';
import { createAccount, createOperator, createUser, fromPublic, type KeyPair } from 'nkeys.js';

/** A user in the account of an {@link Operator}. */
export interface OperatorUser {
  jwt: string;
  seed: string;
  /** Contents of the user's credentials file. */
  creds: string;
}

/** Options for a user JWT: its expiry in Unix seconds, and whether it is a bearer token that needs no seed. */
export interface UserOptions {
  expires?: number;
  bearer?: boolean;
  /** The only subjects that the user may publish to. Default: all. */
  allow?: string[];
}

/** Operator mode setup with one JetStream account, as in a hosted NATS service. */
export interface Operator {
  /** Text for the server's configuration file. */
  config: string;
  createUser(name: string, options?: UserOptions): OperatorUser;
  /** Returns the server's configuration with a second JetStream account, and a user of that account. */
  addAccount(): { config: string; user: OperatorUser };
  createSystemUser(): OperatorUser;
  /** Returns {@link config} with other limits for the JetStream account. */
  withTiers(tiers: TieredLimits): string;
  /** Adds an auth callout that admits the clients with this token to the JetStream account. */
  addCallout(token: string): Callout;
}

interface Callout {
  /** Text for the server's configuration file. */
  config: string;
  /** The user whose credentials every client sends with its token. */
  sentinel: OperatorUser;
  service: OperatorUser;
  /** Answers the server's requests on a connection of {@link service}. */
  serve(nc: NatsConnection): Promise<void>;
}

interface CalloutRequest {
  nats: { user_nkey: string; server_id: { id: string }; connect_opts: { auth_token?: string } };
}

const unlimited = { subs: -1, data: -1, payload: -1 };
const accountLimits = { ...unlimited, imports: -1, exports: -1, wildcards: true, conn: -1, leaf: -1 };
const jetStreamLimits = { mem_storage: -1, disk_storage: -1, streams: -1, consumer: -1 };

/** JetStream limits in an account JWT, keyed by replica tier, such as `R1`. */
export type TieredLimits = Record<string, Partial<typeof jetStreamLimits> & Record<string, number | boolean>>;

/**
 * Creates an operator with its accounts.
 * @param tiers Account limits by replica tier. Default: unlimited.
 */
export function createOperatorSetup(tiers?: TieredLimits): Operator {
  const operator = createOperator();
  const system = createAccount();
  const account = createAccount();
  const operatorJwt = encodeJwt(operator, operator, 'O', { type: 'operator', system_account: system.getPublicKey() });
  const systemJwt = encodeJwt(operator, system, 'SYS', { type: 'account', limits: accountLimits });
  const limits = { ...accountLimits, ...(tiers === undefined ? jetStreamLimits : { tiered_limits: tiers }) };
  const accountJwt = encodeJwt(operator, account, 'A', { type: 'account', limits });
  const config = `
    operator: ${operatorJwt}
    system_account: ${system.getPublicKey()}
    resolver: MEMORY
    resolver_preload: { ${system.getPublicKey()}: ${systemJwt}, ${account.getPublicKey()}: ${accountJwt} }`;
  return {
    config,
    createUser: (name, options = {}) => createOperatorUser(account, name, options),
    addAccount: () => {
      const other = createAccount();
      const entry = `${other.getPublicKey()}: ${encodeJwt(operator, other, 'B', { type: 'account', limits })}`;
      return { config: config.replace(/ }$/, `, ${entry} }`), user: createOperatorUser(other, 'user', {}) };
    },
    createSystemUser: () => createOperatorUser(system, 'sys', {}),
    withTiers: (other) => {
      const claims = { type: 'account', limits: { ...accountLimits, tiered_limits: other } };
      return config.replace(accountJwt, encodeJwt(operator, account, 'A', claims));
    },
    addCallout: (token) => createCallout(operator, account, config, token),
  };
}

/** Creates an operator with a JetStream account for each name, and with the system account `SYS`. */
export function createOperatorWithAccounts(names: readonly string[]) {
  const operator = createOperator();
  const system = createAccount();
  const keys = new Map([['SYS', system], ...names.map((name) => [name, createAccount()] as const)]);
  const entries = [...keys].map(([name, key]) => {
    const limits = { ...accountLimits, ...(key !== system && jetStreamLimits) };
    return `${key.getPublicKey()}: ${encodeJwt(operator, key, name, { type: 'account', limits })}`;
  });
  return {
    config: `
      operator: ${encodeJwt(operator, operator, 'O', { type: 'operator', system_account: system.getPublicKey() })}
      system_account: ${system.getPublicKey()}
      resolver: MEMORY
      resolver_preload: { ${entries.join(', ')} }`,
    createUser: (account: string, options: UserOptions = {}) => createOperatorUser(keys.get(account)!, 'user', options),
  };
}

function createCallout(operator: KeyPair, target: KeyPair, config: string, token: string): Callout {
  const account = createAccount();
  const service = createUser();
  const authorization = { auth_users: [service.getPublicKey()], allowed_accounts: [target.getPublicKey()] };
  const accountJwt = encodeJwt(operator, account, 'AUTH', { type: 'account', limits: accountLimits, authorization });
  const callback = (_: unknown, message: Msg) => {
    const { nats } = JSON.parse(
      Buffer.from(message.string().split('.')[1] ?? '', 'base64url').toString(),
    ) as CalloutRequest;
    const user = fromPublic(nats.user_nkey);
    const verdict =
      nats.connect_opts.auth_token === token
        ? { jwt: encodeJwt(target, user, 'admitted', { type: 'user', ...unlimited }) }
        : { error: 'unknown token' };
    const response = { type: 'authorization_response', ...verdict };
    message.respond(encodeJwt(account, user, 'response', response, { aud: nats.server_id.id }));
  };
  return {
    config: config.replace(/ }$/, `, ${account.getPublicKey()}: ${accountJwt} }`),
    sentinel: createOperatorUser(account, 'sentinel', {}),
    service: createOperatorUser(account, 'service', {}, service),
    serve: async (nc) => {
      nc.subscribe('$SYS.REQ.USER.AUTH', { callback });
      await nc.flush();
    },
  };
}

function createOperatorUser(
  account: KeyPair,
  name: string,
  { expires, bearer, allow }: UserOptions,
  user = createUser(),
): OperatorUser {
  const claims = { type: 'user', pub: { allow }, sub: {}, ...unlimited, ...(bearer ? { bearer_token: true } : {}) };
  const jwt = encodeJwt(account, user, name, claims, { exp: expires });
  const seed = new TextDecoder().decode(user.getSeed());
  const creds = [
    '-----BEGIN NATS USER JWT-----',
    jwt,
    '------END NATS USER JWT------',
    '',
    '-----BEGIN USER NKEY SEED-----',
    seed,
    '------END USER NKEY SEED------',
    '',
  ].join('\n');
  return { jwt, seed, creds };
}

/** Encodes a NATS JWT. The issuer's key signs the header and the claims. */
function encodeJwt(issuer: KeyPair, subject: KeyPair, name: string, nats: object, otherClaims: object = {}): string {
  const claims = {
    jti: createHash('sha256').update(randomUUID()).digest('hex').toUpperCase(),
    iat: Math.floor(Date.now() / 1000) - 3600,
    ...otherClaims,
    iss: issuer.getPublicKey(),
    name,
    sub: subject.getPublicKey(),
    nats: { ...nats, version: 2 },
  };
  const text = [{ typ: 'JWT', alg: 'ed25519-nkey' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${text}.${Buffer.from(issuer.sign(new TextEncoder().encode(text))).toString('base64url')}`;
}
