import assert from 'node:assert/strict';
import { compareConsumers } from '../../model/compareConsumers';
import type { ObservedConsumer, ObservedStream } from '../../model/observedStream';
import type { StreamBackupStates } from '../../model/streamBackupStates';
import { buildBackup, buildConsumer, buildLedger, buildPosition, buildStream } from './modelStates';

interface State {
  backedUp: StreamBackupStates;
  restored: ObservedStream;
}

interface Boundary {
  inside: State;
  /** Changes to that state that make it a fault, by description. The engine's reports are unchanged. */
  outside: Record<string, Partial<State>>;
}

const withConsumer = (changes: Partial<ObservedConsumer> = {}, config = {}, sequences = [1, 2, 3, 4, 5]) =>
  buildStream(sequences, config, buildConsumer(changes));

/** Builds the state of a consumer that has no pending messages and resumes after `seq`. */
const resumeAfter = (seq: number, config = {}) => ({
  config,
  delivered: buildPosition(seq, 0),
  ack_floor: buildPosition(seq, 0),
  num_ack_pending: 0,
  num_pending: 5 - seq,
});

const omitted = { missingConsumers: ['C'] };
const rolledBack = { rolledBackConsumers: ['C'] };
const incremental = { isIncremental: true };
const inMemory = { mem_storage: true, deliver_policy: 'all' };
const startAt = (seq: number) => ({ ...inMemory, deliver_policy: 'by_start_sequence', opt_start_seq: seq });
const noFloor = { ack_floor: buildPosition(0) };
const workQueue = { retention: 'workqueue' };
const passedPending = withConsumer({ ack_floor: buildPosition(3) });
const purged = { ledger: buildLedger({ purgedBySubject: new Set(['C']) }) };
const otherConfig = { max_deliver: 1 };
const acknowledged = { inUse: true, after: withConsumer({ ack_floor: buildPosition(2) }) };
const deleted = { inUse: true, after: buildStream() };

