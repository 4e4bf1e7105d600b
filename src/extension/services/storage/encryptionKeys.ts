import { isAbsolute } from 'node:path';
import { ConfigurationTarget, workspace } from 'vscode';
import {
  BackupError,
  createKeyFile,
  messageOf,
  parseRecipients,
  proveKey,
  readIdentityFile,
  recipientsOf,
  type WorkerThreads,
  type Keyring,
} from '../../../engine';
import { expandUserPath, rememberSecrets } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import type { RefreshRequests } from '../refreshRequests';
import { pathBaseOf, readUserSetting } from '../settings';
import type { CachedSecrets } from './cachedSecrets';

/** Keys of the settings. They have `application` scope, so that a workspace cannot add a key that reads the backups. */
export const recipientsSettingKey = 'jetstream.encryptionRecipients';
const keyFileSettingKey = 'jetstream.encryptionKeyFile';
const secretKey = 'privateKeys';

/** The user's age keys: public keys in the user settings, and private keys in SecretStorage or a file. */
export class EncryptionKeys implements Keyring {
  readonly missingKeyHint = t('Run "Add Private Key…" to provide it.');

  constructor(
    private readonly threads: WorkerThreads,
    private readonly secrets: CachedSecrets,
    private readonly requests: RefreshRequests,
    private readonly log: Log,
  ) {}

  /** Rejects instead of skipping an invalid entry, so that a mistake never turns encryption off. */
  recipients(): Promise<string[]> {
    return new Promise((resolve) => resolve(readRecipients()));
  }

  async identities(): Promise<string[]> {
    const stored = await this.readStored();
    try {
      return [...new Set([...stored, ...(await readKeyFileSetting())])];
    } catch (error) {
      const text = t('Could not read the file in the setting "{0}". {1}', keyFileSettingKey, messageOf(error));
      if (stored.length === 0) throw new BackupError('keyRequired', text, { cause: error });
      this.log.warn(text);
      return stored;
    }
  }

  async ownRecipients(): Promise<string[]> {
    return await this.recipientsOf(await this.identities());
  }

  /** Returns whether one of the available private keys belongs to one of these public keys. */
  async hasKeyFor(recipients: readonly string[]): Promise<boolean> {
    const available = await this.ownRecipients().catch((): string[] => []);
    return available.some((recipient) => recipients.includes(recipient));
  }

  /** Returns the public key of each private key, in the same order. */
  async recipientsOf(identities: readonly string[]): Promise<string[]> {
    return await recipientsOf(this.threads, identities);
  }

  /** Writes a new key to a file, and returns its public key. */
  async createKeyFile(path: string): Promise<string> {
    return await createKeyFile(this.threads, path);
  }

  /**
   * Encrypts new backups to a key in a file, after verifying that the file decrypts them. Stores the file's keys.
   *
   * @param recipient The public key. Default: that of the file's first key.
   * @returns The public key.
   * @throws BackupError `keyRequired`, or an error of reading the file.
   */
  async useKeyFile(path: string, recipient?: string): Promise<string> {
    const identities = await readIdentityFile(path);
    const recipients = recipient === undefined ? (await this.recipientsOf(identities)).slice(0, 1) : [recipient];
    await proveKey(this.threads, identities, recipients);
    await this.store(identities);
    await this.addRecipients(recipients);
    return recipients.join();
  }

  async addRecipients(added: readonly string[]): Promise<void> {
    const value = [...new Set([...readRecipients(), ...added])];
    await workspace.getConfiguration().update(recipientsSettingKey, value, ConfigurationTarget.Global);
  }

  /** Returns the private keys in SecretStorage. */
  async readStored(): Promise<string[]> {
    const identities = (await this.secrets.get(secretKey))?.split('\n') ?? [];
    rememberSecrets(identities);
    return identities;
  }

  /** Adds private keys to SecretStorage. Earlier keys are kept, because older backups need them. */
  async store(identities: readonly string[]): Promise<void> {
    await this.secrets.set(secretKey, [...new Set([...(await this.readStored()), ...identities])].join('\n'));
    this.requests.request();
  }

  async forget(identities: readonly string[]): Promise<void> {
    const kept = (await this.readStored()).filter((identity) => !identities.includes(identity));
    await this.secrets.set(secretKey, kept.length === 0 ? undefined : kept.join('\n'));
    this.requests.request();
  }
}

/** Returns whether new backups with messages are encrypted. With an invalid setting, they fail instead. */
export function isEncryptionOn(): boolean {
  try {
    return readRecipients().length > 0;
  } catch {
    return false;
  }
}

/** @throws BackupError `invalidOption` */
function readRecipients(): string[] {
  const value = readUserSetting(recipientsSettingKey) ?? [];
  if (!Array.isArray(value) || !value.every((entry) => typeof entry === 'string')) {
    const text = t('The setting "{0}" must be a list of age public keys, which start with age1.', recipientsSettingKey);
    throw new BackupError('invalidOption', text);
  }
  return value.flatMap((entry) => parseRecipients(entry, t('The setting "{0}"', recipientsSettingKey)));
}

async function readKeyFileSetting(): Promise<string[]> {
  const value = readUserSetting(keyFileSettingKey) ?? '';
  if (value === '') return [];
  const path = typeof value === 'string' ? expandUserPath(value, pathBaseOf(undefined)) : '';
  if (!isAbsolute(path)) throw new BackupError('invalidOption', t('The path must be absolute or start with ~.'));
  return await readIdentityFile(path);
}
