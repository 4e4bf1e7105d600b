import { configureKeyring, parseRecipients, readIdentityFile, readRecipientsFile, recipientsOf } from '../engine';
import { workerFile } from './installation';
import { resolveLocalPath, type Invocation } from './readArguments';

/**
 * Gives the engine the keys that the flags specify.
 *
 * @throws BackupError `invalidOption`, `fileAccess`
 */
export async function loadKeys({ flags }: Invocation): Promise<void> {
  const readFiles = async (flag: 'identity' | 'recipients-file', read: (path: string) => Promise<string[]>) => {
    const paths = (flags[flag] ?? []).map((path) => resolveLocalPath(path, 'read', `--${flag}`));
    return (await Promise.all(paths.map(read))).flat();
  };
  const identities = await readFiles('identity', readIdentityFile);
  const recipients = [
    ...(flags.recipient ?? []).flatMap((text) => parseRecipients(text, '--recipient')),
    ...(await readFiles('recipients-file', readRecipientsFile)),
  ];
  let ownRecipients: Promise<string[]> | undefined;
  configureKeyring({
    recipients: () => Promise.resolve(recipients),
    ownRecipients: async () =>
      identities.length === 0 ? [] : await (ownRecipients ??= recipientsOf(workerFile, identities)),
    identities: () => Promise.resolve(identities),
    missingKeyHint: "Specify a matching private key with --identity. The set's manifest.json lists its public keys.",
  });
}
