import assert from 'node:assert/strict';
import { buildOutline } from '../../../src/engine/archive/bytes/outlineBuilder';
import { findLoss, findPossibleRemoval, findRewind } from '../../../src/engine/catalog/judgement/compareStates';
import { findLegacyLoss } from '../../../src/engine/catalog/judgement/findLegacyLoss';
import type { ArchiveSummary, JsonObject, SequenceRange } from '../../../src/engine/model';
import {
  decodeSample,
  encodeArchiveSample,
  encodeSample,
  type StreamSample,
} from '../../../src/engine/catalog/streamSample';
import type { MessageRange } from '../../../src/engine/results/recoveryResults';
import { countSequences } from '../../../src/engine/util/sequenceRanges';
import { dayMs, buildStreamState, type FakeStream } from './catalogSets';

const streamCreatedAt = Date.UTC(2026, 0, 1);
const comparisonTime = streamCreatedAt + dayMs;
const hourNs = 3600e9;

const toSample = (stream: FakeStream) => decodeSample(encodeSample(stream.config ?? {}, buildStreamState(stream)));

for (const find of [findLoss, findLegacyLoss])
  describe(find.name, () => {
    const findReset = (name: string, older: StreamSample, sample: StreamSample, time: number) => {
      const loss = find(name, older, { sample, time });
      return loss?.kind === 'reset' ? loss.reason : undefined;
    };
    const findResetBetween = (newer: FakeStream, older: FakeStream = { first: 1, last: 500 }, name = 'A') =>
      findReset(name, toSample(older), toSample(newer), comparisonTime);
    const bucketConfig = { max_msgs_per_subject: 5, allow_rollup_hdrs: true };
    const bucketStream = { first: 1, last: 500, state: { num_subjects: 100 } };

    const casesWithoutReset: Record<string, Parameters<typeof findResetBetween>> = {
      'is unchanged': [{ first: 1, last: 500 }],
      grew: [{ first: 1, last: 900 }],
      'lost half of its messages': [{ first: 251, last: 500 }],
      'is a work queue that drained': [{ first: 501, last: 500, config: { retention: 'workqueue' } }],
      'is an interest stream that drained': [{ first: 901, last: 900, config: { retention: 'interest' } }],
      'lost its messages to max_age': [{ first: 501, last: 500, config: { max_age: hourNs } }],
      'rolled over at max_msgs': [{ first: 2001, last: 2500, config: { max_msgs: 500 } }],
      'rolled over at max_bytes': [{ first: 2001, last: 2500, config: { max_bytes: 20_010 } }],
      'allows a time to live per message': [{ first: 501, last: 500, config: { allow_msg_ttl: true } }],
      'was rolled up': [{ first: 501, last: 501, config: { allow_rollup_hdrs: true } }],
      'had all its keys overwritten': [
        { first: 901, last: 1000, config: bucketConfig, state: { num_subjects: 100 } },
        bucketStream,
        'KV_A',
      ],
      'reports no time for its first message': [{ first: 1, last: 600, state: { first_ts: '1970-01-01T00:00:00Z' } }],
    };
    for (const [description, args] of Object.entries(casesWithoutReset)) {
      it(`finds no reset if the stream ${description}`, () => assert.equal(findResetBetween(...args), undefined));
    }

    const casesWithReset: Record<string, [RegExp, ...Parameters<typeof findResetBetween>]> = {
      'was recreated empty': [/ends at sequence 0, but it had reached 500/, { first: 0, last: 0, messages: 0 }],
      'was rewound': [/ends at sequence 400/, { first: 1, last: 400 }],
      'was recreated and grew past its backup': [
        /sequence 7 is now a different/,
        { first: 7, last: 900, created: comparisonTime },
      ],
      'is an older stream of another server': [
        /sequence 1 is now a different/,
        { first: 1, last: 900, created: streamCreatedAt - dayMs },
      ],
      'was rewound and grew again': [/moved back from 501 to 1/, { first: 1, last: 900 }, { first: 501, last: 600 }],
      'is a queue of another server with later sequences': [
        /its first message \(sequence 9000\) is older than/,
        { first: 9000, last: 9010, created: streamCreatedAt - dayMs, config: { retention: 'workqueue' } },
      ],
      'was purged': [/none of the 500 messages/, { first: 501, last: 500 }],
      'was purged and refilled': [/none of the 500 messages/, { first: 501, last: 2000 }],
      'was purged except for a few messages': [/at most 10 of/, { first: 491, last: 500 }],
      'lost nearly everything in the middle': [/at most 2 of/, { first: 1, last: 500, messages: 2 }],
      'was purged before max_age': [/none of/, { first: 501, last: 500, config: { max_age: 48 * hourNs } }],
      'was purged far below max_msgs': [/none of/, { first: 501, last: 510, config: { max_msgs: 1000 } }],
      'is a bucket that was purged': [
        /none of/,
        { first: 501, last: 501, config: bucketConfig, state: { num_subjects: 1 } },
        bucketStream,
        'KV_A',
      ],
      'is a work queue that was recreated': [
        /ends at sequence 3/,
        { first: 1, last: 3, config: { retention: 'workqueue' } },
      ],
    };
    it('reports a purge despite allow_msg_ttl if the lost messages had no TTL', () => {
      const config = { allow_msg_ttl: true };
      const purged = decodeSample(encodeSample(config, buildStreamState({ first: 501, last: 500 })));
      const createSampleWithTtl = (expiring: number) => {
        const archive = { messages: 500, lastSeq: 500n, expiring } as ArchiveSummary;
        return decodeSample(encodeArchiveSample(config, buildStreamState({ first: 1, last: 500 }), archive));
      };
      assert.equal(findReset('A', createSampleWithTtl(500), purged, comparisonTime), undefined);
      assert.match(findReset('A', createSampleWithTtl(3), purged, comparisonTime) ?? 'no reset', /none of the 500/);
    });

    for (const [description, [reason, ...args]] of Object.entries(casesWithReset)) {
      it(`finds a reset if the stream ${description}`, () =>
        assert.match(findResetBetween(...args) ?? 'no reset', reason));
    }
  });

