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
