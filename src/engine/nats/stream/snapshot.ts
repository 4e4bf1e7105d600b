import { BackupError, toBackupError } from '../../errors';
import type { JsonObject, StreamConfig } from '../../model';
import { onAbort } from '../../util/async/abort';
import { stringifyJson } from '../../util/json/losslessJson';
import { readReply } from '../api/apiRequest';
import { toNatsError } from '../connection/requestErrors';
import type { ReceivedMessage, ServerConnection } from '../connection/serverConnection';
import { isApiReply } from '../connection/serverRequest';
import { objectOf } from '../api/replies';
import { clampWindowSize, type ServerRules } from '../api/serverRules';
import { parseSnapshotSubject, type Subject } from '../connection/subject';
import { missingExportsError } from './missingExports';
import { SlowNetworkDetector } from './slowNetwork';
import { computeSendingWindow, SnapshotAckPacer, type ChunkReceiverState } from './snapshotAckPacer';
import { SuspendDetector } from './suspendDetector';

export interface SnapshotRequest {
  stream: string;
  /** Whether to exclude consumers. */
  noConsumers: boolean;
  /** Chunk size in bytes. It is clamped to the range that every server supports. */
  chunkSize: number;
  /** Window size in bytes. It is sent only to servers that support it. */
  windowSize?: number;
  /** Inactivity timeout during the transfer, in milliseconds. */
  idleTimeoutMs: number;
  /** Timeout for the reply to the request, in milliseconds. Default: 60,000. */
  replyTimeoutMs?: number | undefined;
  /**
   * Whether the API is imported from another account, in which case the snapshot data needs its own export and import.
   */
  imported?: boolean;
}

/** The server's reply to the snapshot request: the two fields of `backup.json`, unmodified. */
export interface SnapshotAnnouncement {
  config: StreamConfig;
  state: JsonObject;
}

/** Receives the snapshot data, and controls the transfer rate through its {@link ChunkReceiverState}. */
export interface SnapshotSink extends ChunkReceiverState {
  announce(announcement: SnapshotAnnouncement): void;
  /**
   * Handles one chunk. Runs on the connection's thread, so the socket is not read until it returns. The bytes are valid
   * only during the call. Throwing aborts the snapshot.
   */
  chunk(bytes: Uint8Array): void;
  /** A promise that resolves with an error that occurs between chunks, which also aborts the snapshot. */
  readonly failed: Promise<BackupError>;
}

/** Timeout in milliseconds for the reply to the snapshot request. It allows for a busy server. */
const defaultReplyTimeoutMs = 60_000;
/** Inactivity timeout for an imported API, where missing exports may keep the data from ever arriving. */
const importedTimeoutMs = 10_000;

/**
 * Takes one snapshot over a connection that does not reconnect. Resolves when the server reports the end. That does not
 * guarantee an intact archive, so the archive must be verified separately.
 *
 * The subscription uses a literal subject and is created before the request. Only a literal subscription counts as
 * interest: without one, the server waits 2 s before the first chunk and cannot detect that the client has left. The
 * reply and the chunks are handled in the callbacks of one socket and passed on immediately.
 *
 * @returns The number of chunks.
 * @throws BackupError, `cancelled` on abort; any error of the sink
 */
export async function takeSnapshot(
  connection: ServerConnection,
  rules: ServerRules,
  request: SnapshotRequest,
  sink: SnapshotSink,
  signal?: AbortSignal,
): Promise<number> {
  const receiver = new SnapshotReceiver(connection, rules, request, sink);
  const stopListening = onAbort(signal, () => {
    receiver.fail(new BackupError('cancelled', `The backup of stream ${request.stream} was canceled.`));
  });
  try {
    receiver.start();
    return await receiver.finished;
  } finally {
    stopListening();
    receiver.stop();
  }
}

class SnapshotReceiver {
  readonly finished: Promise<number>;
  private readonly stream: string;
  /** Functions that each remove one subscription or listener. */
  private readonly unsubscribers: (() => void)[] = [];
  private resolve: (chunks: number) => void = () => undefined;
  private reject: (error: BackupError) => void = () => undefined;
  private hasEnded = false;
  private hasReceivedReply = false;
  private hasReceivedEndMarker = false;
  private chunks = 0;
  /** Subject prefix of this snapshot's acknowledgments. */
  private ackPrefix = '';
  private lastActivity = performance.now();
  private idleTimer: NodeJS.Timeout | undefined;
  private readonly ackPacer: SnapshotAckPacer;
  private readonly slowNetworkDetector: SlowNetworkDetector;
  private readonly suspendDetector = new SuspendDetector();

  constructor(
    private readonly connection: ServerConnection,
    private readonly rules: ServerRules,
    private readonly request: SnapshotRequest,
    private readonly sink: SnapshotSink,
  ) {
    this.stream = request.stream;
    this.ackPacer = new SnapshotAckPacer(computeSendingWindow(rules, request), sink, (subject) =>
      connection.publish(subject),
    );
    this.slowNetworkDetector = new SlowNetworkDetector(computeSendingWindow(rules, request));
    this.finished = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
  }