describe('the losses that only a set with a verdict reports', () => {
  const older = toSample({ first: 1, last: 1000 });
  const classify = (newer: FakeStream | StreamSample, from = older) => {
    const state = { sample: 'last' in newer ? toSample(newer) : newer, time: comparisonTime };
    assert.equal(findLegacyLoss('A', from, state), undefined);
    return findLoss('A', from, state)?.kind;
  };

  it('include the recreation of a drained queue', () => {
    const drained = toSample({ first: 501, last: 500, config: { retention: 'workqueue' } });
    assert.equal(classify({ first: 0, last: 0, messages: 0 }, drained), 'reset');
    assert.equal(classify({ first: 1, last: 900, created: comparisonTime }, drained), 'reset');
  });

  it("include a fall of the server's last sequence that the archive's index does not show", () => {
    const archived = { messages: 499, bytes: 0, firstSeq: '1', lastSeq: '1000' };
    const cut = decodeSample(encodeSample({}, buildStreamState({ first: 1, last: 499 })), archived);
    assert.equal(classify(cut), 'reset');
    const grown = { sample: toSample({ first: 1, last: 520 }), time: comparisonTime };
    assert.equal(findLoss('A', cut, grown), undefined);
  });

  it('are a reset from half of the messages if the first one survived', () => {
    assert.equal(classify({ first: 1, last: 1000, messages: 500 }), 'reset');
    assert.equal(classify({ first: 1, last: 1000, messages: 501 }), 'partialLoss');
    assert.equal(classify({ first: 801, last: 1000 }), 'partialLoss');
  });

  it('are partial from a tenth of the messages', () => {
    assert.equal(classify({ first: 101, last: 1000 }), 'partialLoss');
    assert.equal(classify({ first: 100, last: 1000 }), undefined);
  });

  it('do not include overwritten messages', () => {
    for (const config of [{ max_msgs_per_subject: 1 }, { allow_rollup_hdrs: true }])
      assert.equal(classify({ first: 1, last: 1000, messages: 200, config }), undefined);
  });

  it('are not explained by max_age or max_msgs if an older message survived', () => {
    for (const config of [{ max_age: hourNs }, { max_msgs: 300 }]) {
      assert.equal(classify({ first: 11, last: 1000, messages: 200, config }), 'reset');
      assert.equal(classify({ first: 801, last: 1000, config }), undefined);
    }
  });
});

describe('a stream with a per-subject limit whose first sequence moved back', () => {
  const config = { max_msgs_per_subject: 1 };
  const classify = (newer: FakeStream) =>
    findLoss('A', toSample({ first: 50, last: 60, config }), {
      sample: toSample({ ...newer, config }),
      time: comparisonTime,
    })?.kind;

  it('has a partial loss', () => assert.equal(classify({ first: 40, last: 60 }), 'partialLoss'));

  it('has a reset if its last sequence fell', () => assert.equal(classify({ first: 40, last: 59 }), 'reset'));

  it('has a reset if it was recreated', () =>
    assert.equal(classify({ first: 40, last: 90, created: comparisonTime }), 'reset'));
});

