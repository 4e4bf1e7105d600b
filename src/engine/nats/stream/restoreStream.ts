import { BackupError, isBackupError, toBackupError } from '../../errors';
import type { JsonObject, StreamInfo } from '../../model';
import { onAbort, withTimeout } from '../../util/async/abort';
import { stringifyJson } from '../../util/json/losslessJson';
import { readReply } from '../api/apiRequest';
import { isStalledRestore, isUnknownArchiveFormat } from '../api/serverTexts';
import { toNatsError } from '../connection/requestErrors';
import type { ServerConnection } from '../connection/serverConnection';
import { isApiReply } from '../connection/serverRequest';
import { textOf, toStreamInfo } from '../api/replies';
import type { ServerRules } from '../api/serverRules';
import { parseSnapshotSubject, withoutDomain, type Subject } from '../connection/subject';
import { UploadWindow } from './uploadWindow';

interface RestoreUpload {
  stream: string;
  /** Configuration of the restored stream. */
  config: JsonObject;
  /** Stream state announced by the snapshot. Servers use it only to recognize the request as a restore. */
  state: JsonObject;
  /** Timeout for an acknowledgment while chunks are in flight, in milliseconds. Default: 30,000. */
  idleTimeoutMs?: number;
  /** Timeout for the server's reply to an aborted restore, in milliseconds. Default: 1000. */
  abortReplyTimeoutMs?: number;
}

/** The source of the data to upload. */
export interface UploadSource {
  /**
   * Returns the next chunk of 1 to `chunkSize` bytes, or undefined at the end. The bytes must stay unchanged until they
   * are acknowledged. To bridge a slow read, {@link restoreStream} holds some data back, so that the server does not
   * time out.
   */
  next(): Promise<Uint8Array | undefined>;
  /**
   * Throws if the data that was read differs from what was verified. Called after all reads, before the last chunk is
   * sent.
   */
  checkSent(): void;
  /**
   * Number of bytes after which the server creates the stream, while the upload continues. Undefined if only the last
   * chunk creates it.
   */
  readonly streamCreatedAfterBytes?: number | undefined;
  /**
   * For a cluster: bytes that can safely be sent any number of times before the first chunk. See
   * {@link UploadWindow.probeUntilAcknowledged}.
   */
  readonly probe?: Uint8Array | undefined;
}

/**
 * The progress of a restore. Each step is reported before it is taken, so the server is never further along than
 * reported:
 * - `asked`: the request was sent.
 * - `accepted`: the server accepted it.
 * - `made`: enough data was sent for the server to create the stream.
 * - `last`: the last chunk was sent. From 2.12.6 on, the stream is then complete and is kept even if no end marker
 *   follows.
 */
export type UploadStage = 'asked' | 'accepted' | 'made' | 'last';

interface RestoreListener {
  reached(step: UploadStage): void;
  /** Called with the total bytes and chunks that the server has acknowledged. */
  uploaded(bytes: number, chunks: number): void;
  /**
   * Called with the server's error reply to an aborted restore. Its cause may predate the local reason for the abort.
   */
  refused(error: BackupError): void;
  /** Resolves when no conflicting restore is in progress. Undefined if the server supports concurrent restores. */
  turn?(): Promise<void>;
}

/**
 * Timeout for the reply to the end marker, which the server sends only after it has recovered the stream. The NATS CLI
 * waits equally long.
 */
const recoverTimeoutMs = 60 * 60_000;
const requestTimeoutMs = 60_000;
/** Default timeout for an acknowledgment while chunks are in flight. */
const defaultIdleTimeoutMs = 30_000;
/** Default timeout for the reply to an abort. The server detects an abandoned upload by itself after 5 s. */
const defaultAbortReplyTimeoutMs = 1000;
/**
 * Maximum time in milliseconds to wait for the restore lock after the restore request was sent. After a longer wait the
 * request is repeated, because the server drops an idle restore after 5 s.
 */
const maxEarlyRequestAgeMs = 2500;