  start(): void {
    if (this.hasEnded) return;
    const request = this.connection.apiSubject('STREAM', 'SNAPSHOT', this.stream);
    const reply = this.connection.newInbox();
    const deliver = this.connection.newInbox();
    this.listen(reply, (message) => this.handleReply(message));
    this.listen(deliver, (message) => this.handleChunk(message), true);
    this.unsubscribers.push(this.connection.onClosed((cause) => this.fail(this.toConnectionLostError(cause))));
    void this.sink.failed.then((error) => this.fail(error));
    // A request or acknowledgment that is denied gets no reply. The server reports the permission error separately.
    const ownSubjects: string[] = [request, reply, deliver];
    const removeRejectionListener = this.connection.onPermissionError((rejection, subject) => {
      // Ignore permission errors of other transfers that share the connection.
      const isOwn = ownSubjects.includes(subject) || (this.ackPrefix !== '' && subject.startsWith(this.ackPrefix));
      if (isOwn) this.fail(this.toPermissionError(rejection));
    });
    this.unsubscribers.push(removeRejectionListener);
    this.idleTimer = setInterval(() => this.checkIdle(), 500);
    this.connection.publish(request, this.buildRequestBody(deliver), reply);
  }

  stop(): void {
    clearInterval(this.idleTimer);
    this.ackPacer.stop();
    for (const unsubscribe of this.unsubscribers) unsubscribe();
  }

