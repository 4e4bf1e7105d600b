import { setImmediate } from 'node:timers/promises';
import type { MessageObserver } from '../archive/bytes/messageObserver';
import { SequenceRecorder } from '../archive/bytes/sequenceRecorder';
import { ContentIndexer } from '../archive/messages/contentIndexer';
import { createArchiveVerifier } from '../archive/open';
import { readChunks, readFileIdentity, type FileIdentity } from '../disk/archiveFile';
import { findMisspelling } from '../config/fields/fieldSpelling';
import { findUnreadableValue } from '../config/fields/unreadableValue';
import { withoutNullFields } from '../config/fields/withoutNullFields';
import { readCompressionFormat } from '../disk/compressionFormat';
import type { ConfigurationKind } from '../results/configurationResults';
import { BackupError, toBackupError } from '../errors';
import type { ArchiveSummary, JsonObject } from '../model';
import type { TransferProgress } from '../progress';
import { throwIfAborted } from '../util/async/abort';
import { openArchiveStream } from './archiveStream';
import { gainsFromV1 } from './gainsFromV1';
import { createArchiveHash, createInlineHash, type Sha256 } from './threads/hashThread';
import type { VerifyTask, VerifyTaskResult } from './threads/transferTasks';
import { progressIntervalMs } from './threads/workerProtocol';

interface VerifyOptions {
  observer?: MessageObserver;
  /** Receives the decrypted archive. The bytes are valid only during the call. */
  onChunk?: (bytes: Uint8Array) => void;
  /** Worker script. If set, a large archive is hashed on a separate thread. */
  workerFile?: string;
  /** Whether to compute the hash even if the task has none to compare it with. Default: true. */
  needsHash?: boolean;
}

/**
 * Reads and verifies a complete archive in the calling thread. The hash is that of the file, except that for an
 * unencrypted gzip file it covers the bytes that a server would receive.
 *
 * @throws BackupError that describes the damage and its location; `archiveMismatch` if the archive is intact but does
 * not match the manifest; `keyRequired` only if the file matches the expected hash, or there is none
 */
export async function transferVerify(
  task: VerifyTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
  { workerFile, needsHash = true, ...observers }: VerifyOptions = {},
): Promise<VerifyTaskResult> {
  // An increment must first be combined with its ancestors, so that every reader sees a complete stream.
  if (task.isIncrement === true)
    throw new BackupError(
      'internal',
      `${task.archivePath} is an increment, and was about to be read without its base.`,
    );
  const identity = await readFileIdentity(task.archivePath);
  const hash = needsHash || task.sha256 !== undefined ? await createArchiveHash(identity.size, workerFile) : undefined;
  const indexer = task.isForUpload ? new ContentIndexer() : undefined;
  try {
    const options = { identity, hash, ...(indexer && { observer: indexer }), ...observers };
    const summary = await verifyAndHashArchive(task, options, emit, signal);
    const sha256 = await hash?.digest();
    checkHash(task, sha256);
    checkConfigurations(summary);
    const verified = { summary: removeNullFields(summary), identity };
    if (
      !indexer ||
      !gainsFromV1({ ...summary, isEncrypted: (await readCompressionFormat(task.archivePath)) === 'age' })
    )
      return { ...verified, sha256 };
    return { ...verified, sha256, convertible: { ...verified, ...indexer.endContent(summary) } };
  } catch (error) {
    if (toBackupError(error).code === 'keyRequired') await checkCiphertext(task, identity, emit, signal);
    throw error;
  } finally {
    hash?.dispose();
  }
}

