import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { hasApplyMark, withoutApplyMark } from '../../../../src/engine/config/fields/marks';
import { describeSteps } from '../../../../src/engine/jobs/steps/describeSteps';
import { listSteps } from '../../../../src/engine/jobs/steps/listSteps';
import { isRequiredWait, type StreamChange } from '../../../../src/engine/jobs/steps/step';
import type { StreamConfig } from '../../../../src/engine/model';
import { assertProperty } from '../../../support/properties';

const stream = fc.record(
  {
    name: fc.constant('S'),
    subjects: fc.subarray(['a', 'b'], { minLength: 1 }),
    retention: fc.constantFrom('limits', 'interest'),
    num_replicas: fc.constantFrom(1, 3, 5),
    placement: fc.record({ tags: fc.constantFrom(['x'], ['y']) }, { noNullPrototype: true }),
    max_msgs: fc.constantFrom(10, 20),
  },
  { requiredKeys: ['name', 'subjects', 'retention', 'num_replicas'], noNullPrototype: true },
) as fc.Arbitrary<StreamConfig>;
const worker = { durable_name: 'worker', num_replicas: 1 };
const facts = {
  clustered: true,
  hasDownServer: false,
  canClose: true,
  hasEphemeralConsumers: false,
  liveConsumers: [],
};
const change = fc
  .record({
    live: stream,
    wanted: stream,
    consumers: fc.subarray([{ wanted: { durable_name: 'new' } }]),
    liveConsumers: fc.subarray([worker]),
    version: fc.constantFrom('2.14.11', '2.15.4'),
  })
  .map((fields) => ({ ...facts, ...fields }));

/** Returns each request to the stream, with the configuration before it and whether a wait lies in between. */
function listRequests(input: StreamChange & { live: StreamConfig }) {
  let before = input.live;
  let hasWaited = true;
  return listSteps(input).flatMap((step) => {
    hasWaited ||= isRequiredWait(step);
    if (step.kind !== 'stream') return [];
    const after = step.config;
    const slow = [
      after.placement !== undefined && after.placement.tags?.[0] !== before.placement?.tags?.[0] ? 'move' : [],
      after.num_replicas === before.num_replicas ? [] : 'scale',
      after.retention === before.retention ? [] : 'retention',
    ].flat();
    const request = { before, after, slow, hasWaited };
    before = after;
    if (slow.length > 0) hasWaited = false;
    return request;
  });
}

function assertSafe(input: StreamChange & { live: StreamConfig; wanted: StreamConfig }): void {
  const requests = listRequests(input);
  assert.equal(requests.at(-1)?.after, input.wanted);
  for (const { after } of requests.slice(0, -1))
    if (after.max_msgs !== undefined || input.wanted.max_msgs !== undefined)
      assert.equal(after.max_msgs, input.live.max_msgs);
  for (const { before, after, slow, hasWaited } of requests) {
    assert.ok(slow.length <= 1 && (slow.length === 0 || hasWaited), `${slow.join()} overlaps another change`);
    if (slow[0] === 'move' || (slow[0] === 'scale' && before.num_replicas === 1))
      assert.equal(after.retention, 'limits');
    const addsReplicas = slow[0] === 'move' || Number(after.num_replicas) > Number(before.num_replicas);
    if (addsReplicas && before.num_replicas !== 1)
      assert.ok(
        (after.max_msgs ?? Infinity) >= (before.max_msgs ?? Infinity),
        'new replicas replay under a lower limit',
      );
    assert.ok(!withoutApplyMark(after).subjects?.join().includes('CLOSED'));
    const isTemporary = after.retention === 'limits' && withoutApplyMark(after).retention === 'interest';
    const isPaused = after.subjects?.join().includes('CLOSED');
    if (isTemporary && input.wanted.retention === 'interest') assert.ok(after.max_msgs === undefined || isPaused);
  }
}

describe('listSteps', () => {
  it('makes one slow change at a time, and never gives an interest stream its first new replicas', () =>
    assertProperty({ change }, ({ change: input }) => assertSafe(input)));

  it('continues safely after any request', () =>
    assertProperty({ change }, ({ change: input }) => {
      for (const { after } of listRequests(input).slice(0, -1)) assertSafe({ ...input, live: after });
    }));

  it('returns to the configuration of the user after any request', () =>
    assertProperty({ change }, ({ change: input }) => {
      for (const { after } of listRequests(input).filter((each) => hasApplyMark(each.after)))
        assertSafe({ ...input, live: after, wanted: withoutApplyMark(after), consumers: [] });
    }));

  const describeChange = (from: object, to: object, other: Partial<StreamChange> = {}) => {
    const live = { name: 'S', subjects: ['a'], num_replicas: 3, ...from };
    const input = { ...facts, version: '2.15.4', consumers: [], live, wanted: { ...live, ...to }, ...other };
    return describeSteps(input, listSteps(input));
  };

  it('sends an ordinary change, a move or a scale-up without a wait', () => {
    for (const to of [{ max_msgs: 5 }, { placement: { tags: ['x'] } }, { num_replicas: 5 }, { retention: 'interest' }])
      assert.equal(describeChange({}, to), undefined);
  });

  it('drops the replica of a server that is down without a wait', () => {
    assert.equal(describeChange({ retention: 'interest' }, { num_replicas: 2 }, { hasDownServer: true }), undefined);
  });

  it('waits for an earlier change before it sets interest retention', () => {
    assert.match(describeChange({}, { retention: 'interest' }, { unsettled: 'changing' })?.[0] ?? '', /^Wait/);
  });

  it('replicates a single-replica consumer before a scale-down only before 2.15', () => {
    assert.equal(describeChange({}, { num_replicas: 1 }, { liveConsumers: [worker] }), undefined);
    assert.deepEqual(describeChange({}, { num_replicas: 1 }, { liveConsumers: [worker], version: '2.14.11' }), [
      'Give worker a replica on every server of the stream, and wait for the replicas.',
      'Scale the stream to 1 replica, and wait for the replicas.',
      'Set num_replicas of worker back.',
      'Finish the update of the stream.',
    ]);
  });
});
