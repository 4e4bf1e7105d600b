import assert from 'node:assert/strict';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import {
  compareConsumers,
  compareConsumerStart,
  findRestartedConsumers,
} from '../../../../src/engine/jobs/restore/upload/compareConsumers';
import type { ConsumerInfo, StreamInfo } from '../../../../src/engine/model';

describe('compareStart for a recreated consumer with a filter and start sequence 200', () => {
  const consumerAt = (consumer: bigint, stream: bigint) =>
    ({
      name: 'C',
      config: { deliver_policy: 'by_start_sequence', opt_start_seq: 200, filter_subject: 'rare' },
      position: { delivered: { consumer, stream }, ackFloor: { consumer, stream } },
    }) as unknown as ConsumerInfo;
  const hasDifference = (saved: ConsumerInfo, currentStreamSeq: bigint) =>
    compareConsumerStart(saved, consumerAt(0n, currentStreamSeq), 1n, false).length > 0;

  it('accepts the configured start if the consumer had only skipped messages of other subjects', () => {
    assert.deepEqual(
      [0n, 199n, 213n, 214n].map((currentStreamSeq) => hasDifference(consumerAt(0n, 213n), currentStreamSeq)),
      [true, false, false, true],
    );
  });

  it('reports a difference at the configured start if the consumer had acknowledged messages', () => {
    assert.ok(hasDifference(consumerAt(3n, 213n), 199n));
  });
});

describe('compareConsumers for a consumer that was saved with an unset ack floor', () => {
  const consumerWith = (ackFloor: bigint, ackPending: number) =>
    ({
      name: 'C',
      config: { durable_name: 'C', deliver_policy: 'new' },
      position: { delivered: { consumer: 0n, stream: 13n }, ackFloor: { consumer: 0n, stream: ackFloor }, ackPending },
    }) as unknown as ConsumerInfo;
  const countDifferences = (saved: ConsumerInfo, live: ConsumerInfo) =>
    compareConsumers(
      { messages: 13, bytes: 0, firstSeq: '1', lastSeq: '13', consumers: 1 },
      { source: { missingConsumers: [] }, summary: { consumers: [saved], lastSeq: 13n } } as unknown as PlannedUpload,
      { state: { firstSeq: 1n }, config: {} } as StreamInfo,
      [live],
      0,
    ).differences.length;

  it('accepts an ack floor at its position if no message is pending', () => {
    assert.equal(countDifferences(consumerWith(0n, 0), consumerWith(13n, 0)), 0);
  });

  it('reports an ack floor that has passed a pending message', () => {
    assert.equal(countDifferences(consumerWith(0n, 1), consumerWith(13n, 1)), 1);
  });
});

describe('findRestartedConsumers for a consumer that had finished the last 10 of 100 messages', () => {
  const consumerAt = (consumer: bigint, stream: bigint) =>
    ({
      name: 'C',
      config: { durable_name: 'C', deliver_policy: 'new' },
      position: { delivered: { consumer, stream }, ackFloor: { consumer, stream }, ackPending: 0 },
    }) as unknown as ConsumerInfo;
  const summary = { consumers: [consumerAt(10n, 100n)], messages: 100, lastSeq: 100n };
  const isRestarted = (deliveries: bigint, seq: bigint) =>
    findRestartedConsumers(summary, [consumerAt(deliveries, seq)], 1n).length > 0;

  it('reports it during and after a replay of the stream', () => {
    assert.deepEqual([isRestarted(40n, 40n), isRestarted(100n, 100n), isRestarted(105n, 105n)], [true, true, true]);
  });

  it('accepts new messages and their redeliveries', () => {
    assert.deepEqual([isRestarted(10n, 100n), isRestarted(15n, 105n), isRestarted(500n, 105n)], [false, false, false]);
  });
});
