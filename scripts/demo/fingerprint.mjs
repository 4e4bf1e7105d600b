import { createHash } from 'node:crypto';

/**
 * @typedef {object} Fingerprint Summary of a stream's contents, read from the server.
 * @property {number} messages
 * @property {number} bytes
 * @property {number} firstSeq
 * @property {number} lastSeq
 * @property {number} deleted Number of deleted messages between the first and last sequence.
 * @property {string} sha256 Hash of every message's sequence, timestamp, subject, headers and body.
 * @property {string[]} consumers One line per consumer, with its ack floor and pending counts.
 */

/**
 * Reads every message of a stream and returns the stream's fingerprint.
 * @param {import('nats').NatsConnection} nc
 * @param {string} stream
 * @returns {Promise<Fingerprint>}
 */
export async function readStreamFingerprint(nc, stream) {
  const manager = await nc.jetstreamManager();
  const { state } = await manager.streams.info(stream, { deleted_details: true });
  const deleted = new Set(state.deleted ?? []);
  const hash = createHash('sha256');
  for (let seq = state.first_seq; seq <= state.last_seq; seq++) {
    if (deleted.has(seq)) continue;
    const message = await manager.streams.getMessage(stream, { seq });
    const headerLines =
      message.header === undefined
        ? ''
        : [...message.header].map(([name, headerValues]) => `${name}=${headerValues.join()}`);
    hash.update(JSON.stringify([seq, message.timestamp, message.subject, headerLines])).update(message.data);
  }
  const consumers = [];
  for await (const info of manager.consumers.list(stream)) {
    const { ack_floor: floor, num_ack_pending: unacknowledged, num_pending: pending } = info;
    const statistics = `ack floor ${floor.stream_seq}, ${unacknowledged} unacknowledged, ${pending} pending`;
    consumers.push(`${info.name}: ${statistics}`);
  }
  return {
    messages: state.messages,
    bytes: state.bytes,
    firstSeq: state.first_seq,
    lastSeq: state.last_seq,
    deleted: deleted.size,
    sha256: hash.digest('hex'),
    consumers: consumers.sort(),
  };
}
