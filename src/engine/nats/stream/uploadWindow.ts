import { setTimeout as delay } from 'node:timers/promises';
import { BackupError, toBackupError } from '../../errors';
import { settledWithin, withTimeout } from '../../util/withTimeout';
import { readReply } from '../api/apiRequest';
import { toNatsError } from '../connection/requestErrors';
import type { Received, ServerConnection } from '../connection/serverConnection';
import type { RestoreWindow } from '../api/serverRules';
import { subjectBelow, type Subject } from '../connection/subject';

/** What the server's version allows, and how long it may be silent while chunks are on their way. */
export interface UploadLimit extends Pick<RestoreWindow, 'chunks' | 'bytes'> {
  idleTimeoutMs: number;
}

/** What a server says of a chunk is here soon after it took no other one. */
const lastWordsMs = 2000;
/**
 * A probe is sent again so long after nobody took it, or nobody answered. A server waits for its first chunk for `waitsMs`:
 * where the window has room for only two, the second one is kept until `latestMs`.
 */
const probes = { afterRefusalMs: 20, afterSilenceMs: 1000, latestMs: 3500, waitsMs: 5000 };

interface Waiting {
  size: number;
  acknowledged: (size: number) => void;
}

/**
 * Chunks on their way to the server, each with a reply subject of its own under one wildcard inbox, never more of them
 * than the window allows. The first answer that is not an empty acknowledgement ends the upload: nothing more is sent.
 */
export class UploadWindow {
  private readonly inbox: Subject;
  private readonly unsubscribe: () => void;
  private readonly waiting = new Map<string, Waiting>();
  private readonly watch: NodeJS.Timeout;
  private lastHeard = performance.now();
  private bytesWaiting = 0;
  private sequence = 0;
  private isProbing = false;
  private failure: BackupError | undefined;
  private changed: () => void = () => undefined;
  private takeEnd: ((data: Uint8Array) => void) | undefined;
  /** Runs when nobody took a chunk, or the end, although those before it are not answered yet. Nothing is sent meanwhile. */
  private lastWords: NodeJS.Timeout | undefined;

  constructor(
    private readonly connection: ServerConnection,
    private readonly limit: UploadLimit,
    private readonly what: string,
  ) {
    this.inbox = connection.newInbox();
    this.unsubscribe = connection.subscribeBelow(this.inbox, (error, message) => this.take(error, message));
    this.watch = setInterval(() => this.checkIdle(), Math.min(500, limit.idleTimeoutMs));
  }

  /** What it is subscribed to. */
  get answers(): string {
    return `${this.inbox}.*`;
  }

  /**
   * Sends `probe` until the server acknowledges it. In a cluster the answer that names the subject comes by the route of the system
   * account, and may overtake the interest in that subject: until then the connected server drops chunks, without a word where
   * anybody else listens to them.
   *
   * @param probe bytes that change nothing, however often they arrive
   */
  async untilTaken(subject: Subject, probe: Uint8Array): Promise<void> {
    const begin = performance.now();
    const isTaken = () => !this.isProbing;
    this.isProbing = true;
    while (!isTaken()) {
      await this.send(subject, probe, () => (this.isProbing = false));
      const answered = this.until(() => isTaken() || this.waiting.size === 0);
      await settledWithin(answered, this.limit.chunks > 2 ? probes.afterSilenceMs : probes.latestMs);
      if (isTaken() || this.waiting.size > 0) continue;
      if (performance.now() - begin > probes.waitsMs) this.fail(this.abandoned());
      await delay(probes.afterRefusalMs);
    }
  }

  /** Publishes one chunk as soon as the window has room for it. */
  async send(subject: Subject, chunk: Uint8Array, acknowledged: (size: number) => void): Promise<void> {
    await this.until(() => this.hasRoomFor(chunk.length));
    const token = String(++this.sequence);
    if (this.waiting.size === 0) this.lastHeard = performance.now();
    this.waiting.set(token, { size: chunk.length, acknowledged });
    this.bytesWaiting += chunk.length;
    this.connection.publishInPlace(subject, chunk, subjectBelow(this.inbox, token));
  }

  /** Resolves when every chunk is acknowledged. */
  drained(): Promise<void> {
    return this.until(() => this.waiting.size === 0);
  }

