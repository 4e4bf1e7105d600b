import assert from 'node:assert/strict';
import { truncateConsumerState } from '../../../../src/engine/archive/v1/consumerFileReader';
import { readConsumerState } from '../../../../src/engine/archive/v1/consumerStateFile';
import { uvarint, varint } from '../makeArchive';

/** Ack floor 10/20 and last delivery 200/300, each as consumer sequence/stream sequence. */
const positionBytes = [...uvarint(10), ...uvarint(20), ...uvarint(200), ...uvarint(300)];
const time = varint(1795479819);
/** Pending entries for sequences 25 and 150. */
const pending = [2, ...time, 5, 3, ...varint(5), ...uvarint(130), ...uvarint(90), ...varint(-1)];

/** Truncates a state, and checks that the result parses back to the same position. */
function truncateState(bytes: number[], lastSeq: bigint) {
  const intact = Uint8Array.from(bytes);
  const result = truncateConsumerState(intact, readConsumerState(intact), lastSeq);
  assert.ok(result.bytes.length <= intact.length, 'the state fits in its original file');
  assert.deepEqual(readConsumerState(result.bytes), result.position);
  return result.position;
}

describe('truncateConsumerState', () => {
  it('keeps pending and redelivered entries for messages that are in the archive', () => {
    assert.deepEqual(truncateState([22, 2, ...positionBytes, ...pending, 2, 5, 2, ...uvarint(130), 7], 100n), {
      delivered: { consumer: 200n, stream: 100n },
      ackFloor: { consumer: 10n, stream: 20n },
      ackPending: 1,
      redelivered: 1,
    });
  });

  it('advances the ack floor to the last sequence if no pending message remains', () => {
    const lastPosition = { consumer: 200n, stream: 22n };
    assert.deepEqual(truncateState([22, 2, ...positionBytes, ...pending, 0], 22n), {
      delivered: lastPosition,
      ackFloor: lastPosition,
      ackPending: 0,
      redelivered: 0,
    });
  });

  it('lowers an ack floor that is past the last sequence, and keeps the redelivery counts of messages below the floor', () => {
    const positionPastEnd = [...uvarint(40), ...uvarint(50), ...uvarint(40), ...uvarint(50)];
    const offsetBelowFloor = uvarint(BigInt.asUintN(64, 7n - 50n));
    assert.deepEqual(truncateState([22, 2, ...positionPastEnd, 0, 1, ...offsetBelowFloor, 3], 30n), {
      delivered: { consumer: 40n, stream: 30n },
      ackFloor: { consumer: 40n, stream: 30n },
      ackPending: 0,
      redelivered: 1,
    });
  });

  it('leaves an ack floor of zero unchanged', () => {
    const position = truncateState([22, 2, 0, 0, 0, ...uvarint(300), 0, 0], 299n);
    assert.deepEqual(position.ackFloor, { consumer: 0n, stream: 0n });
    assert.deepEqual(position.delivered, { consumer: 0n, stream: 299n });
  });

  it('reads and writes version 1, which stores delivered sequences relative to the ack floor', () => {
    const version1State = [22, 1, 10, 20, 4, 50, 2, ...time, 5, ...varint(3), 40, ...varint(3), 0];
    assert.deepEqual(truncateState(version1State, 30n), {
      delivered: { consumer: 13n, stream: 30n },
      ackFloor: { consumer: 10n, stream: 20n },
      ackPending: 1,
      redelivered: 0,
    });
  });
});
