import { flush, writePrivateFile } from '../../disk/privateFile';
import { emptyKeyring } from '../../encryption/keyring';
import { BackupError } from '../../errors';
import { rememberSecrets } from '../../redact';
import type { KeyTask } from '../../transfer/threads/keyTasks';
import type { TransferResult } from '../../transfer/threads/transferTasks';
import { withWorkers } from '../../transfer/threads/workerPool';
import type { WorkerThreads } from '../../transfer/threads/workerThreads';

export interface GeneratedKey {
  /** The private key. */
  identity: string;
  /** The public key. */
  recipient: string;
  /** Contents of a key file, in the format of `age-keygen`. */
  fileText: string;
}

const stream = 'the encryption key';

/** Creates a key pair. Stores nothing. */
export async function generateKey(threads: WorkerThreads): Promise<GeneratedKey> {
  const { identity, recipient } = await runInWorker(threads, { kind: 'generateKey', stream });
  rememberSecrets([identity]);
  const created = new Date().toISOString().replace(/\.\d+Z$/, 'Z');
  return { identity, recipient, fileText: `# created: ${created}\n# public key: ${recipient}\n${identity}\n` };
}

/**
 * Writes a new key to a file that only the user can read.
 *
 * @returns The public key.
 * @throws BackupError `fileAccess`, also if the file exists.
 */
export async function createKeyFile(threads: WorkerThreads, path: string): Promise<string> {
  const { recipient, fileText } = await generateKey(threads);
  await writePrivateFile(path, fileText);
  await flush(path, 'file');
  return recipient;
}

/** Returns the public key of each private key, in the same order. */
export async function recipientsOf(threads: WorkerThreads, identities: readonly string[]): Promise<string[]> {
  return identities.length === 0 ? [] : await runInWorker(threads, { kind: 'deriveRecipients', stream, identities });
}

/**
 * Encrypts a sample to the recipients, and decrypts it with the identities.
 *
 * @throws BackupError `keyRequired` if none of the identities decrypts it.
 */
export async function proveKey(
  threads: WorkerThreads,
  identities: readonly string[],
  recipients: readonly string[],
): Promise<void> {
  if (await runInWorker(threads, { kind: 'proveKey', stream, identities, recipients })) return;
  const text = `The private key does not decrypt data that is encrypted to ${recipients.join(', ')}.`;
  throw new BackupError('keyRequired', `${text} Check that it is the right key.`);
}

function runInWorker<T extends KeyTask>(threads: WorkerThreads, task: T): Promise<TransferResult<T>> {
  return withWorkers({ threads, keyring: emptyKeyring }, task.kind, (pool) => pool.run(task, () => undefined));
}
