import { BackupError } from '../../errors';
import type { ConsumerPosition, JsonObject, JsonValue, SequencePair } from '../../model';
import { isObject } from '../../util/isObject';
import { integerOrZero, isInteger } from '../../util/json/isInteger';
import { archiveDamagedError } from '../bytes/archiveErrors';
import type { ConsumerState } from '../bytes/consumerState';

/**
 * Parses a consumer state in the JSON format of server 2.15.
 *
 * @throws BackupError `archiveDamaged` if server 2.15 would reject it.
 */
export function readPosition(state: JsonObject, consumer: string): ConsumerPosition {
  const description = `consumers/${consumer}`;
  const delivered = readSequencePair(state.delivered, `"delivered" in ${description}`);
  const ackFloor = readSequencePair(state.ack_floor, `"ack_floor" in ${description}`);
  if (ackFloor.consumer > delivered.consumer || ackFloor.stream > delivered.stream) {
    throw archiveDamagedError(`${description} has an ack floor above its last delivered sequence`);
  }
  const pending = keysOf(state.pending, `"pending" in ${description}`);
  for (const key of pending) {
    const seq = /^[1-9]\d{0,19}$/.test(key) ? BigInt(key) : -1n;
    if (seq <= ackFloor.stream || seq > delivered.stream)
      throw new BackupError('archiveDamaged', `pending sequence ${key} in ${description} is out of range`, {
        consumer,
      });
    if (hasInt64Overflow((state.pending as JsonObject)[key]))
      throw archiveDamagedError(`pending sequence ${key} in ${description} has an invalid timestamp`);
  }
  const redelivered = keysOf(state.redelivered, `"redelivered" in ${description}`).length;
  return { delivered, ackFloor, ackPending: pending.length, redelivered };
}

/** Checks for a value that overflows the signed 64-bit integer that the server uses for timestamps. */
function hasInt64Overflow(value: JsonValue | undefined): boolean {
  return isObject(value) && Object.values(value).some((each) => typeof each === 'bigint' && each >= 1n << 63n);
}

function readSequencePair(value: JsonValue | undefined, description: string): SequencePair {
  if (!isObject(value)) throw archiveDamagedError(`${description} is missing`);
  return { consumer: parseUint64(value.consumer_seq, description), stream: parseUint64(value.stream_seq, description) };
}

function keysOf(value: JsonValue | undefined, description: string): string[] {
  if (value === undefined || value === null) return [];
  if (!isObject(value)) throw archiveDamagedError(`${description} is unreadable`);
  return Object.keys(value);
}

/** Converts a JSON value to an unsigned 64-bit integer. */
export function parseUint64(value: JsonValue | undefined, description: string): bigint {
  if (isInteger(value)) {
    const exact = BigInt(value);
    if (exact >= 0n && exact < 1n << 64n) return exact;
  }
  throw archiveDamagedError(`${description} is not an unsigned 64-bit integer`);
}

/** Converts a consumer state that {@link readPosition} has accepted. */
export function decodeConsumerStateJson(state: JsonObject, { delivered, ackFloor }: ConsumerPosition): ConsumerState {
  const entriesOf = (value: JsonValue | undefined) => Object.entries(isObject(value) ? value : {});
  const pending = entriesOf(state.pending).map(([seq, entry]) => {
    const fields = isObject(entry) ? entry : {};
    return {
      seq: BigInt(seq),
      consumerSeq: integerOrZero(fields.Sequence),
      nanoseconds: integerOrZero(fields.Timestamp),
    };
  });
  const redelivered = entriesOf(state.redelivered)
    .filter(([seq]) => /^\d{1,20}$/.test(seq))
    .map(([seq, count]) => ({ seq: BigInt(seq), count: integerOrZero(count) }));
  return { delivered, ackFloor, pending, redelivered };
}

/** Builds a consumer state in the JSON format of server 2.15. */
export function encodeConsumerStateJson({ delivered, ackFloor, pending, redelivered }: ConsumerState): JsonObject {
  const encodePair = ({ consumer, stream }: SequencePair) => ({ consumer_seq: consumer, stream_seq: stream });
  const pendingBySeq = pending.map(
    ({ seq, consumerSeq, nanoseconds }) => [String(seq), { Sequence: consumerSeq, Timestamp: nanoseconds }] as const,
  );
  const countsBySeq = redelivered.map(({ seq, count }) => [String(seq), count] as const);
  return {
    delivered: encodePair(delivered),
    ack_floor: encodePair(ackFloor),
    ...(pending.length > 0 && { pending: Object.fromEntries(pendingBySeq) }),
    ...(redelivered.length > 0 && { redelivered: Object.fromEntries(countsBySeq) }),
  };
}