async function verifyAndHashArchive(
  task: VerifyTask,
  { identity, hash, observer, onChunk }: VerifyOptions & { identity: FileIdentity; hash: Sha256 | undefined },
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
): Promise<ArchiveSummary> {
  const recorder = task.listsSequences ? new SequenceRecorder() : undefined;
  const verifier = createArchiveVerifier({
    ...(task.anyStream === true ? {} : { stream: task.stream }),
    ...(task.sent === undefined ? {} : { sent: task.sent }),
    observer: observer ?? recorder,
  });
  let chunks = 0;
  const yieldTimer = new YieldTimer();
  const archive = await openArchiveStream(task.archivePath, identity, signal, { inPlace: true, hash });
  const report = () => {
    const { archiveBytes } = verifier;
    const progress = { bytes: archive.fileBytes, total: identity.size, archiveBytes, chunks };
    emit({ stream: task.stream, phase: 'verify', ...progress });
  };
  for await (const bytes of archive.chunks) {
    onChunk?.(bytes);
    for (let at = 0; at < bytes.length;) {
      at = verifier.writeChunk(bytes, at);
      if (!yieldTimer.checkAndResetIfDue()) continue;
      report();
      await setImmediate();
      throwIfAborted(signal, `Verifying ${task.archivePath}`);
    }
    chunks += 1;
    report();
  }
  const summary = verifier.end();
  const sequences = recorder?.end(summary.messages);
  return sequences ? { ...summary, sequences } : summary;
}

/** Decides when to yield to the event loop, so that aborts are received and progress is delivered. */
class YieldTimer {
  private lastYieldTime = performance.now();

  checkAndResetIfDue(): boolean {
    const now = performance.now();
    if (now - this.lastYieldTime < progressIntervalMs) return false;
    this.lastYieldTime = now;
    return true;
  }
}

/** Rejects configurations in the archive that a server would parse differently than this code does, or not at all. */
function checkConfigurations({ format, config, consumers }: ArchiveSummary): void {
  // Allow unknown enum values only in V2 archives. Server 2.14 was the last to write V1, so every enum value in a V1
  // archive is known.
  if (config !== undefined) checkConfiguration('stream', config, 'stream', format === 'v2');
  for (const consumer of consumers) {
    checkConfiguration('consumer', consumer.config, `consumer ${consumer.name}`, format === 'v2');
  }
}

function checkConfiguration(
  kind: ConfigurationKind,
  config: JsonObject,
  ownerLabel: string,
  allowUnknownEnumValues: boolean,
): void {
  const misspelling = findMisspelling(kind, config);
  if (misspelling !== undefined)
    throw new BackupError('archiveDamaged', `The archive's ${ownerLabel} ${misspelling.message}`);
  const field = findUnreadableValue(kind, config, allowUnknownEnumValues);
  if (field === undefined) return;
  const text = `The archive's ${ownerLabel} has a value for "${field}" that no server can read. Use another backup.`;
  throw new BackupError('archiveDamaged', text);
}

/**
 * Removes null values from the configurations, which a hand-written archive may contain, so that later code does not
 * have to handle them.
 */
export function removeNullFields(summary: ArchiveSummary): ArchiveSummary {
  const { config, consumers } = summary;
  return {
    ...summary,
    ...(config === undefined ? {} : { config: withoutNullFields(config) }),
    consumers: consumers.map((consumer) => ({ ...consumer, config: withoutNullFields(consumer.config) })),
  };
}

/** Compares a file that no key decrypts with the manifest. A damaged header looks like the header for another key. */
async function checkCiphertext(
  { archivePath, stream, sha256 }: VerifyTask,
  identity: FileIdentity,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
): Promise<void> {
  if (sha256 === undefined) return;
  const hash = createInlineHash();
  let bytes = 0;
  for await (const chunk of readChunks(archivePath, { signal, identity, inPlace: true })) {
    hash.update(chunk);
    bytes += chunk.length;
    emit({ stream, phase: 'verify', bytes, total: identity.size, archiveBytes: bytes, chunks: 0 });
  }
  const actual = await hash.digest();
  if (actual === sha256) return;
  const text = `${archivePath} is damaged: its SHA-256 is ${actual}, but the manifest lists ${sha256}.`;
  throw new BackupError('archiveDamaged', `${text} Use another backup.`);
}

function checkHash(task: VerifyTask, sha256: string | undefined): void {
  if (task.sha256 === undefined || task.sha256 === sha256) return;
  throw new BackupError(
    'archiveMismatch',
    `${task.archivePath} is intact, but it is not the file that this backup wrote: its SHA-256 is ${sha256}, but ` +
      `the manifest lists ${task.sha256}.`,
    { path: task.archivePath },
  );
}
