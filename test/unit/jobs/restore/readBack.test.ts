import assert from 'node:assert/strict';
import { compareConsumerStart } from '../../../../src/engine/jobs/restore/upload/compareConsumers';
import type { ConsumerInfo } from '../../../../src/engine/model';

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