  /** Sends the end, behind what is on its way, and resolves with the server's answer. */
  async sendEnd(subject: Subject, timeoutMs: number): Promise<Uint8Array> {
    const answer = new Promise<Uint8Array>((resolve) => (this.takeEnd = resolve));
    this.connection.publish(subject, new Uint8Array(0), subjectBelow(this.inbox, 'end'));
    const late = () => {
      const text = `${this.what}: the server did not finish its part in ${Math.round(timeoutMs / 60_000)} min.`;
      return new BackupError('timeout', text);
    };
    return withTimeout(Promise.race([answer, this.failed()]), timeoutMs, late);
  }

  /** Whatever still waits for room is never sent. */
  stop(error: BackupError): void {
    this.fail(error);
  }

  dispose(): void {
    clearInterval(this.watch);
    clearTimeout(this.lastWords);
    this.unsubscribe();
  }

  private hasRoomFor(size: number): boolean {
    if (this.lastWords !== undefined) return false;
    if (this.waiting.size === 0) return true;
    return this.waiting.size < this.limit.chunks && this.bytesWaiting + size <= this.limit.bytes;
  }

  private take(error: Error | null, message: Received): void {
    if (error !== null) return this.fail(toNatsError(error, this.what));
    const token = message.subject.slice(message.subject.lastIndexOf('.') + 1);
    if (this.isProbing) this.forgetBefore(token);
    if (message.status?.code === 503) return this.isProbing ? this.forget(token) : this.notTaken(token);
    if (token === 'end') return this.ended(message.data);
    if (message.data.length > 0) return this.fail(this.refused(message.data));
    this.acknowledge(token);
  }

  /** The answer to the end is one to all before it. */
  private ended(data: Uint8Array): void {
    for (const token of [...this.waiting.keys()]) this.acknowledge(token);
    this.takeEnd?.(data);
  }

  /**
   * A server that refuses a chunk takes no other one from then on, nor the end, and says so at once; why it refused it comes
   * by a slower way.
   */
  private notTaken(token: string): void {
    const [oldest = token] = this.waiting.keys();
    if (oldest === token) return this.fail(this.abandoned());
    this.lastWords ??= setTimeout(() => this.fail(this.abandoned()), lastWordsMs);
  }

  private acknowledge(token: string): void {
    const entry = this.waiting.get(token);
    if (entry === undefined) return;
    this.lastHeard = performance.now();
    entry.acknowledged(entry.size);
    this.forget(token);
  }

  /** What the restoring server takes it answers in order: probes before one that has an answer were dropped. */
  private forgetBefore(token: string): void {
    for (const each of this.waiting.keys()) if (Number(each) < Number(token)) this.forget(each);
  }

  private forget(token: string): void {
    this.bytesWaiting -= this.waiting.get(token)?.size ?? 0;
    this.waiting.delete(token);
    this.changed();
  }

  private fail(error: BackupError): void {
    this.failure ??= error;
    this.changed();
  }

  private checkIdle(): void {
    if (this.waiting.size === 0 || performance.now() - this.lastHeard < this.limit.idleTimeoutMs) return;
    const seconds = Math.round(this.limit.idleTimeoutMs / 1000);
    const text = `${this.what}: the server acknowledged nothing for ${seconds} s. Is it overloaded or gone? Restore it again.`;
    this.fail(new BackupError('stalled', text));
  }

  private abandoned(): BackupError {
    return new BackupError(
      'stalled',
      `${this.what}: the server stopped taking data. It gives up after 5 s without a chunk, on a lost leader and when ` +
        `it shuts down. Restore it again.`,
    );
  }

  /** Servers up to 2.12.5 answer with a bare `-ERR '…'` and then with JSON on the same subject; others with JSON. */
  private refused(data: Uint8Array): BackupError {
    const text = new TextDecoder().decode(data);
    if (text.startsWith('-ERR')) {
      const cause = text.replace(/^-ERR\s*/, '').replaceAll("'", '');
      return new BackupError('serverError', `${this.what}: ${cause}. Is the server's disk full?`);
    }
    try {
      readReply(data, this.what);
    } catch (error) {
      return toBackupError(error);
    }
    return new BackupError('serverError', `${this.what}: the server answered a chunk with ${text.slice(0, 200)}`);
  }

  private async failed(): Promise<never> {
    for (;;) await this.until(() => false);
  }

  /** Waits until `condition` holds; one waiter at a time. */
  private async until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      if (this.failure !== undefined) throw this.failure;
      await new Promise<void>((resolve) => (this.changed = resolve));
    }
    if (this.failure !== undefined) throw this.failure;
  }
}
