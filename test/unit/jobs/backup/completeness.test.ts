import assert from 'node:assert/strict';
import { isBackupError } from '../../../../src/engine/errors';
import { checkCompleteness, findRolledBackConsumers } from '../../../../src/engine/jobs/backup/snapshot/completeness';
import type { ArchiveSummary, StreamState } from '../../../../src/engine/model';

function createState(messages: number, firstSeq: number, lastSeq: number): StreamState {
  return {
    messages,
    bytes: messages * 100,
    firstSeq: BigInt(firstSeq),
    firstTime: '',
    lastSeq: BigInt(lastSeq),
    lastTime: '',
    consumerCount: 0,
    numDeleted: 0,
  };
}

function createSummary(messages: number, lastSeq: number, format: 'v1' | 'v2' = 'v1', exact = true): ArchiveSummary {
  return {
    format,
    messages,
    bytes: messages * 100,
    firstSeq: 1n,
    lastSeq: BigInt(lastSeq),
    exact,
    hasTombstones: false,
    consumers: [],
    uncompressedBytes: 0,
    archiveBytes: 0,
  };
}

function isRejected(...args: [ArchiveSummary, StreamState, StreamState | undefined]): boolean {
  try {
    checkCompleteness('S', ...args);
    return false;
  } catch (error) {
    assert.ok(isBackupError(error) && error.code === 'archiveMismatch');
    return true;
  }
}

describe('checkCompleteness', () => {
  const idleState = createState(100, 1, 100);

  it('requires the exact message count for an idle stream', () => {
    assert.equal(isRejected(createSummary(100, 100), idleState, idleState), false);
    assert.equal(isRejected(createSummary(99, 100), idleState, idleState), true);
    assert.equal(isRejected(createSummary(101, 100), idleState, idleState), true);
    assert.equal(isRejected(createSummary(100, 99), idleState, idleState), true);
  });

  it('allows messages published during the backup in a V1 archive, but not in V2', () => {
    const after = createState(110, 1, 110);
    assert.equal(isRejected(createSummary(107, 107), idleState, after), false);
    assert.equal(isRejected(createSummary(111, 111), idleState, after), true);
    assert.equal(isRejected(createSummary(107, 107, 'v2'), idleState, after), true);
    assert.equal(isRejected(createSummary(99, 100), idleState, after), true);
  });

  it('allows as many missing messages as were removed during the backup', () => {
    const after = createState(95, 16, 110);
    assert.equal(isRejected(createSummary(85, 100), idleState, after), false);
    assert.equal(isRejected(createSummary(84, 100), idleState, after), true);
  });

  it('requires the message count from the start of the backup if the stream was deleted or recreated during the backup', () => {
    assert.equal(isRejected(createSummary(100, 100), idleState, undefined), false);
    assert.equal(isRejected(createSummary(60, 100), idleState, undefined), true);
    assert.equal(isRejected(createSummary(60, 100), idleState, createState(3, 1, 3)), true);
  });

  it('accepts more messages than expected, but not fewer, if the archive has no usable index', () => {
    assert.equal(isRejected(createSummary(120, 100, 'v1', false), idleState, idleState), false);
    assert.equal(isRejected(createSummary(90, 100, 'v1', false), idleState, idleState), true);
  });

  it('accepts an empty stream', () => {
    assert.equal(isRejected(createSummary(0, 0), createState(0, 0, 0), createState(0, 0, 0)), false);
  });
});

describe('consumersBehind', () => {
  const consumerAt = (name: string, delivered: number, floor = delivered) => ({
    name,
    config: {},
    position: {
      delivered: { consumer: BigInt(delivered), stream: BigInt(delivered) },
      ackFloor: { consumer: BigInt(floor), stream: BigInt(floor) },
      ackPending: 0,
      redelivered: 0,
    },
  });
  const compare = (saved: ReturnType<typeof consumerAt>[], before: ReturnType<typeof consumerAt>[]) =>
    findRolledBackConsumers({ consumers: saved, lastSeq: 40n }, before);

  it('reports a consumer whose deliveries are missing from the archive', () => {
    const names = compare([consumerAt('A', 20), consumerAt('B', 7)], [consumerAt('A', 30, 20), consumerAt('B', 7)]);
    assert.deepEqual(names, ['A']);
  });

  it('announces no redelivery for a consumer that is ahead of its stream', () => {
    assert.deepEqual(compare([consumerAt('A', 40)], [consumerAt('A', 100)]), []);
  });

  it('accepts consumers that advanced, were created, or were deleted during the backup', () => {
    assert.deepEqual(
      compare([consumerAt('A', 31), consumerAt('NEW', 0)], [consumerAt('A', 30), consumerAt('GONE', 9)]),
      [],
    );
  });
});
