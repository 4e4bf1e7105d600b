import { messageOf, parseIdentities, readIdentityFile, type SetEncryption } from '../../../engine';
import type { EncryptionKeys } from '../../services/storage/encryptionKeys';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { confirm, pickMany, runPromptSteps, type Step } from '../../ui/questions/ask';
import { endBackNavigation } from '../../ui/questions/backNavigation';
import { resolveWorkspacePath } from '../options/readOptions';

/** Prompts for the private key of an encrypted set, unless it is available. Returns false if the user cancels. */
export async function ensurePrivateKey(keys: EncryptionKeys, { recipients }: SetEncryption): Promise<boolean> {
  return (await keys.hasKeyFor(recipients)) || (await promptForPrivateKey(keys, recipients));
}

/**
 * Prompts for a private key and stores it. Returns false if the user cancels.
 *
 * @param required Public keys, one of which the private key must belong to.
 */
export async function promptForPrivateKey(keys: EncryptionKeys, required?: readonly string[]): Promise<boolean> {
  const hasRecipients = (await keys.recipients().catch(() => undefined))?.length !== 0;
  let isFile = true;
  let entered = '';
  const read = async (text: string) =>
    isFile ? await readIdentityFile(resolveKeyPath(text)) : parseIdentities(text, t('The pasted text'));
  const validate = async (text: string) => {
    try {
      const recipients = await keys.recipientsOf(await read(text));
      if (required === undefined || recipients.some((each) => required.includes(each))) return undefined;
      return t('This key does not decrypt the backup, which is encrypted to {0}.', required.join(', '));
    } catch (error) {
      return messageOf(error);
    }
  };
  const sourceStep = (): Step => ({
    kind: 'pick',
    prompt: required ? t('The backup is encrypted. Where is its private key?') : t('Where is the private key?'),
    choices: [
      { label: t('In a key file'), value: true },
      { label: t('Paste the key'), value: false },
    ],
    active: isFile,
    apply: (value: boolean) => (isFile = value),
  });
  const keyStep = (): Step => ({
    kind: 'text',
    prompt: [
      isFile
        ? t("Path of the key file. The key is copied to VS Code's secret storage.")
        : t("Private key, which starts with AGE-SECRET-KEY-. It is saved in VS Code's secret storage."),
      ...(hasRecipients ? [] : [t('New safety backups will be encrypted to it. Other backups stay unencrypted.')]),
    ].join(' '),
    file: isFile,
    secret: !isFile,
    validate,
    apply: (text) => (entered = text.trim()),
  });
  if (!(await runPromptSteps(t('Add Private Key'), () => [sourceStep(), keyStep()]))) return false;
  endBackNavigation();
  await keys.store(await read(entered));
  return true;
}

/** Resolves the path that the user typed for a key file. @throws BackupError `invalidOption` */
export function resolveKeyPath(text: string): string {
  return resolveWorkspacePath(text, t('key file'));
}

/** Removes the private keys that the user selects from SecretStorage. Each is shown by its public key. */
export async function forgetPrivateKeys(keys: EncryptionKeys, notifier: Notifier): Promise<void> {
  const stored = await keys.readStored();
  if (stored.length === 0) return notifier.info(t("No private keys are saved in VS Code's secret storage."));
  const inUse = await keys.recipients().catch((): string[] => []);
  const otherUse = inUse.length === 0 ? t('safety backups are encrypted to this key') : '';
  const recipients = await Promise.all(stored.map(async (identity) => (await keys.recipientsOf([identity])).join()));
  const choices = recipients.map((label, value) => ({
    label,
    description: inUse.includes(label) ? t('new backups are encrypted to this key') : otherUse,
    value,
  }));
  const chosen = await pickMany(t('Forget Private Keys'), t('Forget the private keys of which public keys?'), choices);
  if (chosen === undefined) return;
  const question = t('Forget {0}?', countOf(chosen.length, 'private key'));
  const detail = t(
    'Backups that are encrypted to a key cannot be restored without it. Check that you have another copy.',
  );
  if (await confirm(question, detail, t('Forget')))
    await keys.forget(stored.filter((_, index) => chosen.includes(index)));
}