/**
 * Restores one stream. The connection must not reconnect, because the server expects the chunks in order from one
 * connection and cannot detect a lost one. Other transfers may share the connection.
 *
 * The last chunk completes the stream, so it is held back until all data is verified. The end marker follows
 * immediately.
 *
 * @returns The stream state from the server's reply, and the server's time if it reports one (2.10+).
 * @throws BackupError, `cancelled` on abort. The steps reported to the listener determine what may remain on the
 * server.
 */
export async function restoreStream(
  connection: ServerConnection,
  rules: ServerRules,
  upload: RestoreUpload,
  source: UploadSource,
  listener: RestoreListener,
  signal?: AbortSignal,
): Promise<StreamInfo & { time: string }> {
  const operation = `Restoring stream ${upload.stream}`;
  const failure = new FailureTracker(connection, operation, signal);
  const idleTimeoutMs = upload.idleTimeoutMs ?? defaultIdleTimeoutMs;
  const abortReplyTimeoutMs = upload.abortReplyTimeoutMs ?? defaultAbortReplyTimeoutMs;
  const window = new UploadWindow(connection, { ...rules.restoreWindow, idleTimeoutMs }, operation);
  failure.watchSubjects(window.replySubject);
  const pending: { answer?: Promise<Subject>; subject?: Subject | undefined } = {};
  let step: UploadStage = 'asked';
  const reached = (next: UploadStage) => listener.reached((step = next));
  const sendRequest = async () => {
    reached('asked');
    pending.subject = undefined;
    pending.answer = requestRestore(connection, upload, operation, failure);
    const subject = await failure.race(
      withTimeout(pending.answer, requestTimeoutMs, () => requestTimeoutError(operation)),
    );
    failure.watchSubjects(subject);
    pending.subject = subject;
    reached('accepted');
    return subject;
  };
  const waitForLock = async () => await failure.race(listener.turn?.() ?? Promise.resolve());
  try {
    if (!rules.allowsEarlyRestoreRequest) await waitForLock();
    let subject = await sendRequest();
    if (rules.allowsEarlyRestoreRequest) {
      const waitStartedAt = performance.now();
      await waitForLock();
      if (performance.now() - waitStartedAt > maxEarlyRequestAgeMs) {
        await abortRestore(connection, subject, step, operation, abortReplyTimeoutMs);
        subject = await sendRequest();
      }
    }
    const lastChunk = await sendAllButLast(window, subject, source, { ...listener, reached }, failure);
    source.checkSent();
    reached('last');
    if (lastChunk !== undefined) await failure.race(window.send(subject, lastChunk.piece, lastChunk.acknowledged));
    const reply = readReply(await failure.race(window.sendEnd(subject, recoverTimeoutMs)), operation);
    return { ...toStreamInfo(reply), time: textOf(reply['ts']) };
  } catch (thrown) {
    const error = toBackupError(thrown);
    window.stop(error);
    if (pending.subject === undefined && pending.answer !== undefined && error.code === 'cancelled') {
      const subject = await waitForLateReply(pending.answer, abortReplyTimeoutMs, listener);
      if (subject !== undefined) {
        pending.subject = subject;
        reached('accepted');
      }
    }
    if (pending.subject !== undefined) {
      const rejection = await abortRestore(connection, pending.subject, step, operation, abortReplyTimeoutMs);
      if (rejection !== undefined) listener.refused(rejection);
    }
    throw explainRestoreError(error, upload.stream);
  } finally {
    failure.dispose();
    window.dispose();
  }
}

/**
 * Aborts a restore, so that the server does not wait 5 s for the next chunk. A chunk without a reply subject ends the
 * restore immediately but yields no reply. If the stream may already have been created, an early end marker is sent
 * instead, whose reply shows whether this restore created it. After the last chunk, only the regular end marker is
 * missing.
 *
 * @returns The server's error reply to an early end marker.
 */
async function abortRestore(
  connection: ServerConnection,
  subject: Subject,
  step: UploadStage,
  operation: string,
  timeoutMs: number,
): Promise<BackupError | undefined> {
  try {
    if (step === 'made') {
      readReply(await connection.request(subject, new Uint8Array(0), timeoutMs), operation);
      return undefined;
    }
    if (step === 'last') connection.publish(subject, new Uint8Array(0), connection.newInbox());
    else connection.publish(subject, Uint8Array.of(0));
    await withTimeout(connection.flush(), timeoutMs, () => new BackupError('timeout', 'The server is busy.'));
  } catch (error) {
    // Any other error means that the connection or the server is down. The server then ends the restore itself.
    if (isBackupError(error) && error.serverCode !== undefined) return error;
  }
  return undefined;
}

