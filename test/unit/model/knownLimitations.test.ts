import assert from 'node:assert/strict';
import { checkModelBackup, findRestoreDifferences } from '../../model/checkResults';
import { findKnownLimitation, limitations } from '../../model/knownLimitations';
import { recordDelivery } from '../../model/ledger';
import type { DifferenceContext } from '../../model/matchDifferences';
import type { ObservedConsumer, ObservedStream } from '../../model/observedStream';
import { buildBackup, buildConsumer, buildLedger, buildMessage, buildPosition, buildStream } from './modelStates';

/** A backup or a restore. Without `restored` and `refusal`, the backup itself is checked. */
interface State extends Omit<DifferenceContext, 'history'> {
  history?: string[];
  refusal?: string;
}

interface Boundary {
  /** A state that only this limitation explains. */
  inside: State;
  /** Changes to that state that make it a fault, by description. The engine's reports are unchanged. */
  outside: Record<string, Partial<State>>;
}

const server = (version: string) => ({ version, storeDirectory: __dirname });
const v29 = server('2.9.10');
const v214 = server('2.14.9');
const v215 = server('2.15.2');
const all = [1, 2, 3, 4, 5];
const withConsumer = (changes: Partial<ObservedConsumer> = {}, sequences = all, config = {}) =>
  buildStream(sequences, config, buildConsumer(changes));
const warn = (text: string) => ({ warnings: [text], trimmed: false });
const explain = (what: string, because = '') => ({
  explained: [{ kind: 'content' as const, what, because, expected: '', actual: '' }],
});
const fail = (message: string) => ({ outcome: 'failed', error: { code: 'archiveMismatch', message } }) as const;
const withForgedMessage = (stream: ObservedStream, seq: number) => ({
  ...stream,
  messages: new Map([...stream.messages, [seq, buildMessage(seq, 'BB==')]]),
});

const trimmed = { warnings: [], trimmed: true };
const reappeared = { compared: 'differs', differsBecause: 'the server did not record which' } as const;
const lostSequence = { compared: 'differs', differsBecause: 'the server saved 0 as the last sequence' } as const;
const pastPending = { error: { code: 'serverError', message: 'unacknowledged messages to consumer C' } } as const;
const purged = { ledger: buildLedger({ purgedBySubject: new Set(['C']) }) };
const purgedAfterRedelivery = structuredClone(purged);
recordDelivery(purgedAfterRedelivery.ledger, buildConsumer(), 4, '');
const raisedFloor = { ack_floor: buildPosition(3) };
const grown = { inUse: true, after: { ...buildStream([1, 4, 5, 6]), lastSeq: 6 } };
const filters = { filter_subjects: ['S.a', 'S.b'] };
const unused = { delivered: buildPosition(8, 0), num_ack_pending: 0, num_pending: 0 };
const lateStart = { ...unused, config: { opt_start_seq: 9 } };
const miscount = fail('it does not match the state that the server reported');
const damaged = fail('it is damaged: msgs/1.blk');
const damageReport = 'delete message 1, refused: partial cache';
const twoPerSubject = { max_msgs_per_subject: 2 };
const interest = { retention: 'interest' };

