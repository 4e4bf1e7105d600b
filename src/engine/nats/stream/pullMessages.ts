import { BackupError } from '../../errors';
import { onAbort } from '../../util/async/abort';
import type { MessageBytes } from '../connection/messageInterceptor';
import type { ServerConnection } from '../connection/serverConnection';

/** A message that a consumer delivered, with its exact bytes. */
export interface PulledMessage extends Omit<MessageBytes, 'reply'> {
  seq: bigint;
  consumerSeq: bigint;
  /** Timestamp in nanoseconds since the Unix epoch. */
  nanoseconds: bigint;
}

interface PullRequest {
  stream: string;
  consumer: string;
  maxMessages: number;
  /** Default: unlimited. */
  maxBytes?: number;
  /** Time without a message after which the request fails, in milliseconds. */
  idleTimeoutMs: number;
  signal?: AbortSignal;
}

interface PullResult {
  messages: PulledMessage[];
  /** The status that ended the request, such as `404 No Messages`. Absent if the request was filled. */
  status?: string;
}

/**
 * Requests the next messages of a pull consumer, without waiting for new ones.
 *
 * @throws BackupError `serverError` if the server changed a subject; `timeout`, `connectionLost`, `permissionDenied`, `cancelled`
 */
export async function pullMessages(connection: ServerConnection, request: PullRequest): Promise<PullResult> {
  const { stream, consumer, maxMessages, maxBytes, idleTimeoutMs, signal } = request;
  const subject = connection.apiSubject('CONSUMER', 'MSG', 'NEXT', stream, consumer);
  const inbox = connection.newInbox();
  const messages: PulledMessage[] = [];
  const cleanUps: (() => void)[] = [];
  const received = new Promise<PullResult>((resolve, reject) => {
    const fail = () => reject(new BackupError('timeout', `The server stopped sending the messages of ${stream}.`));
    const timer = setTimeout(fail, idleTimeoutMs);
    let bytes = 0;
    let replyBytes = 0;
    const inboxId = Buffer.from(inbox.slice(inbox.lastIndexOf('.') + 1));
    const receive = (delivered: MessageBytes) => {
      const { headers, body } = delivered;
      // The status that ends a request has no reply subject, and neither has the reply of another subscriber.
      if (delivered.reply === '') {
        const status = readStatus(headers);
        return status === '' ? undefined : resolve({ messages, status });
      }
      const { subject: messageSubject, reply } = rejoinSubject(delivered);
      const { seq, consumerSeq, nanoseconds } = parseAckSubject(reply);
      // The server delivers a message under the name of the inbox if another account imports the inbox and subscribes
      // to it. Servers before 2.10.28 and 2.11.2 also do so if the subject ends with "@" and comes from another server.
      if (messageSubject.includes(inboxId)) {
        const text = `The server changed the subject of message ${seq} during its delivery.`;
        return reject(new BackupError('serverError', text));
      }
      messages.push({ seq, consumerSeq, nanoseconds, subject: messageSubject, headers, body });
      timer.refresh();
      bytes += messageSubject.length + headers.length + body.length;
      replyBytes += reply.length;
      // A request that is filled to the last byte gets no status. Whether reply subjects count depends on the version.
      if (messages.length === maxMessages || bytes === maxBytes || bytes + replyBytes === maxBytes)
        resolve({ messages });
    };
    cleanUps.push(
      () => clearTimeout(timer),
      onAbort(signal, () => reject(new BackupError('cancelled', `Reading stream ${stream} was canceled.`))),
      connection.onClosed((cause) => reject(cause ?? new BackupError('connectionLost', 'The connection was closed.'))),
      connection.onPermissionError((error, denied) => void ((denied === subject || denied === inbox) && reject(error))),
      connection.subscribeToBytes(inbox, receive),
    );
    connection.publish(subject, JSON.stringify({ batch: maxMessages, max_bytes: maxBytes, no_wait: true }), inbox);
  });
  try {
    return await received;
  } finally {
    for (const cleanUp of cleanUps) cleanUp();
  }
}

/**
 * Returns the stored subject and the ack subject of a message. Between servers, both travel as `<ack subject>@<stored
 * subject>`. Servers before 2.10.28 and 2.11.2 split this at the last "@", which leaves the start of a stored subject
 * that contains "@" in the ack subject. Stream names can contain "@" too, but they precede the eighth dot.
 */
function rejoinSubject({ subject, reply }: MessageBytes): Pick<MessageBytes, 'subject' | 'reply'> {
  const [, ackSubject, start] = (reply.includes('@') && /^((?:[^.]*\.){8}[^@]*)@(.*)$/s.exec(reply)) || [];
  if (ackSubject === undefined) return { subject, reply };
  return { subject: Buffer.concat([Buffer.from(`${start}@`, 'latin1'), subject]), reply: ackSubject };
}

function readStatus(headers: Uint8Array): string {
  return /^NATS\/1\.0 (.*)/.exec(Buffer.from(headers).toString())?.[1] ?? '';
}

/** Matches `$JS.ACK.[domain.account.]stream.consumer.deliveries.sequence.consumerSequence.time.pending`, with any further tokens. */
const ackSubjectPattern = /^(?:[^.]*\.){5}(?:(?:[^.]*\.){2})?(\d+)\.(\d+)\.(\d+)\.[^.]/;

function parseAckSubject(subject: string): Pick<PulledMessage, 'seq' | 'consumerSeq' | 'nanoseconds'> {
  const [, seq = '0', consumerSeq = '0', time = '0'] = ackSubjectPattern.exec(subject) ?? [];
  return { seq: BigInt(seq), consumerSeq: BigInt(consumerSeq), nanoseconds: BigInt(time) };
}
