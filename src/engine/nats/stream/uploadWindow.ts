import { setTimeout as delay } from 'node:timers/promises';
import { BackupError, toBackupError } from '../../errors';
import { settledWithin, withTimeout } from '../../util/async/abort';
import { readReply } from '../api/apiRequest';
import { toNatsError } from '../connection/requestErrors';
import type { ReceivedMessage, ServerConnection } from '../connection/serverConnection';
import { isApiReply } from '../connection/serverRequest';
import type { RestoreWindow } from '../api/serverRules';
import { appendSubjectTokens, type Subject } from '../connection/subject';

/** The window that the server's version allows, and the timeout for an acknowledgment while chunks are in flight. */
export interface UploadLimit extends Pick<RestoreWindow, 'chunks' | 'bytes'> {
  idleTimeoutMs: number;
}

/** Time to wait for the server's error about an earlier chunk after it has stopped accepting chunks. */
const errorReplyGraceMs = 2000;
/**
 * Timing for probe chunks, which test whether the upload subject is reachable in a cluster. A probe is resent
 * `afterRefusalMs` after a "no responders" status, or after `afterSilenceMs` without a reply. A server waits `waitsMs`
 * for its first chunk, so if the window allows only two chunks, the second probe is delayed until `latestMs`.
 */
const probeTiming = { afterRefusalMs: 20, afterSilenceMs: 1000, latestMs: 3500, waitsMs: 5000 };

interface PendingChunk {
  size: number;
  acknowledged: (size: number) => void;
}

/**
 * Limits the chunks in flight to the upload window. Each chunk has its own reply subject under one wildcard inbox. The
 * first reply of the server that is not an empty acknowledgment ends the upload, and nothing more is sent.
 */
export class UploadWindow {
  private readonly inbox: Subject;
  private readonly unsubscribe: () => void;
  private readonly pendingChunks = new Map<string, PendingChunk>();
  private readonly idleTimer: NodeJS.Timeout;
  private lastActivity = performance.now();
  private pendingBytes = 0;
  private sequence = 0;
  private isProbing = false;
  /** The subject of the chunks. */
  private subject = '';
  private hasAcknowledgment = false;
  private failure: BackupError | undefined;
  private notifyWaiter: () => void = () => undefined;
  private resolveEnd: ((data: Uint8Array) => void) | undefined;
  /**
   * Timer that runs if a chunk or the end marker had no responders while earlier chunks are still unacknowledged.
   * Nothing is sent while it runs.
   */
  private errorReplyTimer: NodeJS.Timeout | undefined;

  constructor(
    private readonly connection: ServerConnection,
    private readonly limit: UploadLimit,
    private readonly operation: string,
  ) {
    this.inbox = connection.newInbox();
    this.unsubscribe = connection.subscribeToChildSubjects(this.inbox, (error, message) =>
      this.handleReply(error, message),
    );
    this.idleTimer = setInterval(() => this.checkIdle(), Math.min(500, limit.idleTimeoutMs));
  }

  /** The wildcard subject of the reply subscription. */
  get replySubject(): string {
    return `${this.inbox}.*`;
  }

  /**
   * Sends `probe` until the server acknowledges it. In a cluster, the reply with the upload subject travels over the
   * system account's route and may arrive before the interest in that subject has propagated. Until then the connected
   * server drops chunks, silently if another client subscribes to them.
   *
   * @param probe Bytes that have no effect, however often they arrive.
   */
  async probeUntilAcknowledged(subject: Subject, probe: Uint8Array): Promise<void> {
    const begin = performance.now();
    const isAcknowledged = () => !this.isProbing;
    this.isProbing = true;
    while (!isAcknowledged()) {
      await this.send(subject, probe, () => (this.isProbing = false));
      const acknowledged = this.waitUntil(() => isAcknowledged() || this.pendingChunks.size === 0);
      await settledWithin(acknowledged, this.limit.chunks > 2 ? probeTiming.afterSilenceMs : probeTiming.latestMs);
      if (isAcknowledged() || this.pendingChunks.size > 0) continue;
      if (performance.now() - begin > probeTiming.waitsMs) this.fail(this.abandonedError());
      await delay(probeTiming.afterRefusalMs);
    }
  }

  /** Publishes one chunk as soon as the window has room for it. */
  async send(subject: Subject, chunk: Uint8Array, acknowledged: (size: number) => void): Promise<void> {
    await this.waitUntil(() => this.hasCapacityFor(chunk.length));
    this.subject = subject;
    const token = String(++this.sequence);
    if (this.pendingChunks.size === 0) this.lastActivity = performance.now();
    this.pendingChunks.set(token, { size: chunk.length, acknowledged });
    this.pendingBytes += chunk.length;
    this.connection.publishInPlace(subject, chunk, appendSubjectTokens(this.inbox, token));
  }

  /** Resolves when every chunk is acknowledged. */
  waitUntilDrained(): Promise<void> {
    return this.waitUntil(() => this.pendingChunks.size === 0);
  }

  /** Sends the end marker after the chunks in flight, and resolves with the server's reply. */
  async sendEnd(subject: Subject, timeoutMs: number): Promise<Uint8Array> {
    const reply = new Promise<Uint8Array>((resolve) => (this.resolveEnd = resolve));
    this.connection.publish(subject, new Uint8Array(0), appendSubjectTokens(this.inbox, 'end'));
    const createTimeoutError = () => {
      const text = `${this.operation}: the server did not finish the restore within ${Math.round(timeoutMs / 60_000)} min.`;
      return new BackupError('timeout', text);
    };
    return withTimeout(Promise.race([reply, this.waitForFailure()]), timeoutMs, createTimeoutError);
  }