describe('a stream with gaps and new messages', () => {
  function toBackup(ranges: SequenceRange[], config: JsonObject = {}, expiring = 0): StreamSample {
    const messages = countSequences(ranges);
    const last = ranges.at(-1)![1];
    const archive = { messages, expiring, lastSeq: BigInt(last), consumers: [], outline: buildOutline(ranges) };
    return decodeSample(
      encodeArchiveSample(config, buildStreamState({ first: ranges[0]![0], last, messages }), archive),
    );
  }
  const range = (first: number, last: number): SequenceRange => [first, last];
  const everyNth = (step: number, first: number, last: number) =>
    Array.from({ length: (last - first) / step + 1 }, (_, at) => range(first + at * step, first + at * step));

  function classify(older: StreamSample, sample: StreamSample, excused = 0) {
    const state = { sample, time: comparisonTime };
    return findLoss('A', older, state)?.kind ?? (findPossibleRemoval('A', older, state, excused) && 'doubt');
  }

  it('has a loss only if the gaps are among the earlier messages', () => {
    const older = toBackup([range(1, 1000)]);
    assert.equal(classify(older, toBackup([range(1, 100), range(901, 3000)])), 'reset');
    assert.equal(classify(older, toBackup([range(1, 1500), range(2301, 3000)])), undefined);
  });

  it('is in doubt without an outline, unless a confirmed change explains the gaps', () => {
    const older = toBackup([range(1, 1000)]);
    const newer = toSample({ first: 1, last: 3000, messages: 2200 });
    assert.deepEqual([classify(older, newer), classify(older, newer, 800)], ['doubt', undefined]);
  });

  it('has a loss in the middle although a larger gap has expired', () => {
    const config = { max_age: hourNs };
    const older = toBackup([range(1, 100), range(9001, 9900)], config);
    assert.equal(classify(older, toBackup([range(9001, 9100), range(9401, 12_000)], config)), 'partialLoss');
  });

  describe('and with both max_age and message TTLs', () => {
    const config = { max_age: hourNs, allow_msg_ttl: true };

    it('has no loss if they explain the removals', () => {
      const older = toBackup([range(1, 100), range(1001, 2200)], config, 300);
      assert.equal(classify(older, toBackup([range(1101, 1900), range(2201, 3000)], config)), undefined);
    });

    it('is reset if its first gap takes nearly all remaining messages', () => {
      const older = toBackup([range(1, 1000)], config, 600);
      assert.equal(classify(older, toBackup([range(501, 501), range(1001, 2000)], config)), 'reset');
    });

    it('is in doubt if such a gap follows a larger one that has expired', () => {
      const older = toBackup([range(1, 500), range(5501, 6000)], config, 600);
      assert.equal(classify(older, toBackup([range(5501, 5501), range(6001, 7000)], config)), 'doubt');
    });
  });

  it('is judged correctly with a gap after every message, as in a filtered mirror', () => {
    const config = { max_age: hourNs };
    const older = toBackup(everyNth(7, 7, 70_000), config);
    for (const first of [7, 7000, 35_000, 69_993])
      assert.equal(classify(older, toBackup(everyNth(7, first, 700_000), config)), undefined);
    const cut = toBackup([...everyNth(7, 7000, 14_000), ...everyNth(7, 28_000, 700_000)], config);
    assert.equal(classify(older, cut), 'partialLoss');
  });
});

describe('a bucket that has lost nearly all of its messages', () => {
  const toBucket = (first: number, last: number, fingerprints?: string) =>
    decodeSample({
      ...encodeSample({ max_msgs_per_subject: 1 }, buildStreamState({ first, last })),
      ...(fingerprints !== undefined && { entries: { count: 3, fingerprints } }),
    });
  const classify = (older: StreamSample, sample: StreamSample) =>
    findLoss('KV_A', older, { sample, time: comparisonTime })?.kind;
  const keys = 'AAEAAgAD';

  it('has no loss if its keys have survived', () =>
    assert.equal(classify(toBucket(1, 300, keys), toBucket(298, 300, keys)), undefined));

  it('has a reset if it has other keys', () =>
    assert.equal(classify(toBucket(1, 300, keys), toBucket(301, 303, 'AAQABQAG')), 'reset'));

  it('has a partial loss if its keys were all written again', () =>
    assert.equal(classify(toBucket(1, 300, keys), toBucket(301, 303, keys)), 'partialLoss'));

  it('has a partial loss if the earlier backup has no count', () =>
    assert.equal(classify(toBucket(1, 300), toBucket(298, 300, keys)), 'partialLoss'));
});

describe('findRewind', () => {
  const noon = '2026-12-01T12:00:00.5Z';
  const backup = { messages: 10, firstSeq: '1', lastSeq: '10', lastTime: noon };
  const isRewound = (firstSeq: string, firstTime: string, older: MessageRange = backup) =>
    findRewind(older, { messages: 10, firstSeq, lastSeq: '5000', firstTime }) !== undefined;

  it('detects a reset from timestamps if the sequences have passed those of the backup', () => {
    assert.equal(isRewound('1', '2026-12-01T12:00:00.51Z'), true);
    assert.equal(isRewound('1', noon), false);
    // All messages in the backup have expired normally.
    assert.equal(isRewound('11', '2026-12-02T12:00:00Z'), false);
    // Messages published during the backup are included in it and are newer than its `lastTime`.
    assert.equal(isRewound('9', '2026-12-01T12:00:01Z'), true);
    assert.equal(isRewound('9', '2026-12-01T12:00:01Z', { ...backup, lastTimeSeq: '8' }), false);
  });
});
