import assert from 'node:assert/strict';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import {
  compareConsumers,
  compareConsumerStart,
  findRestartedConsumers,
  findSkippingConsumers,
} from '../../../../src/engine/jobs/restore/upload/compareConsumers';
import { compareRestoredStream } from '../../../../src/engine/jobs/restore/upload/compareRestoredStream';
import type { ConsumerInfo, StreamInfo } from '../../../../src/engine/model';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { toStreamState } from '../../../../src/engine/nats/api/replies';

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
  const consumerWith = (ackFloor: bigint, ackPending: number, count = 0n) =>
    ({
      name: 'C',
      config: { durable_name: 'C', deliver_policy: 'new' },
      position: {
        delivered: { consumer: count, stream: 13n },
        ackFloor: { consumer: 0n, stream: ackFloor },
        ackPending,
      },
    }) as unknown as ConsumerInfo;
  const countDifferences = (saved: ConsumerInfo, live: ConsumerInfo, archive = {}) =>
    compareConsumers(
      { messages: 13, bytes: 0, firstSeq: '1', lastSeq: '13', consumers: 1 },
      {
        source: { missingConsumers: [] },
        summary: { consumers: [saved], lastSeq: 13n, ...archive },
      } as unknown as PlannedUpload,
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

  it('accepts a lower delivery count only if a V2 archive starts after that floor', () => {
    const countFor = (format: string, firstSeq: bigint) =>
      countDifferences(consumerWith(0n, 1, 6n), consumerWith(0n, 1, 3n), { format, firstSeq });
    assert.deepEqual([countFor('v2', 2n), countFor('v2', 1n), countFor('v1', 2n)], [0, 1, 1]);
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

describe('findSkippingConsumers for a consumer that had finished sequences 11 to 20 of 30', () => {
  const consumerAt = (consumer: bigint, stream: bigint) =>
    ({
      name: 'C',
      config: { durable_name: 'C', deliver_policy: 'new' },
      position: { delivered: { consumer, stream }, ackFloor: { consumer, stream }, ackPending: 0 },
    }) as unknown as ConsumerInfo;
  const summary = { consumers: [consumerAt(10n, 20n)], messages: 30, firstSeq: 1n, lastSeq: 30n };
  const hasSkipped = (deliveries: bigint, seq: bigint, config = {}, firstSeq = 1n) =>
    findSkippingConsumers({ summary, config } as unknown as PlannedUpload, [consumerAt(deliveries, seq)], firstSeq)
      .length > 0;

  it('reports it if its count has started again', () => {
    assert.deepEqual([hasSkipped(5n, 35n), hasSkipped(15n, 45n)], [true, true]);
  });

  it('reports it if its saved count has risen only by the new messages', () => {
    assert.ok(hasSkipped(15n, 35n));
  });

  it('reports it if a limit has removed no message of its backlog', () => {
    assert.ok(hasSkipped(15n, 45n, { max_age: 1e12 }, 21n));
  });

  it('accepts it during and after its backlog', () => {
    assert.deepEqual([hasSkipped(11n, 21n), hasSkipped(20n, 30n), hasSkipped(25n, 35n)], [false, false, false]);
  });

  it('accepts it if the stream can lack the messages that it has passed', () => {
    assert.ok(!hasSkipped(15n, 35n, { max_age: 1e12 }, 31n));
    for (const config of [{ max_msgs_per_subject: 1 }, { allow_msg_ttl: true }, { mirror: { name: 'ORIGIN' } }])
      assert.ok(!hasSkipped(15n, 35n, config));
  });
});

describe('compareRestoredStream for a consumer that has been used since the restore', () => {
  const consumerAt = (consumer: bigint, stream: bigint) => ({
    name: 'C',
    config: { durable_name: 'C' },
    position: { delivered: { consumer, stream }, ackFloor: { consumer, stream }, ackPending: 0 },
  });
  const announced = { messages: 30, bytes: 900, first_seq: 1, last_seq: 30, consumer_count: 1 };
  const state = toStreamState(announced);
  const config = { name: 'S' };
  const upload = {
    config,
    source: { state: announced, missingConsumers: [] },
    summary: { ...state, exact: true, consumers: [consumerAt(20n, 20n)] },
  } as unknown as PlannedUpload;
  async function listDifferences(seq: bigint) {
    const read = () => Promise.resolve({ config, state });
    const listConsumers = () => Promise.resolve([consumerAt(21n, seq)]);
    const api = { rules: {}, streamInfo: read, findStream: read, listConsumers } as unknown as JetStreamApi;
    const expected = { messages: 30, bytes: 900, firstSeq: '1', lastSeq: '30', consumers: 1 };
    const reply = { state, clockAhead: 0, recoveryStartTime: performance.now() };
    return (await compareRestoredStream(api, expected, upload, reply, () => assert.fail())).differences.map(
      ({ what }) => what,
    );
  }

  it('reports a difference only if it is ahead of its stream', async () => {
    assert.deepEqual([await listDifferences(21n), await listDifferences(31n)], [[], ['consumer C: position']]);
  });
});

describe("the comparison of a user's consumer that its follower resets", () => {
  const consumerAt = (consumer: bigint, stream: bigint) =>
    ({
      name: 'feed',
      config: { durable_name: 'feed', deliver_policy: 'new', ack_policy: 'flow_control' },
      position: { delivered: { consumer, stream }, ackFloor: { consumer, stream }, ackPending: 0, redelivered: 0 },
    }) as unknown as ConsumerInfo;
  const summary = { consumers: [consumerAt(100n, 100n)], messages: 105, firstSeq: 1n, lastSeq: 105n };
  const upload = { source: { missingConsumers: [] }, config: {}, summary } as unknown as PlannedUpload;
  const hasDifference = (live: ConsumerInfo) =>
    [
      ...compareConsumers(
        { messages: 105, bytes: 0, firstSeq: '1', lastSeq: '105', consumers: 1 },
        upload,
        { state: { firstSeq: 1n }, config: {} } as StreamInfo,
        [live],
        0,
      ).differences,
      ...findSkippingConsumers(upload, [live], 1n),
      ...findRestartedConsumers(summary, [live], 1n),
    ].length > 0;

  it('accepts a new delivery count, before and after the backlog is delivered', () => {
    assert.deepEqual([consumerAt(0n, 100n), consumerAt(5n, 105n)].map(hasDifference), [false, false]);
  });

  it('reports a position before the ack floor, and a backlog that was skipped', () => {
    const consumers = [consumerAt(0n, 0n), consumerAt(7n, 7n), consumerAt(0n, 105n), consumerAt(1n, 106n)];
    assert.deepEqual(consumers.map(hasDifference), [true, true, true, true]);
  });
});