const boundaries: Record<string, Boundary> = {
  'a consumer that was used during the backup': {
    inside: { backedUp: buildBackup(withConsumer(), {}, acknowledged), restored: withConsumer(resumeAfter(2)) },
    outside: {
      'a changed configuration': { restored: withConsumer(resumeAfter(2, otherConfig)) },
      'an ack floor at an unacknowledged message': { restored: withConsumer(resumeAfter(3)) },
      'a position after the last delivery': { restored: withConsumer({ delivered: buildPosition(5) }) },
      'a position before the earlier ack floor': { restored: withConsumer(resumeAfter(0)) },
    },
  },
  'a consumer that was created during the backup': {
    inside: { backedUp: buildBackup(buildStream(), {}, acknowledged), restored: withConsumer(resumeAfter(0)) },
    outside: {
      'a changed configuration': { restored: withConsumer(resumeAfter(0, otherConfig)) },
      'an ack floor at an unacknowledged message': { restored: withConsumer(resumeAfter(3)) },
    },
  },
  'a consumer that was created after the snapshot': {
    inside: {
      backedUp: buildBackup(buildStream(), omitted, { inUse: true, after: withConsumer({ config: inMemory }) }),
      restored: withConsumer(resumeAfter(1, startAt(2))),
    },
    outside: {
      'a start after its position': { restored: withConsumer(resumeAfter(1, startAt(3))) },
      'a start after an unacknowledged message': { restored: withConsumer(resumeAfter(3, startAt(4))) },
    },
  },
  'a consumer that was deleted during the backup': {
    inside: {
      backedUp: buildBackup(withConsumer(), {}, deleted),
      restored: withConsumer(resumeAfter(2)),
    },
    outside: {
      'a changed configuration': { restored: withConsumer(resumeAfter(2, otherConfig)) },
      'an ack floor at an unacknowledged message': { restored: withConsumer(resumeAfter(3)) },
    },
  },
  'an unused consumer that a purge has moved, and that is recreated from a backup during which it changed': {
    inside: {
      backedUp: buildBackup(withConsumer(resumeAfter(3, startAt(2))), omitted, deleted),
      restored: withConsumer(resumeAfter(1, startAt(2))),
    },
    outside: {
      'a position before its configured start': { restored: withConsumer(resumeAfter(0, startAt(1))) },
      'a consumer that the archive has': {
        backedUp: buildBackup(withConsumer(resumeAfter(3, startAt(2))), {}, deleted),
      },
      'a consumer with deliveries': {
        backedUp: buildBackup(withConsumer({ config: startAt(2), ack_floor: buildPosition(3) }), omitted, deleted),
      },
    },
  },
  'a consumer with memory storage that a V1 archive lacks': {
    inside: {
      backedUp: buildBackup(withConsumer({ config: inMemory }), omitted),
      restored: withConsumer(resumeAfter(1, { ...startAt(2), name: 'C' })),
    },
    outside: {
      'another name': { restored: withConsumer(resumeAfter(1, { ...startAt(2), name: 'D' })) },
      'a second changed field': { restored: withConsumer(resumeAfter(1, { ...startAt(2), ...otherConfig })) },
      'a start after its position': { restored: withConsumer(resumeAfter(1, startAt(3))) },
      'a position after the ack floor': { restored: withConsumer(resumeAfter(2, startAt(3))) },
      'a V2 archive': { backedUp: buildBackup(withConsumer({ config: inMemory }), { ...omitted, format: 'v2' }) },
      'a consumer with file storage': {
        backedUp: buildBackup(withConsumer(), omitted),
        restored: withConsumer(resumeAfter(1)),
      },
    },
  },
  'a consumer that a V2 archive lacks after a purge by subject': {
    inside: {
      backedUp: buildBackup(passedPending, { ...omitted, format: 'v2' }, purged),
      restored: withConsumer(resumeAfter(3)),
    },
    outside: { 'no purge by subject': { backedUp: buildBackup(passedPending, { ...omitted, format: 'v2' }) } },
  },
  'a recreated consumer without an ack floor': {
    inside: {
      backedUp: buildBackup(withConsumer({ ...noFloor, config: inMemory }), omitted),
      restored: withConsumer(resumeAfter(2, inMemory)),
    },
    outside: { 'a position at an unacknowledged message': { restored: withConsumer(resumeAfter(3, inMemory)) } },
  },
  'a recreated consumer of a work queue': {
    inside: {
      backedUp: buildBackup(withConsumer({ config: inMemory }, workQueue, [3, 4, 5]), omitted),
      restored: withConsumer(resumeAfter(2, inMemory), workQueue, [3, 4, 5]),
    },
    outside: {
      'a position at a remaining message': { restored: withConsumer(resumeAfter(3, inMemory), workQueue, [3, 4, 5]) },
    },
  },
  'a consumer that an increment has at its ack floor': {
    inside: { backedUp: buildBackup(withConsumer(), rolledBack, incremental), restored: withConsumer(resumeAfter(1)) },
    outside: {
      'a changed configuration': { restored: withConsumer(resumeAfter(1, otherConfig)) },
      'a position after the ack floor': { restored: withConsumer(resumeAfter(2)) },
      'a full backup': { backedUp: buildBackup(withConsumer(), rolledBack) },
      'a consumer without pending messages': {
        backedUp: buildBackup(withConsumer({ num_ack_pending: 0 }), rolledBack, incremental),
      },
    },
  },
  'a rolled-back consumer without an ack floor': {
    inside: {
      backedUp: buildBackup(withConsumer(noFloor), rolledBack, incremental),
      restored: withConsumer(resumeAfter(2)),
    },
    outside: { 'a position at an unacknowledged message': { restored: withConsumer(resumeAfter(3)) } },
  },
  'a consumer that the server moves up to the first message': {
    inside: {
      backedUp: buildBackup(withConsumer({}, {}, [2, 3, 4, 5])),
      restored: withConsumer(resumeAfter(1), {}, [2, 3, 4, 5]),
    },
    outside: {
      'a changed configuration': { restored: withConsumer(resumeAfter(1, otherConfig), {}, [2, 3, 4, 5]) },
      'a position at the first message': { restored: withConsumer(resumeAfter(2), {}, [2, 3, 4, 5]) },
      'an ack floor at the first message': {
        backedUp: buildBackup(withConsumer({ ack_floor: buildPosition(2) }, {}, [2, 3, 4, 5])),
      },
    },
  },
};

describe("the model's comparison of", () => {
  for (const [name, { inside, outside }] of Object.entries(boundaries)) {
    describe(name, () => {
      it('accepts a state inside its boundary', () => {
        assert.deepEqual(compareConsumers(inside.backedUp, inside.restored), []);
      });

      for (const [description, changes] of Object.entries(outside)) {
        it(`rejects ${description}`, () => {
          const { backedUp, restored } = { ...inside, ...changes };
          assert.notDeepEqual(compareConsumers(backedUp, restored), []);
        });
      }
    });
  }
});
