import { BackupError, isBackupError, toBackupError } from '../../errors';
import type { JsonObject, StreamState } from '../../model';
import { onAbort } from '../../util/abort';
import { stringifyJson } from '../../util/json/losslessJson';
import { withTimeout } from '../../util/withTimeout';
import { readReply } from '../api/apiRequest';
import { toNatsError } from '../connection/requestErrors';
import type { ServerConnection } from '../connection/serverConnection';
import { objectOf, textOf, toStreamState } from '../api/replies';
import type { ServerRules } from '../api/serverRules';
import { snapshotSubject, type Subject } from '../connection/subject';
import { UploadWindow } from './uploadWindow';

export interface RestoreUpload {
  stream: string;
  /** The configuration that the restored stream gets. */
  config: JsonObject;
  /** As announced by the snapshot; servers look at it only to mark a restore. */
  state: JsonObject;
  /** How long the server may acknowledge nothing while chunks are on their way, in milliseconds; 30 s unless told. */
  idleTimeoutMs?: number;
  /** How long the server may take to answer a restore that is given up, in milliseconds; 1 s unless told. */
  farewellMs?: number;
}

/** Where the bytes come from. */
export interface UploadSource {
  /**
   * The next piece of 1 … `chunkSize` bytes, undefined at the end. The bytes stay as they are until they are
   * acknowledged. A piece that takes long to read is bridged: {@link restoreStream} keeps some back
   * to keep the server from giving up.
   */
  next(): Promise<Uint8Array | undefined>;
  /** Called when all was read and before the last piece is sent: throws if it is not what was verified. */
  checkSent(): void;
  /** After so many bytes the server makes the stream, while the others still come; absent where only the last one does it. */
  readonly madeAfter?: number | undefined;
  /** For a cluster: bytes that may stand before the first piece any number of times; see {@link UploadWindow.untilTaken}. */
  readonly probe?: Uint8Array | undefined;
}

/**
 * How far a restore came. Each step is told before it is taken, so that the server never has more than was told: it was
 * `asked`; it `accepted`; it was sent enough to have `made` the stream; it was sent the `last` piece. From 2.12.6 on the
 * stream is whole then and stays, whether or not the end follows.
 */
export type RestoreStep = 'asked' | 'accepted' | 'made' | 'last';

export interface RestoreListener {
  reached(step: RestoreStep): void;
  /** The server acknowledged so many bytes. */
  uploaded(bytes: number, chunks: number): void;
  /** What the server said to a restore that was given up: its own reason, which may be older than ours. */
  refused(error: BackupError): void;
  /** Resolves when no other restore is under way that the server cannot have beside this one; absent where it can. */
  turn?(): Promise<void>;
}

/** The server answers the end only when it has recovered the stream; natscli waits as long. */
const recoverTimeoutMs = 60 * 60_000;
const requestTimeoutMs = 60_000;
/** How long the server may acknowledge nothing while chunks are on their way. */
const defaultIdleTimeoutMs = 30_000;
/** The server notices by itself after 5 s that an upload is given up. */
const farewellTimeoutMs = 1000;
/** A restore that was asked for ahead, and whose turn came later than this, is asked for again for the same reason. */
const aheadMs = 2500;

/**
 * Restores one stream over a connection that does not reconnect: the server takes chunks from one connection in order and
 * cannot tell a lost one. Others may be on their way over it.
 *
 * The last piece is held back until all is proved: with it the stream is there. The end follows it at once.
 *
 * @returns the state that the server answers with, and its time where it tells one (2.10+)
 * @throws BackupError, `cancelled` on abort. What the server then holds follows from what the listener was told.
 */
