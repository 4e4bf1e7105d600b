import assert from 'node:assert/strict';
import { isBackupError } from '../../../../src/engine/errors';
import { checkCompleteness, describeLaggingConsumers } from '../../../../src/engine/jobs/backup/completeness';
import type { ArchiveSummary, StreamState } from '../../../../src/engine/model';

function state(messages: number, firstSeq: number, lastSeq: number): StreamState {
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

function archive(messages: number, lastSeq: number, format: 'v1' | 'v2' = 'v1', exact = true): ArchiveSummary {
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
  const idle = state(100, 1, 100);

  it('requires the exact message count for an idle stream', () => {
    assert.equal(isRejected(archive(100, 100), idle, idle), false);
    assert.equal(isRejected(archive(99, 100), idle, idle), true);
    assert.equal(isRejected(archive(101, 100), idle, idle), true);
    assert.equal(isRejected(archive(100, 99), idle, idle), true);
  });

  it('allows messages published during the backup in a V1 archive, but not in V2', () => {
    const after = state(110, 1, 110);
    assert.equal(isRejected(archive(107, 107), idle, after), false);
    assert.equal(isRejected(archive(111, 111), idle, after), true);
    assert.equal(isRejected(archive(107, 107, 'v2'), idle, after), true);
    assert.equal(isRejected(archive(99, 100), idle, after), true);
  });

  it('allows as many missing messages as were removed during the backup', () => {
    const after = state(95, 16, 110);
    assert.equal(isRejected(archive(85, 100), idle, after), false);
    assert.equal(isRejected(archive(84, 100), idle, after), true);
  });

  it('requires the announced count if the stream was deleted or recreated during the backup', () => {
    assert.equal(isRejected(archive(100, 100), idle, undefined), false);
    assert.equal(isRejected(archive(60, 100), idle, undefined), true);
    assert.equal(isRejected(archive(60, 100), idle, state(3, 1, 3)), true);
  });

  it('accepts a higher count, but not a lower one, if the archive has no usable index', () => {
    assert.equal(isRejected(archive(120, 100, 'v1', false), idle, idle), false);
    assert.equal(isRejected(archive(90, 100, 'v1', false), idle, idle), true);
  });

  it('accepts an empty stream', () => {
    assert.equal(isRejected(archive(0, 0), state(0, 0, 0), state(0, 0, 0)), false);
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
    describeLaggingConsumers('S', { consumers: saved }, before);

  it('reports a consumer whose deliveries are missing from the archive', () => {
    const [text, ...others] = compare(
      [consumerAt('A', 20), consumerAt('B', 7)],
      [consumerAt('A', 30, 20), consumerAt('B', 7)],
    );
    assert.match(text ?? '', /^Stream S: .* consumer A at sequence 20, but sequence 30 was delivered/);
    assert.deepEqual(others, []);
  });

  it('accepts consumers that advanced, were created, or were deleted during the backup', () => {
    assert.deepEqual(
      compare([consumerAt('A', 31), consumerAt('NEW', 0)], [consumerAt('A', 30), consumerAt('GONE', 9)]),
      [],
    );
  });
});
