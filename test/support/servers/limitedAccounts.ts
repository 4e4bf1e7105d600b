/** Accounts with the limits of a hosted service. Pass one to `startNatsServer` or `startCluster`. */
import { createOperatorSetup, type TieredLimits } from './operator';

export interface LimitedAccount {
  /** Text for each server's configuration file. */
  config: string;
  /** Contents of the user's credentials file. Undefined if clients need no credentials. */
  creds?: string;
}

/**
 * Returns an account whose file storage is fully reserved once the `max_bytes` of its streams add up to `bytes`.
 *
 * @param replicas The replica count of all its streams.
 */
export function createReservedAccount(bytes: number, replicas: number, isMaxBytesRequired = true): LimitedAccount {
  const limits = `max_file: ${bytes * replicas}, max_bytes_required: ${isMaxBytesRequired}`;
  return {
    config: `accounts { APP { jetstream { ${limits} }, users: [{ user: app, password: app }] } }\nno_auth_user: app`,
  };
}

/** Returns an account with tiers for one and for three replicas, which are unlimited except for `limits`. */
export function createTieredAccount(limits: TieredLimits): LimitedAccount {
  const unlimited = { mem_storage: -1, disk_storage: -1, streams: -1, consumer: -1 };
  const operator = createOperatorSetup({
    R1: { ...unlimited, ...limits['R1'] },
    R3: { ...unlimited, ...limits['R3'] },
  });
  return { config: operator.config, creds: operator.createUser('app').creds };
}

/** The limits of a hosted account. Default for each: unlimited. */
export interface AccountLimits {
  /** Connections of all clients together, including those of the test. */
  connections?: number;
  /** Subscriptions of each connection. */
  subscriptions?: number;
}

/** Returns the configuration of a server or cluster that puts clients without credentials into an account with these limits. */
export function buildLimitedAccountConfig({ connections = -1, subscriptions = -1 }: AccountLimits): string {
  return `
    accounts {
      HOSTED {
        jetstream: enabled
        users: [{ user: hosted, password: hosted }]
        limits { max_connections: ${connections}, max_subscriptions: ${subscriptions} }
      }
    }
    no_auth_user: hosted`;
}

/** Returns the configuration of a server with a user who may not publish to `subject`. Clients without credentials may do anything. */
export function buildDeniedUserConfig(user: string, subject: string): string {
  return `
    no_auth_user: admin
    authorization { users: [
      { user: admin, password: secret }
      { user: ${user}, password: secret, permissions: { publish: { deny: "${subject}" } } }
    ] }`;
}
