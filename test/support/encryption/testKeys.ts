import { emptyKeyring, type Keyring } from '../../../src/engine/encryption/keyring';
import { forwardKeyRequests, readKeys } from '../../../src/engine/encryption/keyRequests';

export interface TestKey {
  identity: string;
  recipient: string;
}

/** Keys that `age-keygen` created for the tests. They protect nothing. The release fixtures depend on the first. */
export const testKey: TestKey = {
  identity: 'AGE-SECRET-KEY-1XPERDAFKU6R2N47XMF809D39LEJU7H3EUKAJGN0GGQ6EAWL8ME8Q4V93D3',
  recipient: 'age1zgqymc85tehxznnx482nxh5rqaq62vz5nu0upf943758fw8lc92qav7te0',
};
export const otherTestKey: TestKey = {
  identity: 'AGE-SECRET-KEY-18CDNNMQHR3KAZVT629VT9W2J2VFS2TRLKL0LFG9TASTTC0HVDUCQVZGYGH',
  recipient: 'age1lzkd3n2avdhvnrve7evujw3dezxze3v2td2f3g66jwe66nyk9ejqmgev2r',
};

export const testKeyHint = 'Provide the test key.';

/** Returns a keyring that encrypts to the public keys of `recipients`, and decrypts with the private keys of `identities`. */
export function createKeyring(recipients: readonly TestKey[] = [], identities: readonly TestKey[] = []): Keyring {
  return {
    recipients: () => Promise.resolve(recipients.map(({ recipient }) => recipient)),
    identities: () => Promise.resolve(identities.map(({ identity }) => identity)),
    ownRecipients: () => Promise.resolve(identities.map(({ recipient }) => recipient)),
    missingKeyHint: testKeyHint,
  };
}

let current = emptyKeyring;

/** The keyring of the tests' operations. It has the keys that were set last. */
export const testKeyring: Keyring = {
  recipients: () => current.recipients(),
  identities: () => current.identities(),
  ownRecipients: () => current.ownRecipients(),
  get missingKeyHint() {
    return current.missingKeyHint;
  },
};

/** Sets the keys of later operations, and of worker code that a test runs on its own thread. Undefined removes them. */
export function setKeyring(keyring: Keyring | undefined): void {
  current = keyring ?? emptyKeyring;
  forwardKeyRequests((kind) => readKeys(testKeyring, kind));
}

/** Gives the engine the keyring of {@link createKeyring}. */
export function setKeys(recipients: readonly TestKey[], identities: readonly TestKey[]): void {
  setKeyring(createKeyring(recipients, identities));
}

/** Sets the keys before each test, and removes them afterward. Call this inside a `describe`. */
export function useKeys(recipients: readonly TestKey[], identities: readonly TestKey[]): void {
  beforeEach(() => setKeys(recipients, identities));
  afterEach(() => setKeyring(undefined));
}