const boundaries: Record<string, Boundary> = {
  'backing up memory streams requires 2.15': {
    inside: {
      origin: v214,
      backedUp: buildBackup(buildStream(all, { storage: 'memory' }), { outcome: 'configurationOnly' }),
    },
    outside: {
      'server 2.15': { origin: v215 },
      'file storage': { backedUp: buildBackup(buildStream(), { outcome: 'configurationOnly' }) },
    },
  },
  'a server drops the configuration fields of later versions': {
    inside: {
      origin: v215,
      target: server('2.10.29'),
      backedUp: buildBackup(buildStream(all, { allow_msg_ttl: true })),
      planned: warn('allow_msg_ttl, max_msgs'),
      restored: buildStream(),
    },
    outside: {
      'a server that has the field': { target: server('2.11.17') },
      'a field of every version': { backedUp: buildBackup(buildStream(all, { max_msgs: 9 })) },
    },
  },
  '2.9 has no filter_subjects, and rejects a last_per_subject consumer without a filter': {
    inside: {
      origin: v215,
      target: v29,
      backedUp: buildBackup(withConsumer({ config: { deliver_policy: 'last_per_subject' } })),
      refusal: 'S: "last_per_subject" requires filter_subject',
    },
    outside: {
      'a consumer with a filter': {
        backedUp: buildBackup(withConsumer({ config: { deliver_policy: 'last_per_subject', filter_subject: 'S.a' } })),
      },
    },
  },
  'a consumer with memory storage keeps its position in a V1 archive only if it gets file storage': {
    inside: {
      origin: v215,
      target: v214,
      backedUp: buildBackup(withConsumer({ config: { mem_storage: true } }), { format: 'v2' }),
      restored: withConsumer(),
    },
    outside: {
      'a second changed field': { restored: withConsumer({ config: { max_deliver: 1 } }) },
      'server 2.15': { target: v215 },
    },
  },
  '2.9 counts the missing sequences between two blocks as pending for a consumer without a filter': {
    inside: {
      origin: v29,
      target: v29,
      backedUp: buildBackup(withConsumer({ num_pending: 0 }, [1, 2, 3, 4])),
      restored: withConsumer({ num_pending: 1 }, [1, 2, 3, 4]),
    },
    outside: { 'more pending messages than sequences': { restored: withConsumer({ num_pending: 2 }, [1, 2, 3, 4]) } },
  },
  '2.9 ignores filter_subjects': {
    inside: {
      origin: v214,
      target: v29,
      backedUp: buildBackup(withConsumer({ config: filters })),
      planned: warn('filter_subjects'),
      restored: withConsumer(),
    },
    outside: {
      'a missing consumer': { restored: buildStream() },
      'a moved position': { restored: withConsumer({ delivered: buildPosition(5) }) },
      'a second changed field': { restored: withConsumer({ config: { max_deliver: 1 } }) },
    },
  },
  'a V2 archive has no position beyond the last message, and 2.9 does not return to the configured start': {
    inside: {
      origin: v215,
      target: v29,
      backedUp: buildBackup(withConsumer(lateStart), { format: 'v2' }),
      restored: withConsumer({ ...lateStart, delivered: buildPosition(5, 0) }),
    },
    outside: {
      'a position before the last message': {
        restored: withConsumer({ ...lateStart, delivered: buildPosition(4, 0) }),
      },
      'a position after the configured start': {
        restored: withConsumer({ ...lateStart, delivered: buildPosition(9, 0) }),
      },
    },
  },
  'a purge by subject can move an ack floor past pending messages, which makes the backup incomplete': {
    inside: {
      origin: v215,
      target: v215,
      backedUp: buildBackup(withConsumer(raisedFloor), pastPending, purged),
      restored: withConsumer({ ...raisedFloor, num_ack_pending: 1 }),
    },
    outside: {
      'a missing consumer': { restored: buildStream() },
      'a position after the last delivery': { restored: withConsumer({ ...raisedFloor, delivered: buildPosition(5) }) },
      'an ack floor at an unacknowledged message': {
        restored: withConsumer({ ack_floor: buildPosition(4), num_ack_pending: 1 }),
      },
      'a lost pending message above the floor': { restored: withConsumer({ ...raisedFloor, num_ack_pending: 0 }) },
      'a lost redelivery count above the floor': {
        backedUp: buildBackup(withConsumer({ ...raisedFloor, num_redelivered: 1 }), pastPending, purgedAfterRedelivery),
      },
      'a position before the last delivery': {
        restored: withConsumer({ ...raisedFloor, delivered: buildPosition(3), num_pending: 2 }),
      },
      'server 2.15.4': { origin: server('2.15.4') },
      'no purge by subject': { backedUp: buildBackup(withConsumer(raisedFloor), pastPending) },
      'a floor below every pending message': {
        backedUp: buildBackup(withConsumer(), pastPending, purged),
        restored: withConsumer({ num_ack_pending: 1 }),
      },
    },
  },
  'newer servers hide the redelivery count of a consumer with max_deliver 1, but 2.9 reports it': {
    inside: {
      origin: v215,
      target: v29,
      backedUp: buildBackup(withConsumer({ config: { max_deliver: 1 } })),
      restored: withConsumer({ config: { max_deliver: 1 }, num_redelivered: 4 }),
    },
    outside: {
      'more redelivered than delivered messages': {
        restored: withConsumer({ config: { max_deliver: 1 }, num_redelivered: 5 }),
      },
    },
  },
  'reading tombstones requires 2.10': {
    inside: {
      origin: v214,
      target: v29,
      backedUp: buildBackup(buildStream([1, 2, 4, 5])),
      refusal: 'it contains deletion markers',
    },
    outside: { 'a stream without a removed message': { backedUp: buildBackup(buildStream()) } },
  },
  '2.9 can lose the last sequence of an empty stream': {
    inside: {
      origin: v29,
      target: v29,
      backedUp: buildBackup(buildStream([]), lostSequence),
      reported: explain('lastSeq'),
      restored: { ...buildStream([]), lastSeq: 0 },
    },
    outside: {
      'a higher last sequence': { restored: { ...buildStream([]), lastSeq: 6 } },
      'a stream with a message': {
        backedUp: buildBackup(buildStream([1]), lostSequence),
        restored: { ...buildStream([1]), lastSeq: 1 },
      },
    },
  },
  'removed messages reappear if the files of 2.9 do not record their removal': {
    inside: {
      origin: v29,
      target: v29,
      backedUp: buildBackup(buildStream([1, 4, 5]), reappeared, { unrecordedRemovals: [2] }),
      restored: buildStream([1, 2, 4, 5]),
    },
    outside: {
      'a recorded removal': { restored: buildStream([1, 3, 4, 5]) },
      'a body that was never published': { restored: withForgedMessage(buildStream([1, 4, 5]), 2) },
    },
  },
  'removed messages reappear if the V1 index of a stream in use is outdated': {
    inside: {
      origin: v214,
      target: v214,
      backedUp: buildBackup(buildStream([1, 4, 5]), reappeared, grown),
      restored: buildStream([1, 2, 4, 5]),
    },
    outside: {
      'a stream in use whose messages did not change': {
        backedUp: buildBackup(buildStream([1, 4, 5]), reappeared, { inUse: true }),
      },
      'a message that has a tombstone': {
        backedUp: buildBackup(buildStream([1, 4, 5]), reappeared, {
          ...grown,
          ledger: buildLedger({ deleted: new Set([2]) }),
        }),
      },
      'a body that was never published': { restored: withForgedMessage(buildStream([1, 4, 5]), 2) },
    },
  },
  '2.9 can report another message count than it has, which fails the backup': {
    inside: { origin: v29, backedUp: buildBackup({ ...buildStream(), miscount: 6 }, miscount) },
    outside: { 'a correct count': { backedUp: buildBackup(buildStream(), miscount) } },
  },
  '2.9 can count fewer messages than it has, which makes a complete backup differ': {
    inside: { origin: v29, backedUp: buildBackup({ ...buildStream(), miscount: 4 }, reappeared) },
    outside: {
      'a correct count': { backedUp: buildBackup(buildStream(), reappeared) },
      'a higher count': { backedUp: buildBackup({ ...buildStream(), miscount: 6 }, reappeared) },
      'a backup without a message': {
        backedUp: buildBackup({ ...buildStream(), miscount: 4 }, { ...reappeared, messages: 4 }),
      },
    },
  },
  '2.9 can damage its own block, which fails the backup': {
    inside: { origin: v29, backedUp: buildBackup(buildStream(), damaged), history: ['recreate', damageReport] },
    outside: {
      'no evidence from the server': { history: [] },
      'evidence from before the stream was recreated': { history: [damageReport, 'recreate'] },
      'evidence from before the stream was rewound': { history: [damageReport, 'rewind to a set'] },
    },
  },
  '2.9 can fail to return messages that it counts and that its snapshot contains': {
    inside: {
      origin: v29,
      backedUp: buildBackup({ ...buildStream([1, 4, 5]), miscount: 4 }, { messages: 4 }, { unrecordedRemovals: [2] }),
    },
    outside: {
      'more messages than the server counts': {
        backedUp: buildBackup(
          { ...buildStream([1, 4, 5]), miscount: 4 },
          { messages: 5 },
          { unrecordedRemovals: [2, 3] },
        ),
      },
    },
  },
  'a 2.9 snapshot has the stored acknowledgments of a consumer, which can differ from the reported ones': {
    inside: {
      origin: v29,
      target: v29,
      backedUp: buildBackup(withConsumer()),
      restored: withConsumer({ ack_floor: buildPosition(2), num_ack_pending: 4 }),
    },
    outside: {
      'an ack floor at an unacknowledged message': { restored: withConsumer(raisedFloor) },
      'an ack floor of 900': { restored: withConsumer({ ack_floor: buildPosition(900) }) },
      'a lost pending message': { restored: withConsumer({ num_ack_pending: 1 }) },
      'more pending than delivered messages': { restored: withConsumer({ num_ack_pending: 5 }) },
      'a redelivery that never happened': { restored: withConsumer({ num_redelivered: 1 }) },
    },
  },
  'messages that reappear from a 2.9 snapshot can push others over a limit': {
    inside: {
      origin: v29,
      target: v29,
      backedUp: buildBackup(buildStream([1, 5], twoPerSubject), reappeared, { unrecordedRemovals: [2] }),
      planned: trimmed,
      restored: buildStream([2, 5], twoPerSubject),
    },
    outside: {
      'a missing message within the limit': { restored: buildStream([1, 2], twoPerSubject) },
      'no reappeared message': { restored: buildStream([5], twoPerSubject) },
    },
  },
  'a limit that was added later can remove more messages during a restore': {
    inside: {
      origin: v215,
      target: v215,
      backedUp: buildBackup(withConsumer({}, [3, 4, 5], twoPerSubject)),
      planned: trimmed,
      restored: withConsumer({}, [4, 5], twoPerSubject),
    },
    outside: {
      'a missing message within the limit': { restored: withConsumer({}, [5], twoPerSubject) },
      'a moved position': { restored: withConsumer({ delivered: buildPosition(5) }, [4, 5], twoPerSubject) },
      'an ack floor at an unacknowledged message': {
        restored: withConsumer({ ack_floor: buildPosition(4) }, [4, 5], twoPerSubject),
      },
    },
  },
  'an interest stream may hold messages that no consumer needs until it is restored or its server restarts': {
    inside: {
      origin: v215,
      target: v215,
      backedUp: buildBackup(withConsumer({}, all, interest)),
      reported: explain('messages', 'no consumer needs the removed messages'),
      restored: withConsumer({}, [2, 3, 4, 5], interest),
    },
    outside: {
      'a missing unacknowledged message': { restored: withConsumer({}, [2, 4, 5], interest) },
      'a stream with limits retention': {
        backedUp: buildBackup(withConsumer()),
        restored: withConsumer({}, [2, 3, 4, 5]),
      },
    },
  },
  'consumers can have pending acknowledgments for deleted messages until they are restored': {
    inside: {
      origin: v215,
      target: v215,
      backedUp: buildBackup(withConsumer(raisedFloor, [1, 2, 4, 5])),
      reported: explain('consumer C: ack pending'),
      restored: withConsumer({ ...raisedFloor, num_ack_pending: 1 }, [1, 2, 4, 5]),
    },
    outside: {
      'more lost acknowledgments than deleted messages': {
        restored: withConsumer({ ...raisedFloor, num_ack_pending: 0 }, [1, 2, 4, 5]),
      },
      'an ack floor at an unacknowledged message': {
        restored: withConsumer({ ack_floor: buildPosition(4), num_ack_pending: 1 }, [1, 2, 4, 5]),
      },
    },
  },
};

