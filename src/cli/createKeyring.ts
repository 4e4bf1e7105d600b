import {
  parseRecipients,
  readIdentityFile,
  readRecipientsFile,
  recipientsOf,
  type Keyring,
  type WorkerThreads,
} from '../engine';
import { resolveLocalPath, type Invocation } from './readArguments';

interface Keys {
  identities: string[];
  recipients: string[];
}

/** Creates the keyring that the flags specify. Its first use reads all key files, and fails if any is unreadable. */
export function createKeyring(invocation: Invocation, threads: WorkerThreads): Keyring {
  let keys: Promise<Keys> | undefined;
  let ownRecipients: Promise<string[]> | undefined;
  const load = () => (keys ??= readKeys(invocation));
  return {
    recipients: async () => (await load()).recipients,
    identities: async () => (await load()).identities,
    ownRecipients: async () => {
      const { identities } = await load();
      return identities.length === 0 ? [] : await (ownRecipients ??= recipientsOf(threads, identities));
    },
    missingKeyHint: "Specify a matching private key with --identity. The set's manifest.json lists its public keys.",
  };
}

/** @throws BackupError `invalidOption`, `fileAccess` */
async function readKeys({ flags }: Invocation): Promise<Keys> {
  const readFiles = async (flag: 'identity' | 'recipients-file', read: (path: string) => Promise<string[]>) => {
    const paths = (flags[flag] ?? []).map((path) => resolveLocalPath(path, 'read', `--${flag}`));
    return (await Promise.all(paths.map(read))).flat();
  };
  return {
    identities: await readFiles('identity', readIdentityFile),
    recipients: [
      ...(flags.recipient ?? []).flatMap((text) => parseRecipients(text, '--recipient')),
      ...(await readFiles('recipients-file', readRecipientsFile)),
    ],
  };
}
