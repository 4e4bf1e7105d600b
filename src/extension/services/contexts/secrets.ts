import type { Disposable, SecretStorage } from 'vscode';
import { BackupError, parseJson, type ContextFile, rememberSecrets } from '../../../engine';
import { t } from '../../ui/l10n';

/** The fields of a context that may be kept here instead of in its file. */
export const secretFields = ['password', 'token', 'user_seed'] as const;

export type KeptSecrets = Partial<Record<(typeof secretFields)[number], string>>;

const keyPrefix = 'context:';

/** What is stored: the secrets, and what the file said when they were given. */
interface Kept {
  of: string;
  secrets: KeptSecrets;
}

/**
 * Secrets of contexts that are kept in this VS Code only (its SecretStorage) and not in the context's file. They belong
 * to the addresses and the user that they were typed for: a file that was changed since does not get them.
 */
export class ContextSecrets {
  /** What is stored, as this window read or wrote it last. */
  private readonly seen = new Map<string, string | undefined>();

  constructor(private readonly storage: Pick<SecretStorage, 'get' | 'store' | 'delete' | 'onDidChange'>) {}

  /** Tells the path of each context for which another window keeps something else from now on. */
  onDidChangeElsewhere(listener: (path: string) => void): Disposable {
    return this.storage.onDidChange(async ({ key }) => {
      if (!key.startsWith(keyPrefix)) return;
      // Why it cannot be read is told to who needs it.
      const kept = await this.storage.get(key).then(undefined, () => undefined);
      if (kept === this.seen.get(key)) return;
      listener(key.slice(keyPrefix.length));
    });
  }

  async save(path: string, file: ContextFile, secrets: KeptSecrets): Promise<void> {
    const kept: Kept = { of: identityOf(file), secrets };
    const text = JSON.stringify(kept);
    this.seen.set(keyOf(path), text);
    await this.storage.store(keyOf(path), text);
  }

  async forget(path: string): Promise<void> {
    this.seen.delete(keyOf(path));
    await this.storage.delete(keyOf(path));
  }

  /**
   * What is kept here for a context that is edited, and that its file lacks. Where the file is no longer the one that a
   * secret was typed for, that is empty: else whoever saves the form as it is would give it to another server.
   */
  async of(path: string, file: ContextFile): Promise<KeptSecrets> {
    const kept = await this.read(path);
    if (kept === undefined) return {};
    const isSame = kept.of === identityOf(file);
    return Object.fromEntries(lackedBy(file, kept).map((field) => [field, isSame ? kept.secrets[field] : '']));
  }

  /**
   * The context's file with the secrets that are kept here filled in. What the file itself holds comes first.
   *
   * @throws BackupError `invalidContext` where the file is no longer the one that they were typed for
   */
  async complete(name: string, path: string, file: ContextFile): Promise<ContextFile> {
    const kept = await this.read(path);
    if (kept === undefined) return file;
    const missing = lackedBy(file, kept);
    if (missing.length === 0) return file;
    if (kept.of !== identityOf(file)) {
      const message = t(
        'The file of context "{0}" was changed after its {1} was typed into VS Code.',
        name,
        missing.join(', '),
      );
      throw new BackupError('invalidContext', t('{0} Edit the context and type it again.', message), { context: name });
    }
    return { ...file, ...Object.fromEntries(missing.map((field) => [field, kept.secrets[field]])) };
  }

  private async read(path: string): Promise<Kept | undefined> {
    const text = await this.storage.get(keyOf(path));
    this.seen.set(keyOf(path), text);
    if (text === undefined) return undefined;
    const kept = parseJson(text) as unknown as Kept;
    rememberSecrets(Object.values(kept.secrets));
    return kept;
  }
}

/** What the file itself holds comes first. */
function lackedBy(file: ContextFile, { secrets }: Kept): (keyof KeptSecrets)[] {
  return secretFields.filter((field) => secrets[field] !== undefined && !file[field]);
}

function keyOf(path: string): string {
  return `${keyPrefix}${path}`;
}

/** Who the secrets are for: the servers, the way to them, and the user. */
function identityOf(file: ContextFile): string {
  const { url, user, user_jwt, creds, nkey, nsc, ca, tls_first } = file;
  return JSON.stringify([url, user, user_jwt, creds, nkey, nsc, ca, tls_first].map((each) => each || ''));
}