  fail(error: BackupError): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.reject(error);
  }

  private listen(subject: Subject, handler: (message: ReceivedMessage) => void, inPlace = false): void {
    const callback = (error: Error | null, message: ReceivedMessage) => {
      if (this.hasEnded) return;
      if (error !== null) return this.fail(toNatsError(error, `Backing up stream ${this.stream}`));
      try {
        handler(message);
      } catch (thrown) {
        this.fail(toBackupError(thrown));
      }
      this.lastActivity = performance.now();
    };
    const { connection } = this;
    const unsubscribe = inPlace
      ? connection.subscribeInPlace(subject, callback)
      : connection.subscribe(subject, callback);
    this.unsubscribers.push(unsubscribe);
  }

  /**
   * Builds the request, never with `jsck`. That option makes a server before 2.15 cut each block off at its first
   * damaged record, which destroys the intact messages after it. Later servers ignore it.
   */
  private buildRequestBody(deliver: string): string {
    const { noConsumers, windowSize } = this.request;
    return stringifyJson({
      deliver_subject: deliver,
      no_consumers: noConsumers,
      chunk_size: computeSendingWindow(this.rules, this.request).chunk,
      ...(this.rules.hasWindowSize && windowSize !== undefined ? { window_size: clampWindowSize(windowSize) } : {}),
    });
  }

  private handleReply(message: ReceivedMessage): void {
    const operation = `Backing up stream ${this.stream}`;
    if (message.status?.code === 503) {
      throw new BackupError(
        'jetStreamNotEnabled',
        `${operation}: no server responds to JetStream requests in this account.`,
      );
    }
    if (!isApiReply(message.data)) return;
    const reply = readReply(message.data, operation);
    this.hasReceivedReply = true;
    // Start the measurement now, because a very slow network delivers only one chunk before the snapshot fails.
    this.slowNetworkDetector.recordChunk(0);
    this.sink.announce({ config: objectOf(reply['config']) as StreamConfig, state: objectOf(reply['state']) });
    this.finishIfComplete();
  }

  private handleChunk(message: ReceivedMessage): void {
    if (message.data.length === 0) return this.handleEnd(message);
    this.chunks += 1;
    this.checkChunkOrder(message.reply);
    this.suspendDetector.check();
    this.slowNetworkDetector.recordChunk(message.data.length);
    this.sink.chunk(message.data);
    // The sink may have blocked on the disk, which does not count as a suspension.
    this.suspendDetector.skipElapsed();
    // The last, short chunk has no reply subject and must not be acknowledged.
    if (message.reply) this.ackPacer.recordChunk(this.parseAckSubject(message.reply), message.data.length);
  }

  private parseAckSubject(reply: string): Subject {
    this.ackPrefix ||= reply.slice(0, reply.lastIndexOf('.') + 1);
    return parseSnapshotSubject(reply, 'ACK', `Backing up stream ${this.stream}`);
  }

  /**
   * Checks that no chunk was lost. Each chunk carries its number, starting at 1, as the last token of the reply
   * subject.
   */
  private checkChunkOrder(reply: string | undefined): void {
    if (!reply) return;
    const number = Number(reply.slice(reply.lastIndexOf('.') + 1));
    if (number === this.chunks) return;
    throw new BackupError(
      'archiveTruncated',
      `Stream ${this.stream}: snapshot data was lost in transit (expected chunk ${this.chunks}, ` +
        `received chunk ${number}). Back it up again.`,
    );
  }

  /**
   * Handles the end marker. No status is inconclusive, 204 means success, and any other status is the reason why the
   * server aborted.
   */
  private handleEnd(message: ReceivedMessage): void {
    const code = message.status?.code ?? 0;
    const text = message.status?.text ?? '';
    if (code !== 0 && code !== 204 && !this.isSpuriousEndError(code, text)) throw this.toAbortError(code, text);
    this.hasReceivedEndMarker = true;
    this.finishIfComplete();
  }

  /**
   * Finishes when both the reply and the end marker have arrived. The server sends them from separate queues, so for a
   * small stream the reply may arrive last (seen on 2.9.10).
   */
  private finishIfComplete(): void {
    if (!this.hasReceivedReply || !this.hasReceivedEndMarker || this.hasEnded) return;
    this.hasEnded = true;
    this.resolve(this.chunks);
  }

  private isSpuriousEndError(code: number, text: string): boolean {
    return code === 500 && text.trim() === '' && this.rules.bareErrorEndsSnapshot;
  }

  private toAbortError(code: number, text: string): BackupError {
    if (code === 408) {
      if (this.areExportsMissing()) return missingExportsError(this.stream, this.connection.settings);
      const cause = `the server stopped sending (408 ${text}) because it did not receive an acknowledgment in time`;
      const message = `Stream ${this.stream}: ${cause}. ${this.explainLateAcks()} Back up the stream again.`;
      return this.diagnoseSlowNetwork(new BackupError('stalled', message));
    }
    const message = `Stream ${this.stream}: the server aborted the snapshot: ${code} ${text}.`;
    return new BackupError('serverError', message, { serverText: text });
  }

  /**
   * Returns whether acknowledgments appear not to reach the exporting account: at most one window of data arrived,
   * although no acknowledgment was delayed locally.
   */
  private areExportsMissing(): boolean {
    const { chunk, bytes } = computeSendingWindow(this.rules, this.request);
    const hasSentFewChunks = this.chunks * chunk <= bytes + chunk;
    return this.request.imported === true && hasSentFewChunks && this.ackPacer.secondsBehind < 2;
  }

  /**
   * Returns a user-facing explanation of why acknowledgments were late: a suspended computer, a stalled disk or a slow
   * network.
   */
  private explainLateAcks(): string {
    const suspensionNote = this.explainSuspension();
    if (suspensionNote !== undefined) return suspensionNote;
    // A delay of less than 2 s does not make a server abort.
    const stalledSeconds = Math.round(this.ackPacer.secondsBehind);
    return stalledSeconds < 2
      ? 'The network may be too slow.'
      : `Disk writes stalled for ${stalledSeconds} s. Check the disk, or use another one.`;
  }

  private explainSuspension(): string | undefined {
    const { longestSuspensionSeconds: seconds } = this.suspendDetector;
    return seconds === 0
      ? undefined
      : `This computer was suspended for ${seconds} s. Prevent it from sleeping during a backup.`;
  }

  private checkIdle(): void {
    // Data that arrived while this thread was suspended has not been processed yet.
    if (this.suspendDetector.check()) this.lastActivity = performance.now();
    const { idleTimeoutMs, replyTimeoutMs = defaultReplyTimeoutMs } = this.request;
    const lacksExports = this.hasReceivedReply && this.areExportsMissing();
    const allowedIdleMs = lacksExports
      ? Math.min(idleTimeoutMs, importedTimeoutMs)
      : this.hasReceivedReply
        ? idleTimeoutMs
        : replyTimeoutMs;
    if (performance.now() - this.lastActivity < allowedIdleMs) return;
    if (lacksExports) return this.fail(missingExportsError(this.stream, this.connection.settings));
    const seconds = Math.round(allowedIdleMs / 1000);
    this.fail(
      this.hasReceivedReply
        ? new BackupError(
            'stalled',
            `Stream ${this.stream}: the server sent nothing for ${seconds} s in the middle of the snapshot. ` +
              'The server may be overloaded or down. Back up the stream again.',
          )
        : new BackupError(
            'timeout',
            `Stream ${this.stream}: no reply to the snapshot request within ${seconds} s. ` +
              'The stream may have no leader. Check the cluster.',
          ),
    );
  }

  private toPermissionError(rejection: BackupError): BackupError {
    return new BackupError('permissionDenied', `Backing up stream ${this.stream}: ${rejection.message}`, {
      cause: rejection,
    });
  }

  private toConnectionLostError(cause: BackupError | undefined): BackupError {
    const text = `Stream ${this.stream}: the connection to ${this.connection.server} was lost in the middle of the snapshot.`;
    const suspensionNote = this.explainSuspension();
    const advice =
      suspensionNote === undefined
        ? 'Back up the stream again when the server is available.'
        : `${suspensionNote} Back up the stream again.`;
    return this.diagnoseSlowNetwork(new BackupError('connectionLost', `${text} ${advice}`, { cause }));
  }

  /** Attributes a failure to a slow network if data arrived slowly, unless this computer caused the delay. */
  private diagnoseSlowNetwork(error: BackupError): BackupError {
    const isDelayLocal = this.explainSuspension() !== undefined || this.ackPacer.secondsBehind > 0.5;
    return isDelayLocal ? error : this.slowNetworkDetector.diagnose(this.stream, error);
  }
}
