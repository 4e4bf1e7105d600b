/**
 * A stream that was rewound and has grown past its earlier end has a state that looks normal. Only the message at that
 * earlier end shows that its sequences were reused.
 */
import { isServerTime, parseTimeToNanoseconds } from '../../util/serverTime';
import { countMessagesBetween, type KnownMessage, type StreamSample } from '../streamSample';

/**
 * Returns the last message of a state, if the stream provably stored it. A last sequence without a message, as after a
 * replace that continued the sequences, has the time of an earlier one.
 */
export function findLastMessage(sample: StreamSample): KnownMessage | undefined {
  const { lastMessage, lastTime: time, lastTimeSeq: seq = sample.lastSeq, config } = sample;
  if (lastMessage !== undefined || time === undefined || !isServerTime(time)) return lastMessage;
  const isStored = config['has_last_message'] === true || countMessagesBetween(sample, seq, seq).min > 0;
  return isStored ? { seq, time } : undefined;
}

/** Returns the message that `newer` has in place of the last one of `older`, if another one was read there. */
export function findReplacement(older: StreamSample, newer: StreamSample): KnownMessage | undefined {
  const found = compareLastMessage(older, newer);
  return found?.isSame === false ? found : undefined;
}

/** Returns whether the last message of `older` was read from `newer`, at the same sequence. */
export function hasLastMessageOf(older: StreamSample, newer: StreamSample): boolean {
  return compareLastMessage(older, newer)?.isSame === true;
}

/** Returns whether the check for a rewind has left a doubt. No later run repeats it, so the earlier backup must be kept. */
export function hasUnreadMessage({ messageTimes }: StreamSample): boolean {
  return [...(messageTimes?.values() ?? [])].includes(undefined);
}

function compareLastMessage(older: StreamSample, { messageTimes }: StreamSample) {
  const last = messageTimes && findLastMessage(older);
  const time = last && messageTimes?.get(last.seq);
  if (last === undefined || time === undefined) return undefined;
  const lead = parseTimeToNanoseconds(time) - parseTimeToNanoseconds(last.time);
  return { seq: last.seq, time, isSame: last.mayBeEarlier ? lead <= 0n : lead === 0n };
}