/**
 * Waits for the reply to a restore request that was aborted before the reply arrived. The server starts the restore
 * anyway, and a cluster reserves the name for it. Only the reply shows whether the reservation belongs to this restore.
 */
async function waitForLateReply(
  reply: Promise<Subject>,
  timeoutMs: number,
  listener: RestoreListener,
): Promise<Subject | undefined> {
  try {
    return await withTimeout(reply, timeoutMs, () => new BackupError('timeout', 'The server is busy.'));
  } catch (error) {
    if (isBackupError(error) && error.serverCode !== undefined) listener.refused(error);
    return undefined;
  }
}

/**
 * Requests a restore and resolves with the upload subject. Uses a dedicated inbox, because in a cluster the meta leader
 * may send an error to it after the stream's leader has sent the upload subject.
 */
function requestRestore(
  connection: ServerConnection,
  upload: RestoreUpload,
  operation: string,
  failure: FailureTracker,
): Promise<Subject> {
  const request = connection.apiSubject('STREAM', 'RESTORE', upload.stream);
  const inbox = connection.newInbox();
  failure.watchSubjects(request, withoutDomain(request), inbox);
  failure.unsubscribeFromReply();
  const reply = new Promise<Subject>((resolve, reject) => {
    failure.unsubscribeFromReply = connection.subscribe(inbox, (error, message) => {
      try {
        if (error !== null) throw toNatsError(error, operation);
        if (message.status?.code === 503) {
          throw new BackupError(
            'jetStreamNotEnabled',
            `${operation}: no server responds to JetStream requests on "${request}" in this account.`,
          );
        }
        if (!isApiReply(message.data)) return;
        const json = readReply(message.data, operation);
        // If the server that a cluster chose for the restore has crashed, the others create the stream empty, and its new
        // leader can confirm that to this inbox (`processStreamLeaderChange`). The chosen server then never replies.
        if (json['type'] === 'io.nats.jetstream.api.v1.stream_create_response') reject(createdEmptyError(operation));
        else resolve(parseSnapshotSubject(textOf(json['deliver_subject']), 'RESTORE', operation));
      } catch (thrown) {
        reject(toBackupError(thrown));
        failure.fail(toBackupError(thrown));
      }
    });
  });
  const body = stringifyJson({ config: upload.config, state: upload.state });
  connection.publish(request, body, inbox);
  return reply;
}

function createdEmptyError(operation: string): BackupError {
  const text = `${operation}: the server that the cluster chose for the upload did not reply, and the other servers created the stream empty.`;
  return new BackupError('timeout', text);
}

function requestTimeoutError(operation: string): BackupError {
  const text =
    `${operation}: no reply to the request within ${requestTimeoutMs / 1000} s. The cluster may have no meta leader, ` +
    'or may have assigned the stream to a server that just went down. ' +
    'Wait three minutes, check the recovery status, then restore the stream again.';
  return new BackupError('timeout', text);
}

/**
 * Sends all chunks except the last and waits for their acknowledgments.
 *
 * @returns The last chunk, or undefined for an empty archive.
 */
async function sendAllButLast(
  window: UploadWindow,
  subject: Subject,
  source: UploadSource,
  listener: RestoreListener,
  failure: FailureTracker,
): Promise<{ piece: Uint8Array; acknowledged: (size: number) => void } | undefined> {
  const { streamCreatedAfterBytes: creationThresholdBytes = Infinity, probe } = source;
  if (probe !== undefined) await failure.race(window.probeUntilAcknowledged(subject, probe));
  let sentBytes = 0;
  let bytes = 0;
  let chunks = 0;
  const acknowledged = (size: number) => {
    bytes += size;
    chunks += 1;
    listener.uploaded(bytes, chunks);
  };
  let heldChunk = await failure.race(source.next());
  while (heldChunk !== undefined) {
    const next = await failure.race(source.next());
    if (next === undefined) break;
    if (sentBytes < creationThresholdBytes && sentBytes + heldChunk.length >= creationThresholdBytes)
      listener.reached('made');
    sentBytes += heldChunk.length;
    await failure.race(window.send(subject, heldChunk, acknowledged));
    heldChunk = next;
  }
  await failure.race(window.waitUntilDrained());
  return heldChunk === undefined ? undefined : { piece: heldChunk, acknowledged };
}

