import {
  BackupError,
  isBackupError,
  parseRecipients,
  readIdentityFile,
  readRecipientsFile,
  recipientsOf,
  type Keyring,
  type WorkerThreads,
} from '../engine';
import { withFinalPeriod } from '../engine/helpers';
import { listAcceptedFlags } from './commandTable';
import { resolveLocalPath, type Invocation } from './readArguments';
import { originOf } from './readVariables';

interface Keys {
  identities: string[];
  recipients: string[];
}

/**
 * Creates the keyring that the flags and variables specify. Its first use reads all key files, and fails if any is unreadable.
 * Only the identity of a variable waits until something is encrypted. No file is read again, so each can be a pipe.
 */
export function createKeyring(invocation: Invocation, threads: WorkerThreads, signal: AbortSignal): Keyring {
  const { flags, variables } = invocation;
  let keys: Promise<Keys> | undefined;
  let lateIdentities: Promise<string[]> | undefined;
  let ownRecipients: Promise<string[]> | undefined;
  const load = () => (keys ??= readKeys(invocation, signal));
  const identities = async () =>
    variables.identity === undefined
      ? (await load()).identities
      : await (lateIdentities ??= readFiles('identity', [variables.identity], invocation, signal));
  const isHeldBack = () => variables.identity !== undefined && (lateIdentities === undefined || flags['no-encryption']);
  return {
    recipients: async () => (await load()).recipients,
    identities,
    ownRecipients: async () =>
      isHeldBack() ? [] : await (ownRecipients ??= identities().then((own) => recipientsOf(threads, own))),
    missingKeyHint: `Specify a matching private key with ${originOf('identity', variables)}. The set's manifest.json lists its public keys.`,
  };
}

/** @throws BackupError `invalidOption`, `fileAccess`, `limitExceeded`, `cancelled` */
async function readKeys(invocation: Invocation, signal: AbortSignal): Promise<Keys> {
  const { command, flags } = invocation;
  const recipientFiles = listAcceptedFlags(command).includes('recipients-file') ? flags['recipients-file'] : [];
  return {
    identities: await readFiles('identity', flags.identity, invocation, signal),
    recipients: [
      ...(flags.recipient ?? []).flatMap((text) => parseRecipients(text, '--recipient')),
      ...(await readFiles('recipients-file', recipientFiles, invocation, signal)),
    ],
  };
}

async function readFiles(
  flag: 'identity' | 'recipients-file',
  paths: readonly string[] | undefined,
  { variables }: Invocation,
  signal: AbortSignal,
): Promise<string[]> {
  const read = flag === 'identity' ? readIdentityFile : readRecipientsFile;
  const origin = originOf(flag, variables);
  const keys: string[] = [];
  try {
    // One at a time, so that a pipe that is still open cannot keep the process alive after another file has failed.
    for (const path of paths ?? [])
      keys.push(...(await read(resolveLocalPath(path, origin), { allowPipes: true, signal })));
    return keys;
  } catch (error) {
    if (!isBackupError(error) || signal.aborted || variables[flag] === undefined) throw error;
    throw new BackupError(error.code, `${withFinalPeriod(error.message)} The path comes from ${origin}.`, error);
  }
}
