import assert from 'node:assert/strict';
import { RetentionPolicy, StorageType } from 'nats';
import {
  findAccountRegressions,
  listSharedFaults,
  type AccountFault,
  type AccountOutcome,
  type Protection,
} from '../../compare/accounts/judgeAccount';
import { readProtections } from '../../compare/accounts/readProtections';
import type { StreamShape } from '../../compare/accounts/streamShapes';
import type { KnownRace } from '../../compare/knownRaces';

/** Returns a fault of the stream S, which is named after its kind. */
function toFault(kind: AccountFault['kind'], counts = {}, fields: Partial<AccountFault> = {}): AccountFault {
  return { name: kind, kind, detail: '', isReported: false, stream: 'S', counts, ...fields };
}

function toRun(faults: AccountFault[], protection: Partial<Protection> = {}): AccountOutcome {
  const all = { isClosed: false, hasTemporaryRetention: false, isWarned: false, ...protection };
  return { summary: '', transcript: '', hasSucceeded: true, faults, protections: new Map([['S', all]]) };
}

function toFailedRun(faults: AccountFault[] = [], protection: Partial<Protection> = {}): AccountOutcome {
  return { ...toRun(faults, protection), hasSucceeded: false };
}

const warned = { isWarned: true };
const closed = { isClosed: true };
const relaxed = { hasTemporaryRetention: true };
const reported = { isReported: true };
const backlog = toFault('backlog', { a: 10 });
const oneNew = toFault('new', { a: 1 });
const twoNew = toFault('new', { a: 2 });
const mostNew = toFault('new', { a: 8 }, { isMost: true });
const repeats = toFault('repeats', { a: 2 });
const other = toFault('other');
const race: KnownRace = { row: '', versions: [], kind: 'repeats', title: /./, stream: /S/ };

describe("the comparison's judgment of an account", () => {
  for (const [title, current, released, expected] of [
    ['reports a fault that the release lacks', toRun([other, repeats]), toRun([repeats]), ['other']],
    ['reports a lost backlog although the release loses a new message', toRun([backlog]), toRun([oneNew]), ['backlog']],
    ['reports a larger loss', toRun([twoNew]), toRun([oneNew]), ['new']],
    ['reports the loss of another consumer', toRun([toFault('new', { b: 1 })]), toRun([twoNew]), ['new']],
    ['passes a smaller loss', toRun([oneNew]), toRun([twoNew]), []],
    [
      'reports a newly hidden fault',
      toRun([other]),
      toRun([{ ...other, ...reported }]),
      ['other, and nothing says so'],
    ],

    ['reports a warning in place of the closing', toRun([], warned), toRun([], closed), ['S is no longer closed']],
    [
      'reports a closing in place of limits retention',
      toRun([], closed),
      toRun([], relaxed),
      ['S no longer gets limits retention'],
    ],
    ['reports a dropped warning', toRun([]), toRun([], warned), ['S no longer gets a warning']],
    ['passes a protection in place of a warning', toRun([], relaxed), toRun([], warned), []],

    ['passes the loss of the first messages if both warn', toRun([twoNew], warned), toRun([], warned), []],
    ['reports a lost backlog even if both warn', toRun([backlog], warned), toRun([], warned), ['backlog']],
    ['reports the loss of most new messages if both warn', toRun([mostNew], warned), toRun([twoNew], warned), ['new']],
    ['passes that loss if the release has it too', toRun([mostNew], warned), toRun([mostNew], warned), []],
    ['reports a loss of which only the new build warns', toRun([oneNew], warned), toRun([]), ['new']],
    [
      'reports a shared loss of which only the release warns',
      toRun([oneNew], relaxed),
      toRun([twoNew], warned),
      ['new, and nothing says so'],
    ],

    ['passes all but a loss if the release fails', toRun([repeats, other]), toFailedRun([], closed), []],
    ['reports a loss even if the release fails', toRun([oneNew]), toFailedRun(), ['new']],
    ['reports a missing stream even if the release fails', toRun([toFault('outage')]), toFailedRun(), ['outage']],
    ['passes a reported loss if both fail', toFailedRun([{ ...backlog, ...reported }]), toFailedRun(), []],
  ] as const)
    it(title, () => assert.deepEqual([...findAccountRegressions(current, [released]).keys()], expected));

  it('excuses only the kind of fault and the streams of a known race', () => {
    const current = toRun([repeats, backlog, { ...repeats, name: 'T repeats', stream: 'T' }]);
    assert.deepEqual([...findAccountRegressions(current, [toRun([])], [race]).keys()], ['backlog', 'T repeats']);
  });

  it('lists shared losses without a warning, known races and cases in which both commands fail', () => {
    const list = (current: AccountOutcome, released = current) => listSharedFaults([current], [released], [race]);
    assert.deepEqual(list(toRun([oneNew, other])), ['new: ']);
    assert.deepEqual(list(toRun([oneNew, backlog], warned)), ['backlog: ']);
    assert.deepEqual(list(toRun([repeats, backlog]), toRun([])), ['repeats (a known race): ']);
    assert.deepEqual(list(toFailedRun()), ['Both commands fail']);
  });

  const shape: StreamShape = {
    name: 'S1',
    retention: RetentionPolicy.Interest,
    role: 'stream',
    consumers: 'a durable',
    backlog: 'a backlog',
    storage: StorageType.File,
    limit: 'no size limit',
  };
  const open = { subjects: ['S1.*'], retention: RetentionPolicy.Interest };
  const read = (config: object, output: string) => {
    const [protection = {}] = readProtections([shape], {
      uploads: new Map([['S1', config]]),
      transcript: [output],
    }).values();
    return Object.entries(protection).flatMap(([key, isSet]) => (isSet === true ? key : []));
  };

  it('reads the closing and the temporary retention from the upload', () => {
    assert.deepEqual(read(open, ''), []);
    assert.deepEqual(read({ ...open, subjects: ['placeholder'] }, ''), ['isClosed']);
    assert.deepEqual(read({ ...open, retention: RetentionPolicy.Limits }, ''), ['hasTemporaryRetention']);
  });

  it("reads only a stream's own warnings of a loss from the output", () => {
    for (const output of [
      '  restore S1: 2 messages\n    Stream S1 can lose the first messages that it copies.',
      '  restore S1: 2 messages\n    A note.\n    It can skip all messages that it has copied since the backup.',
      'Stop the publishers of S1 first, or it can lose their first messages.',
      'Stop the applications that use S1 first, because the stream cannot be updated to close and open it.',
    ])
      assert.deepEqual(read(open, output), ['isWarned'], output);
    for (const output of [
      '  restore S1: 2 messages\n  restore S10: 2 messages\n    Stream S10 can lose the first messages that it copies.',
      'Stop the applications that use S1 first, because a mirror or sourcing stream cannot be closed.',
    ])
      assert.deepEqual(read(open, output), [], output);
  });
});