/** Returns, for each difference in a state, the limitation that explains it or undefined. */
function classifyDifferences(state: State): (string | undefined)[] {
  const { backedUp, restored, refusal } = state;
  const found = restored === undefined ? checkModelBackup(backedUp) : findRestoreDifferences(backedUp, restored);
  const differences = refusal === undefined ? found : [`refused: ${refusal}`];
  return differences.map((difference) => findKnownLimitation(difference, { history: [], ...state }));
}

describe('known limitations of the model', () => {
  it('each have a state inside and a state outside their boundary', () => {
    const tested = Object.entries(boundaries).filter(([, { outside }]) => Object.keys(outside).length > 0);
    assert.deepEqual(
      tested.map(([name]) => name),
      limitations.map(({ name }) => name),
    );
  });

  for (const [name, { inside, outside }] of Object.entries(boundaries)) {
    describe(name, () => {
      it('accepts a state inside its boundary', () => {
        const found = classifyDifferences(inside);
        assert.ok(found.includes(name) && !found.includes(undefined), JSON.stringify(found));
      });

      for (const [description, changes] of Object.entries(outside)) {
        it(`rejects ${description}`, () => {
          const found = classifyDifferences({ ...inside, ...changes });
          assert.ok(found.includes(undefined), JSON.stringify(found));
        });
      }
    });
  }
});
