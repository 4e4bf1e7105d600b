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

/**
 * Creates the keyring that the flags specify. Its first use reads all key files, and fails if any is unreadable. No file
 * is read again, so each can be a pipe.
 */
export function createKeyring(invocation: Invocation, threads: WorkerThreads, signal: AbortSignal): Keyring {
  let keys: Promise<Keys> | undefined;
  let ownRecipients: Promise<string[]> | undefined;
  const load = () => (keys ??= readKeys(invocation, signal));
  return {
    recipients: async () => (await load()).recipients,
    identities: async () => (await load()).identities,
    ownRecipients: () => (ownRecipients ??= load().then(({ identities }) => recipientsOf(threads, identities))),
    missingKeyHint: "Specify a matching private key with --identity. The set's manifest.json lists its public keys.",
  };
}

/** @throws BackupError `invalidOption`, `fileAccess`, `limitExceeded`, `cancelled` */
async function readKeys({ flags }: Invocation, signal: AbortSignal): Promise<Keys> {
  const readFiles = async (flag: 'identity' | 'recipients-file', read: typeof readIdentityFile) => {
    const keys: string[][] = [];
    // One at a time, so that a pipe that is still open cannot keep the process alive after another file has failed.
    for (const path of flags[flag] ?? [])
      keys.push(await read(resolveLocalPath(path, `--${flag}`), { allowPipes: true, signal }));
    return keys.flat();
  };
  return {
    identities: await readFiles('identity', readIdentityFile),
    recipients: [
      ...(flags.recipient ?? []).flatMap((text) => parseRecipients(text, '--recipient')),
      ...(await readFiles('recipients-file', readRecipientsFile)),
    ],
  };
}