/** Tracks the first failure of a restore: cancellation, a closed connection, or a late error from the server. */
class FailureTracker {
  /** Ends the subscription of the latest request. A repeated request takes its place, to stay within `subscriptionsPerTransfer`. */
  unsubscribeFromReply: () => void = () => undefined;
  private readonly cleanUps: (() => void)[] = [];
  private readonly pendingRejecters = new Set<(error: BackupError) => void>();
  private readonly watchedSubjects = new Set<string>();
  private error: BackupError | undefined;

  constructor(connection: ServerConnection, operation: string, signal: AbortSignal | undefined) {
    this.addCleanup(onAbort(signal, () => this.fail(new BackupError('cancelled', `${operation} was canceled.`))));
    this.addCleanup(
      connection.onPermissionError((rejection, subject) => {
        // Ignore permission errors of other transfers that share the connection.
        if (!this.watchedSubjects.has(subject)) return;
        this.fail(new BackupError('permissionDenied', `${operation}: ${rejection.message}`, { cause: rejection }));
      }),
    );
    this.addCleanup(
      connection.onClosed((cause) => {
        const text = `${operation}: the connection to ${connection.server} was lost.`;
        this.fail(new BackupError('connectionLost', text, { cause }));
      }),
    );
  }

  /** Registers subjects whose permission errors fail this restore. */
  watchSubjects(...subjects: readonly string[]): void {
    for (const subject of subjects) this.watchedSubjects.add(subject);
  }

  fail(error: BackupError): void {
    this.error ??= error;
    for (const reject of this.pendingRejecters) reject(this.error);
  }

  /**
   * Races `work` against a failure. Each race uses its own promise, because a shared one would retain every race, and
   * with it every chunk, until the restore ends.
   */
  async race<T>(work: Promise<T>): Promise<T> {
    let rejectRace: (error: BackupError) => void = () => undefined;
    const failed = new Promise<never>((_, reject) => (rejectRace = reject));
    this.pendingRejecters.add(rejectRace);
    if (this.error !== undefined) rejectRace(this.error);
    try {
      return await Promise.race([failed, work]);
    } finally {
      this.pendingRejecters.delete(rejectRace);
    }
  }

  private addCleanup(cleanUp: () => void): void {
    this.cleanUps.push(cleanUp);
  }

  dispose(): void {
    this.unsubscribeFromReply();
    for (const cleanUp of this.cleanUps) cleanUp();
  }
}

/** Adds advice to the errors about an archive or configuration that a server reports only during a restore. */
function explainRestoreError(error: BackupError, stream: string): BackupError {
  if (error.code !== 'serverError') return error;
  const advice = findRestoreAdvice(error, stream);
  return advice === undefined ? error : new BackupError(error.code, `${error.message} ${advice}`, error);
}

function findRestoreAdvice(error: BackupError, stream: string): string | undefined {
  switch (error.serverCode) {
    case 10065:
      return `Another stream listens on the same subjects. Restore ${stream} with different subjects, or remove the overlap.`;
    case 10074:
      return 'This is a standalone server. Restore with one replica.';
    case 10047:
    case 10028:
    case 10002:
      return 'Free some storage on the server or in the account, or raise the storage limit, then restore again.';
    case 10005:
      return 'No servers match the requested replicas, cluster or tags. Restore with different values.';
    default:
      if (isStalledRestore(error))
        return "The server's disk needed more than 5 s for a chunk. Check its sync_interval.";
      return isUnknownArchiveFormat(error)
        ? 'The archive was created by server 2.15 or later and can be restored only to server 2.15 or later.'
        : undefined;
  }
}
