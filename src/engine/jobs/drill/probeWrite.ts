import { randomUUID } from 'node:crypto';
import { BackupError, isBackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { publishToStream, type OutgoingMessage } from '../../nats/messages/publishToStream';
import { isStreamFull } from '../../nats/api/serverTexts';
import { parseSubject } from '../../nats/connection/subject';
import type { WriteProbe } from '../../results/drillResults';
import { poll } from '../../util/async/retry';
import type { PlannedUpload } from '../restore/plan/restorePlan';
import { isBusySubject } from './isolatePlan';

/** Time within which a stream with `no_ack` must have stored the message. */
const storeTimeoutMs = 5000;

/**
 * Publishes one message to a restored stream, and checks that it is stored after the backup's last sequence.
 *
 * @throws BackupError `serverError` or `restoredDiffers` if the stream does not accept it; an error of the connection
 */
export async function probeWrite(api: JetStreamApi, { config, source, summary }: PlannedUpload): Promise<WriteProbe> {
  if (config.sealed === true) return 'sealed';
  if (source.config.mirror !== undefined) return 'mirror';
  const message = buildProbe(config);
  if (message === undefined) return 'noSubjects';
  const operation = `Writing to the restored stream ${config.name}`;
  try {
    const seq = await (config['no_ack'] === true
      ? publishWithoutAck(api, config.name, message, operation)
      : publishToStream(api.connection, message, operation));
    if (seq === undefined) return 'full';
    if (seq > summary.lastSeq) return 'accepted';
    const text = `${operation}: the new message got sequence ${seq}, but the backup ends at ${summary.lastSeq}.`;
    throw new BackupError('restoredDiffers', text);
  } catch (error) {
    if (isBackupError(error) && isStreamFull(error)) return 'full';
    throw error;
  }
}

/** Returns undefined if the stream has no subject for clients. */
function buildProbe({
  subjects = [],
  allow_msg_counter: isCounter,
}: StreamInfo['config']): OutgoingMessage | undefined {
  const token = `drill-${randomUUID()}`;
  const literals = subjects.map((filter) => filter.replace(/(?<=^|\.)[*>](?=\.|$)/g, token));
  const subject = literals.find((literal) => !isBusySubject(literal));
  if (subject === undefined) return undefined;
  // An empty message fits any `max_msg_size`.
  const headers = isCounter === true ? ([['Nats-Incr', '+1']] as const) : [];
  return { subject: parseSubject(subject), headers, body: new Uint8Array() };
}

/** Returns the stream's new last sequence, or undefined if the stream may have rejected the message because it is full. */
async function publishWithoutAck(api: JetStreamApi, stream: string, { subject }: OutgoingMessage, operation: string) {
  const before = await api.streamInfo(stream);
  api.connection.publish(subject);
  const deadline = performance.now() + storeTimeoutMs;
  const isStored = ({ state }: StreamInfo) => state.lastSeq > before.state.lastSeq;
  const isDone = (info: StreamInfo) => isStored(info) || performance.now() > deadline;
  const after = await poll(() => api.streamInfo(stream), { delayMs: 10, isDone });
  if (isStored(after)) return after.state.lastSeq;
  if (after.config.discard === 'new') return undefined;
  throw new BackupError('timeout', `${operation}: the message was not stored.`);
}
