import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { withSystemConnection, type PairedSettings } from './withSystemConnection';

const accountPublicKeyPattern = /^A[A-Z2-7]{55}$/;

/** The servers that hold the streams of a context, and their accounts. */
export interface ServerAccounts {
  /** IDs of the servers that replied. */
  serverIds: string[];
  /** Unique labels of all accounts that have JetStream on these servers, sorted. */
  accounts: string[];
  /**
   * Whether more accounts may exist. In operator mode, 2.9 loads every account that has a stream in the cluster. Newer
   * servers (2.14.9, 2.15.2) load an account only on demand, so the remaining servers may not list an account that used
   * only a lost server.
   */
  mayOmitAccounts: boolean;
  /** Label of the context's account. Undefined if no server confirms it. */
  account: string | undefined;
}

/**
 * Verifies that a system account context reaches the same servers as its paired context, and lists the accounts on
 * those servers.
 *
 * @throws BackupError if either context cannot connect; `invalidOption` if the pairing cannot be verified.
 */
export async function readServerAccounts(paired: PairedSettings, signal: AbortSignal): Promise<ServerAccounts> {
  return await withSystemConnection(paired, signal, (_, { own, account }) => {
    // In operator mode the ID is a public key, and several accounts can have the same name.
    const labels = new Map(
      own.flatMap(({ accounts }) => accounts).map(({ id, name }) => [id, id === name ? name : `${name} (${id})`]),
    );
    const accounts = [...labels.values()].sort();
    const onlyAccount = accounts.length === 1 ? accounts[0] : undefined;
    const isOperatorMode = [...labels.keys()].some((id) => accountPublicKeyPattern.test(id));
    return {
      serverIds: own.map(({ id }) => id),
      accounts,
      mayOmitAccounts: isOperatorMode && own.every(({ version }) => isServerVersionAtLeast(version, 10, 0)),
      account: account === undefined ? onlyAccount : labels.get(account),
    };
  });
}