  /** Fails the upload. Chunks that are waiting for space in the window are never sent. */
  stop(error: BackupError): void {
    this.fail(error);
  }

  dispose(): void {
    clearInterval(this.idleTimer);
    clearTimeout(this.errorReplyTimer);
    this.unsubscribe();
  }

  private hasCapacityFor(size: number): boolean {
    if (this.errorReplyTimer !== undefined) return false;
    if (this.pendingChunks.size === 0) return true;
    return this.pendingChunks.size < this.limit.chunks && this.pendingBytes + size <= this.limit.bytes;
  }

  private handleReply(error: Error | null, message: ReceivedMessage): void {
    if (error !== null) return this.fail(toNatsError(error, this.operation));
    const token = message.subject.slice(message.subject.lastIndexOf('.') + 1);
    if (!isServerReply(message, token)) return;
    if (this.isProbing) this.discardEarlierProbes(token);
    if (message.status?.code === 503)
      return this.isProbing ? this.removePendingChunk(token) : this.handleNoResponders(token);
    if (token === 'end') return this.handleEndReply(message.data);
    if (message.data.length > 0) return this.fail(this.toChunkError(message.data));
    this.acknowledge(token);
  }

  /** Handles the reply to the end marker, which also acknowledges all earlier chunks. */
  private handleEndReply(data: Uint8Array): void {
    for (const token of [...this.pendingChunks.keys()]) this.acknowledge(token);
    this.resolveEnd?.(data);
  }

  /**
   * Handles a "no responders" status. After a server rejects a chunk, later chunks and the end marker get this status
   * immediately, but the reason for the rejection arrives by a slower path.
   */
  private handleNoResponders(token: string): void {
    const [oldest = token] = this.pendingChunks.keys();
    if (oldest === token) return this.fail(this.abandonedError());
    this.errorReplyTimer ??= setTimeout(() => this.fail(this.abandonedError()), errorReplyGraceMs);
  }

  private acknowledge(token: string): void {
    const entry = this.pendingChunks.get(token);
    if (entry === undefined) return;
    this.lastActivity = performance.now();
    this.hasAcknowledgment = true;
    this.connection.recordAcknowledgment();
    entry.acknowledged(entry.size);
    this.removePendingChunk(token);
  }

  /**
   * Discards the pending probe chunks that were sent before the one with `token`. The restoring server replies in
   * order, so those probes were dropped.
   */
  private discardEarlierProbes(token: string): void {
    for (const each of this.pendingChunks.keys()) if (Number(each) < Number(token)) this.removePendingChunk(each);
  }

  private removePendingChunk(token: string): void {
    this.pendingBytes -= this.pendingChunks.get(token)?.size ?? 0;
    this.pendingChunks.delete(token);
    this.notifyWaiter();
  }

  private fail(error: BackupError): void {
    this.failure ??= error;
    this.notifyWaiter();
  }

  private checkIdle(): void {
    if (this.pendingChunks.size === 0 || performance.now() - this.lastActivity < this.limit.idleTimeoutMs) return;
    const seconds = Math.round(this.limit.idleTimeoutMs / 1000);
    this.fail(this.stalledError(`the server sent no acknowledgment for ${seconds} s. It may be overloaded or down.`));
  }

  private abandonedError(): BackupError {
    return this.stalledError(
      'the server stopped accepting data. A server aborts a restore if it receives no chunk for 5 s, if the leader is ' +
        'lost, or if it shuts down.',
    );
  }

  private stalledError(cause: string): BackupError {
    const advice = this.hasAcknowledgment
      ? 'Restore the stream again.'
      : `It has acknowledged no chunk on "${this.subject.replace(/[^.]+$/, '>')}". If a leaf node withholds this subject, ` +
        "connect directly to the stream's server, and roll back or restore there. Otherwise, restore the stream again.";
    return new BackupError('stalled', `${this.operation}: ${cause} ${advice}`);
  }

  /**
   * Converts an error reply to a chunk. Servers up to 2.12.5 send a plain `-ERR '…'` and then JSON on the same subject.
   * Later servers send only JSON.
   */
  private toChunkError(data: Uint8Array): BackupError {
    const text = new TextDecoder().decode(data);
    if (text.startsWith('-ERR')) {
      const cause = text.replace(/^-ERR\s*/, '').replaceAll("'", '');
      const message = `${this.operation}: ${cause}. Check whether the server's disk is full.`;
      return new BackupError('serverError', message, { serverText: cause });
    }
    try {
      readReply(data, this.operation);
    } catch (error) {
      return toBackupError(error);
    }
    return new BackupError(
      'serverError',
      `${this.operation}: the server sent an unexpected reply to a chunk: ${text.slice(0, 200)}`,
    );
  }

  private async waitForFailure(): Promise<never> {
    for (;;) await this.waitUntil(() => false);
  }

  /** Waits until `condition` is true. Supports only one waiter at a time. */
  private async waitUntil(condition: () => boolean): Promise<void> {
    while (!condition()) {
      if (this.failure !== undefined) throw this.failure;
      await new Promise<void>((resolve) => (this.notifyWaiter = resolve));
    }
    if (this.failure !== undefined) throw this.failure;
  }
}

/** Returns false for the reply of another client. An empty one cannot be distinguished from a chunk's acknowledgment. */
function isServerReply({ data, status }: ReceivedMessage, token: string): boolean {
  if (data.length === 0) return token !== 'end' || status?.code === 503;
  return isApiReply(data) || Buffer.from(data.subarray(0, 4)).toString() === '-ERR';
}
