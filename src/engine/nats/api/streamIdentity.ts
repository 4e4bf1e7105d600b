import { createHash } from 'node:crypto';
import type { StreamInfo } from '../../model';
import { parseTimeToNanoseconds } from '../../util/serverTime';
import { requestMessage } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';
import { assertCanReadMessages, canReadMessages } from './leafNodeLimits';
import { bigintOf } from './replies';

const base62Digits = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';

/**
 * Returns the ID by which servers 2.15 and later distinguish a stream from another with the same name. It also appears
 * in the headers of messages sourced from the stream.
 *
 * @param created Creation time as reported by the server: RFC 3339, UTC.
 */
export function computeStreamIdentity(created: string): string {
  return shortHash(created);
}

/** Returns the eight-character hash that servers use to abbreviate a string in stored data. */
export function shortHash(text: string): string {
  const hash = createHash('sha256').update(text).digest().subarray(0, 8);
  return Array.from(hash, (byte) => base62Digits[byte % base62Digits.length]).join('');
}

/**
 * Finds the sequence of the first message at or after a time, or the next sequence if there is no such message yet.
 * Requires 2.11 or later. May create a short-lived consumer if messages cannot be read across a leaf node connection.
 *
 * @param stream Recent stream info. Messages published since then are also found.
 * @param time Timestamp in RFC 3339 format.
 * @throws BackupError as `apiRequest` and `assertCanReadMessages`
 */
export async function findFirstSequenceSince(api: JetStreamApi, stream: StreamInfo, time: string): Promise<bigint> {
  const { config, state } = stream;
  if (!(await canReadMessages(api, stream))) {
    const start = parseTimeToNanoseconds(time);
    if (parseTimeToNanoseconds(state.lastTime) < start) return state.lastSeq + 1n;
    if (parseTimeToNanoseconds(state.firstTime) >= start) return state.firstSeq;
    // With other retention policies, adding and removing a consumer affects which messages are kept.
    if (config.retention === 'limits') return await findConsumerStart(api, config.name, time);
  }
  await assertCanReadMessages(api, stream);
  const operation = `Reading a message of ${config.name}`;
  const message = await requestMessage(api.connection, config.name, operation, { start_time: time });
  return message === undefined ? state.lastSeq + 1n : bigintOf(message['seq']);
}

/** Returns the sequence at which a new consumer starts for a time. The server deletes that consumer after a second. */
async function findConsumerStart(api: JetStreamApi, stream: string, time: string): Promise<bigint> {
  const { position } = await api.createConsumer(stream, {
    deliver_policy: 'by_start_time',
    opt_start_time: time,
    ack_policy: 'explicit',
    inactive_threshold: 1e9,
  });
  return position.delivered.stream + 1n;
}
