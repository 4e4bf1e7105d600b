import { existsSync } from 'node:fs';
import { workspace } from 'vscode';
import { messageOf, parseIdentities, parseRecipients, readIdentityFile, type SetEncryption } from '../../../engine';
import { escapeInvisible, isInsideFolder } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import { readSchedules } from '../../services/schedules/scheduleSetting';
import type { EncryptionKeys } from '../../services/storage/encryptionKeys';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';
import {
  confirm,
  pickMany,
  pickOne,
  promptForText,
  runPromptSteps,
  type Step,
  type TextStep,
} from '../../ui/questions/ask';
import { endBackNavigation } from '../../ui/questions/backNavigation';
import { showModal } from '../../ui/questions/dialogs';
import { showSaveDialog } from '../../ui/questions/saveDialog';
import { resolveWorkspacePath } from '../options/pathOptions';

/** Adds a key that new backups are encrypted to. Existing recipients and private keys are kept. */
export async function setUpEncryption(keys: EncryptionKeys, sets: BackupSets, notifier: Notifier): Promise<void> {
  const existingCount = (await keys.recipients()).length;
  const question =
    existingCount === 0
      ? t('Which key should new backups be encrypted to?')
      : t('New backups are encrypted to {0}. Which key do you want to add?', countOf(existingCount, 'key'));
  const addKey = await pickOne(t('Set Up Encryption'), question, [
    { label: t('Create a new key…'), detail: t('You save it in a file.'), value: () => addNewKey(keys, sets) },
    { label: t('Use a key file…'), detail: t('A file from age-keygen.'), value: () => addKeyFile(keys) },
    {
      label: t('Use a public key…'),
      detail: t("A colleague's key, or a key that is kept offline."),
      value: () => addPublicKey(keys),
    },
  ]);
  if ((await addKey?.()) !== true) return;
  const { length } = await keys.recipients();
  if (length > 1) return notifier.info(t('New backups are encrypted to {0} keys. Any one of them decrypts.', length));
  notifier.info(
    t(
      'New backups are encrypted and cannot be restored without the private key; existing backups are unchanged. Keep a copy of the key away from this computer, and add a second key.',
    ),
    createCommandAction(t('Add Second Key…'), 'setUpEncryption'),
  );
}

async function addNewKey(keys: EncryptionKeys, sets: BackupSets): Promise<boolean> {
  endBackNavigation();
  const path = await chooseNewKeyPath(sets);
  if (path === undefined) return false;
  await keys.useKeyFile(path, await keys.createKeyFile(path));
  return true;
}

async function chooseNewKeyPath(sets: BackupSets): Promise<string | undefined> {
  const chooseAgain = t('Choose Another File…');
  const saveHere = t('Save Here');
  const exposedFolders = [
    ...(workspace.workspaceFolders ?? []).map(({ uri }) => uri.fsPath),
    ...sets.folders().map(({ path }) => path),
    ...readSchedules().schedules.map(({ directory }) => directory),
  ];
  for (;;) {
    const path = await showSaveDialog(t('Save the private key'), 'jetstream-backup-key.txt');
    if (path === undefined) return undefined;
    let answer: string | undefined = saveHere;
    if (existsSync(path)) {
      const detail = t('It is not overwritten, because it may be the only key of existing backups.');
      answer = await showModal('warning', t('{0} already exists.', escapeInvisible(path)), detail, chooseAgain);
    } else if (exposedFolders.some((folder) => isInsideFolder(folder, path))) {
      const question = t('Save the private key inside the workspace or a backup folder?');
      const detail = t('The key could be committed to Git, or be copied or lost together with the backups.');
      answer = await showModal('warning', question, detail, chooseAgain, saveHere);
    }
    if (answer !== chooseAgain) return answer === undefined ? undefined : path;
  }
}

async function addKeyFile(keys: EncryptionKeys): Promise<boolean> {
  const prompt = t("Path of the key file. The key is copied to VS Code's secret storage.");
  const text = await promptForCheckedText({ prompt, file: true }, (path) => readIdentityFile(resolveKeyPath(path)));
  if (text !== undefined) await keys.useKeyFile(resolveKeyPath(text));
  return text !== undefined;
}

async function addPublicKey(keys: EncryptionKeys): Promise<boolean> {
  const parse = (text: string) => parseRecipients(text, t('The text'));
  const text = await promptForCheckedText({ prompt: t('Public key, which starts with age1') }, parse);
  if (text === undefined) return false;
  const question = t('Encrypt backups without a private key in VS Code?');
  const detail = t(
    'VS Code cannot check that the private key exists. Until you add it, you cannot restore these backups, or replace, purge or delete a stream with a safety backup.',
  );
  const hasKey = await keys.hasKeyFor([...(await keys.recipients()), ...parse(text)]);
  if (!hasKey && !(await confirm(question, detail, t('Encrypt')))) return false;
  await keys.addRecipients(parse(text));
  return true;
}

/** Prompts for a text until `check` accepts it without throwing. */
async function promptForCheckedText(
  step: Pick<TextStep, 'prompt' | 'file'>,
  check: (text: string) => unknown,
): Promise<string | undefined> {
  const validate = (text: string) => new Promise((resolve) => resolve(check(text))).then(() => undefined, messageOf);
  return await promptForText(t('Set Up Encryption'), { ...step, validate });
}

/** Prompts for the private key of an encrypted set, unless it is available. Returns false if the user cancels. */
export async function ensurePrivateKey(keys: EncryptionKeys, { recipients }: SetEncryption): Promise<boolean> {
  const question = t('The backup is encrypted. Where is its private key?');
  return (await keys.hasKeyFor(recipients)) || (await promptForPrivateKey(keys, recipients, question));
}

/**
 * Prompts for the private key that a safety backup requires, unless it is available or encryption is off. Returns false if
 * the user cancels.
 *
 * @throws BackupError `invalidOption` if the setting of the recipients is invalid.
 */
export async function ensureSafetyKey(keys: EncryptionKeys): Promise<boolean> {
  const recipients = await keys.recipients();
  if (recipients.length === 0 || (await keys.hasKeyFor(recipients))) return true;
  return await promptForPrivateKey(
    keys,
    recipients,
    t('The safety backup will be encrypted. Where is its private key?'),
  );
}

/**
 * Prompts for a private key and stores it. Returns false if the user cancels.
 *
 * @param required Public keys, one of which the private key must belong to.
 */
export async function promptForPrivateKey(
  keys: EncryptionKeys,
  required?: readonly string[],
  question = t('Where is the private key?'),
): Promise<boolean> {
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
    prompt: question,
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
function resolveKeyPath(text: string): string {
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