export async function restoreStream(
  connection: ServerConnection,
  rules: ServerRules,
  upload: RestoreUpload,
  source: UploadSource,
  listener: RestoreListener,
  signal?: AbortSignal,
): Promise<{ state: StreamState; time: string }> {
  const what = `Restoring stream ${upload.stream}`;
  const failure = new Failure(connection, what, signal);
  const idleTimeoutMs = upload.idleTimeoutMs ?? defaultIdleTimeoutMs;
  const farewellMs = upload.farewellMs ?? farewellTimeoutMs;
  const window = new UploadWindow(connection, { ...rules.restoreWindow, idleTimeoutMs }, what);
  failure.ownSubjects(window.answers);
  const asked: { answer?: Promise<Subject>; subject?: Subject | undefined } = {};
  let step: RestoreStep = 'asked';
  const reached = (next: RestoreStep) => listener.reached((step = next));
  const ask = async () => {
    reached('asked');
    asked.subject = undefined;
    asked.answer = requestRestore(connection, upload, what, failure);
    const subject = await failure.race(withTimeout(asked.answer, requestTimeoutMs, () => unanswered(what)));
    failure.ownSubjects(subject);
    asked.subject = subject;
    reached('accepted');
    return subject;
  };
  const turn = async () => await failure.race(listener.turn?.() ?? Promise.resolve());
  try {
    if (!rules.restoresAskAhead) await turn();
    let subject = await ask();
    if (rules.restoresAskAhead) {
      const since = performance.now();
      await turn();
      if (performance.now() - since > aheadMs) {
        await giveUp(connection, subject, step, what, farewellMs);
        subject = await ask();
      }
    }
    const last = await sendAllButLast(window, subject, source, { ...listener, reached }, failure);
    source.checkSent();
    reached('last');
    if (last !== undefined) await failure.race(window.send(subject, last.piece, last.acknowledged));
    const reply = readReply(await failure.race(window.sendEnd(subject, recoverTimeoutMs)), what);
    return { state: toStreamState(objectOf(reply['state'])), time: textOf(reply['ts']) };
  } catch (thrown) {
    const error = toBackupError(thrown);
    window.stop(error);
    if (asked.subject === undefined && asked.answer !== undefined && error.code === 'cancelled') {
      const subject = await lateAnswer(asked.answer, farewellMs, listener);
      if (subject !== undefined) {
        asked.subject = subject;
        reached('accepted');
      }
    }
    if (asked.subject !== undefined) {
      const refusal = await giveUp(connection, asked.subject, step, what, farewellMs);
      if (refusal !== undefined) listener.refused(refusal);
    }
    throw explainRestoreError(error, upload.stream);
  } finally {
    failure.dispose();
    window.dispose();
  }
}

/**
 * Without a farewell the server would wait 5 s for the next chunk. One without a reply subject ends a restore at once,
 * and tells nothing. An early end does the same where the stream is made by now, and there the answer tells whether it
 * was made by this restore. After the last piece the end is all that is missing.
 *
 * @returns what the server answers to an early end
 */
async function giveUp(
  connection: ServerConnection,
  subject: Subject,
  step: RestoreStep,
  what: string,
  withinMs: number,
): Promise<BackupError | undefined> {
  try {
    if (step === 'made') {
      readReply(await connection.request(subject, new Uint8Array(0), withinMs), what);
      return undefined;
    }
    if (step === 'last') connection.publish(subject, new Uint8Array(0), connection.newInbox());
    else connection.publish(subject, Uint8Array.of(0));
    await withTimeout(connection.flush(), withinMs, () => new BackupError('timeout', 'The server is busy.'));
  } catch (error) {
    // Else the connection is gone, or the server: it ends the restore by itself.
    if (isBackupError(error) && error.serverCode !== undefined) return error;
  }
  return undefined;
}

/**
 * A restore that is given up before its answer came is begun all the same, and a cluster keeps the name for it: only the
 * answer tells whose that is.
 */
async function lateAnswer(
  answer: Promise<Subject>,
  withinMs: number,
  listener: RestoreListener,
): Promise<Subject | undefined> {
  try {
    return await withTimeout(answer, withinMs, () => new BackupError('timeout', 'The server is busy.'));
  } catch (error) {
    if (isBackupError(error) && error.serverCode !== undefined) listener.refused(error);
    return undefined;
  }
}

/** Bytes of one piece: what the server that answers takes at once, and the connected one lets through. */
export function uploadChunkSize({ info }: ServerConnection, { restoreWindow }: ServerRules): number {
  return Math.min(restoreWindow.chunkSize, info.maxPayload);
}

/**
 * A dedicated inbox takes the answer: in a cluster the meta leader may send an error to it after the stream's leader has
 * sent the upload subject.
 */
function requestRestore(
  connection: ServerConnection,
  upload: RestoreUpload,
  what: string,
  failure: Failure,
): Promise<Subject> {
  const request = connection.apiSubject('STREAM', 'RESTORE', upload.stream);
  const inbox = connection.newInbox();
  failure.ownSubjects(request, inbox);
  const answer = new Promise<Subject>((resolve, reject) => {
    const unsubscribe = connection.subscribe(inbox, (error, message) => {
      try {
        if (error !== null) throw toNatsError(error, what);
        if (message.status?.code === 503) {
          throw new BackupError('jetStreamNotEnabled', `${what}: no server answers for JetStream in this account.`);
        }
        resolve(snapshotSubject(textOf(readReply(message.data, what)['deliver_subject']), 'RESTORE', what));
      } catch (thrown) {
        reject(toBackupError(thrown));
        failure.fail(toBackupError(thrown));
      }
    });
    failure.atEnd(unsubscribe);
  });
  const body = stringifyJson({ config: upload.config, state: upload.state });
  connection.publish(request, body, inbox);
  return answer;
}

