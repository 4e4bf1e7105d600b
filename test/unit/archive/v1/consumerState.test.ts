import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  decodeConsumerState,
  encodeConsumerState,
  readConsumerState,
} from '../../../../src/engine/archive/v1/consumerStateFile';
import * as v2 from '../../../../src/engine/archive/v2/consumerStateJson';
import type { JsonObject } from '../../../../src/engine/model';
import { parseJson, stringifyJson } from '../../../../src/engine/util/json/losslessJson';
import { assertProperty } from '../../../support/properties';
import { uvarint, varint } from '../makeArchive';

const read = (...bytes: number[]) => readConsumerState(Uint8Array.from(bytes));
const toUnordered = (value: object) => (Array.isArray(value) ? new Set(value) : value);
const damagedError = { code: 'archiveDamaged' };

/** Ack floor 10/20, delivered 13/24, two pending, one redelivered. */
const busyStateBytes = [
  ...[22, 2, ...uvarint(10), ...uvarint(20), ...uvarint(13), ...uvarint(24), 2, ...varint(1795479819)],
  ...[1, 1, ...varint(5), 4, 3, ...varint(-1)],
  ...[1, 4, 2],
];

describe('consumerState', () => {
  it('reads the state of a real new consumer', () => {
    assert.deepEqual(readConsumerState(Buffer.from('1602000000000000', 'hex')), {
      delivered: { consumer: 0n, stream: 0n },
      ackFloor: { consumer: 0n, stream: 0n },
      ackPending: 0,
      redelivered: 0,
    });
  });

  it('reads pending and redelivered messages', () => {
    assert.deepEqual(read(...busyStateBytes), {
      delivered: { consumer: 13n, stream: 24n },
      ackFloor: { consumer: 10n, stream: 20n },
      ackPending: 2,
      redelivered: 1,
    });
  });

  it('reads version 1, which stores delivered sequences relative to the ack floor', () => {
    const pending = [1, ...varint(1795479819), 1, ...varint(3)];
    assert.deepEqual(read(22, 1, 10, 20, 4, 5, ...pending, 0), {
      delivered: { consumer: 13n, stream: 24n },
      ackFloor: { consumer: 10n, stream: 20n },
      ackPending: 1,
      redelivered: 0,
    });
    assert.deepEqual(read(22, 1, 1, 1, 4, 5, 0, 0).delivered, { consumer: 4n, stream: 5n });
  });

  const number = fc.bigInt(1n, 2n ** 61n);
  const pair = fc.record({ consumer: number, stream: number }, { noNullPrototype: true });
  const entries = fc.uniqueArray(fc.tuple(number, number, fc.bigInt(0n, 2n ** 33n)), {
    selector: ([offset]) => offset,
  });
  it('is written and read back in V1 and V2', () =>
    assertProperty({ ackFloor: pair, entries }, ({ ackFloor, entries }) => {
      const pending = entries.map(([offset, consumerSeq, seconds]) => ({
        seq: ackFloor.stream + offset,
        consumerSeq,
        nanoseconds: seconds * 10n ** 9n,
      }));
      const redelivered = entries.slice(1).map(([seq, count]) => ({ seq, count }));
      const state = { ackFloor, delivered: { consumer: 2n ** 61n, stream: 2n ** 62n + 1n }, pending, redelivered };
      assert.deepEqual(decodeConsumerState(encodeConsumerState(state)), state);
      const json = parseJson(stringifyJson(v2.encodeConsumerStateJson(state))) as JsonObject;
      const read = v2.decodeConsumerStateJson(json, v2.readPosition(json, 'C'));
      // JSON objects do not keep the order of numeric names.
      assert.deepEqual(Object.values(read).map(toUnordered), Object.values({ ...read, ...state }).map(toUnordered));
    }));

  it('rejects a state that is truncated or has trailing bytes', () => {
    for (let size = 0; size < busyStateBytes.length; size++) {
      assert.throws(() => read(...busyStateBytes.slice(0, size)), damagedError, `${size} bytes`);
    }
    assert.throws(() => read(...busyStateBytes, 0), damagedError);
  });

  it('rejects an invalid magic byte, version, sequence or count', () => {
    assert.throws(() => read(21, 2, 0, 0, 0, 0, 0, 0), damagedError);
    assert.throws(() => read(22, 3, 0, 0, 0, 0, 0, 0), damagedError);
    assert.throws(() => read(22, 2, 0, ...uvarint(1n << 63n), 0, 0, 0, 0), damagedError);
    assert.throws(() => read(22, 2, 0, 0, 0, 0, ...uvarint(1n << 40n), 0, 0), damagedError);
  });
});
