import type { Disposable, SecretStorage } from 'vscode';
import { BackupError, type ContextFile } from '../../../engine';
import { parseJson, rememberSecrets } from '../../../engine/helpers';
import { t } from '../../ui/l10n';

/** Context fields that can be stored in VS Code's secret storage instead of the context file. */
export const secretFields = ['password', 'token', 'user_seed'] as const;

export type StoredSecrets = Partial<Record<(typeof secretFields)[number], string>>;

const keyPrefix = 'context:';

/** The stored record: the secrets, and the identity of the context file at the time they were entered. */
interface SecretRecord {
  of: string;
  secrets: StoredSecrets;
}

/**
 * Context secrets that are stored only in VS Code's SecretStorage and not in the context file. They are bound to the
 * addresses and user for which they were entered, and are not used if the file has changed since.
 */
export class ContextSecrets {
  /** Stored values as this window last read or wrote them. */
  private readonly seen = new Map<string, string | undefined>();

  constructor(private readonly storage: Pick<SecretStorage, 'get' | 'store' | 'delete' | 'onDidChange'>) {}

  /** Calls the listener with the path of each context whose secrets another window changes. */
  onDidChangeElsewhere(listener: (path: string) => void): Disposable {
    return this.storage.onDidChange(async ({ key }) => {
      if (!key.startsWith(keyPrefix)) return;
      // Ignore read errors here. They are reported to the caller that needs the secret.
      const kept = await this.storage.get(key).then(undefined, () => undefined);
      if (kept === this.seen.get(key)) return;
      listener(key.slice(keyPrefix.length));
    });
  }

  async save(path: string, file: ContextFile, secrets: StoredSecrets): Promise<void> {
    const kept: SecretRecord = { of: identityOf(file), secrets };
    const text = JSON.stringify(kept);
    this.seen.set(keyOf(path), text);
    await this.storage.store(keyOf(path), text);
  }

  async forget(path: string): Promise<void> {
    this.seen.delete(keyOf(path));
    await this.storage.delete(keyOf(path));
  }

  /**
   * Returns the stored secrets that are missing from the file of a context being edited. If the file no longer matches
   * the one that a secret was entered for, the secret is empty. Otherwise, saving the form unchanged would send it to a
   * different server.
   */
  async of(path: string, file: ContextFile): Promise<StoredSecrets> {
    const kept = await this.read(path);
    if (kept === undefined) return {};
    const isSame = kept.of === identityOf(file);
    return Object.fromEntries(fieldsMissingFrom(file, kept).map((field) => [field, isSame ? kept.secrets[field] : '']));
  }

  /**
   * Returns the context file with the stored secrets filled in. Values in the file take precedence.
   *
   * @throws BackupError `invalidContext` if the file no longer matches the one that the secrets were entered for.
   */
  async complete(name: string, path: string, file: ContextFile): Promise<ContextFile> {
    const kept = await this.read(path);
    if (kept === undefined) return file;
    const missing = fieldsMissingFrom(file, kept);
    if (missing.length === 0) return file;
    if (kept.of !== identityOf(file)) {
      const message = t(
        'The file for context "{0}" has changed since you entered its {1} in VS Code.',
        name,
        missing.join(', '),
      );
      throw new BackupError('invalidContext', t('{0} Edit the context and enter the credentials again.', message), {
        context: name,
      });
    }
    return { ...file, ...Object.fromEntries(missing.map((field) => [field, kept.secrets[field]])) };
  }

  private async read(path: string): Promise<SecretRecord | undefined> {
    const text = await this.storage.get(keyOf(path));
    this.seen.set(keyOf(path), text);
    if (text === undefined) return undefined;
    const kept = parseJson(text) as unknown as SecretRecord;
    rememberSecrets(Object.values(kept.secrets));
    return kept;
  }
}

/** Returns the stored secret fields that the file does not set. Values in the file take precedence. */
function fieldsMissingFrom(file: ContextFile, { secrets }: SecretRecord): (keyof StoredSecrets)[] {
  return secretFields.filter((field) => secrets[field] !== undefined && !file[field]);
}

function keyOf(path: string): string {
  return `${keyPrefix}${path}`;
}

/** Returns a string that identifies what the secrets are valid for: the servers, the TLS settings and the user. */
function identityOf(file: ContextFile): string {
  const { url, user, user_jwt, creds, nkey, nsc, ca, tls_first } = file;
  return JSON.stringify([url, user, user_jwt, creds, nkey, nsc, ca, tls_first].map((each) => each || ''));
}