function unanswered(what: string): BackupError {
  const text =
    `${what}: no answer to the request in ${requestTimeoutMs / 1000} s. A cluster without a meta leader is silent, ` +
    `and so is one that gave the stream to a server that was lost just now. Assess the recovery in three minutes, then restore it again.`;
  return new BackupError('timeout', text);
}

/** @returns the last piece, once all others are acknowledged; undefined for an empty archive */
async function sendAllButLast(
  window: UploadWindow,
  subject: Subject,
  source: UploadSource,
  listener: RestoreListener,
  failure: Failure,
): Promise<{ piece: Uint8Array; acknowledged: (size: number) => void } | undefined> {
  const { madeAfter = Infinity, probe } = source;
  if (probe !== undefined) await failure.race(window.untilTaken(subject, probe));
  let sent = 0;
  let bytes = 0;
  let chunks = 0;
  const acknowledged = (size: number) => {
    bytes += size;
    chunks += 1;
    listener.uploaded(bytes, chunks);
  };
  let held = await failure.race(source.next());
  while (held !== undefined) {
    const next = await failure.race(source.next());
    if (next === undefined) break;
    if (sent < madeAfter && sent + held.length >= madeAfter) listener.reached('made');
    sent += held.length;
    await failure.race(window.send(subject, held, acknowledged));
    held = next;
  }
  await failure.race(window.drained());
  return held === undefined ? undefined : { piece: held, acknowledged };
}

/** The first of: abort, the end of the connection, a late error of the server. */
class Failure {
  private readonly cleanUps: (() => void)[] = [];
  private readonly waiting = new Set<(error: BackupError) => void>();
  private readonly own = new Set<string>();
  private error: BackupError | undefined;

  constructor(connection: ServerConnection, what: string, signal: AbortSignal | undefined) {
    this.atEnd(onAbort(signal, () => this.fail(new BackupError('cancelled', `${what} was cancelled.`))));
    this.atEnd(
      connection.onRefused((refusal, subject) => {
        // Other streams may be on their way over the same connection.
        if (!this.own.has(subject)) return;
        this.fail(new BackupError('permissionDenied', `${what}: ${refusal.message}`, { cause: refusal }));
      }),
    );
    this.atEnd(
      connection.onClosed((cause) => {
        const text = `${what}: the connection to ${connection.server} was lost. A restore cannot be resumed; start it again.`;
        this.fail(new BackupError('connectionLost', text, { cause }));
      }),
    );
  }

  /** A refusal of one of these is this restore's own. */
  ownSubjects(...subjects: readonly string[]): void {
    for (const subject of subjects) this.own.add(subject);
  }

  fail(error: BackupError): void {
    this.error ??= error;
    for (const reject of this.waiting) reject(this.error);
  }

  /**
   * Each race has a promise of its own to lose against: one that all of them share would remember every race, and with
   * it every chunk, until the end.
   */
  async race<T>(work: Promise<T>): Promise<T> {
    let lose: (error: BackupError) => void = () => undefined;
    const failed = new Promise<never>((_, reject) => (lose = reject));
    this.waiting.add(lose);
    if (this.error !== undefined) lose(this.error);
    try {
      return await Promise.race([failed, work]);
    } finally {
      this.waiting.delete(lose);
    }
  }

  atEnd(cleanUp: () => void): void {
    this.cleanUps.push(cleanUp);
  }

  dispose(): void {
    for (const cleanUp of this.cleanUps) cleanUp();
  }
}

/** Words for what a server says of an archive or of a configuration only while it restores. */
function explainRestoreError(error: BackupError, stream: string): BackupError {
  if (error.code !== 'serverError') return error;
  const { serverCode, message, cause } = error;
  const advice = adviceFor(serverCode, message);
  if (advice === undefined) return error;
  const details = { cause, ...(serverCode === undefined ? {} : { serverCode }) };
  return new BackupError(error.code, `${message} ${advice.replaceAll('{stream}', stream)}`, details);
}

function adviceFor(code: number | undefined, text: string): string | undefined {
  switch (code) {
    case 10065:
      return 'Another stream takes the same subjects: restore {stream} with other subjects, or remove the overlap.';
    case 10074:
      return 'This server is not in a cluster: restore with one replica.';
    case 10047:
    case 10028:
    case 10002:
      return 'Free space in the account or raise its limit, then restore again.';
    case 10005:
      return 'No servers fit the replicas, cluster or tags asked for: restore with others.';
    default:
      return text.includes('archive/tar: invalid tar header')
        ? 'The archive is of server 2.15 or later; restore it to such a server.'
        : undefined;
  }
}
