import assert from 'node:assert/strict';
import { findReset } from '../../../src/engine/catalog/findReset';
import type { ArchiveSummary } from '../../../src/engine/model';
import { decodeSample, encodeArchiveSample, encodeSample } from '../../../src/engine/catalog/streamSample';
import { dayMs, stateOf, type FakeStream } from './catalogSets';

const created = Date.UTC(2026, 0, 1);
const later = created + dayMs;
const hourNs = 3600e9;

function compare(newer: FakeStream, older: FakeStream = { first: 1, last: 500 }, name = 'A') {
  const sample = (stream: FakeStream) => decodeSample(encodeSample(stream.config ?? {}, stateOf(stream)));
  return findReset(name, sample(older), sample(newer), later);
}

describe('findReset', () => {
  const bucket = { max_msgs_per_subject: 5, allow_rollup_hdrs: true };
  const keys = { first: 1, last: 500, state: { num_subjects: 100 } };

  const normal: Record<string, Parameters<typeof compare>> = {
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
      { first: 901, last: 1000, config: bucket, state: { num_subjects: 100 } },
      keys,
      'KV_A',
    ],
    'was empty and was recreated': [
      { first: 0, last: 0, messages: 0 },
      { first: 501, last: 500 },
    ],
    'reports no time for its first message': [{ first: 1, last: 600, state: { first_ts: '1970-01-01T00:00:00Z' } }],
  };
  for (const [what, args] of Object.entries(normal)) {
    it(`finds no reset if the stream ${what}`, () => assert.equal(compare(...args), undefined));
  }

  const resets: Record<string, [RegExp, ...Parameters<typeof compare>]> = {
    'was recreated empty': [/ends at sequence 0, but it had reached 500/, { first: 0, last: 0, messages: 0 }],
    'was rewound': [/ends at sequence 400/, { first: 1, last: 400 }],
    'was recreated and grew past its backup': [
      /sequence 7 is now a different/,
      { first: 7, last: 900, created: later },
    ],
    'is an older stream of another server': [
      /sequence 1 is now a different/,
      { first: 1, last: 900, created: created - dayMs },
    ],
    'was rewound and grew again': [/starts at sequence 1, but/, { first: 1, last: 900 }, { first: 501, last: 600 }],
    'is a queue of another server with later sequences': [
      /9000 is older than/,
      { first: 9000, last: 9010, created: created - dayMs, config: { retention: 'workqueue' } },
    ],
    'was purged': [/none of the 500 messages/, { first: 501, last: 500 }],
    'was purged and refilled': [/none of the 500 messages/, { first: 501, last: 2000 }],
    'was purged except for a few messages': [/at most 10 of/, { first: 491, last: 500 }],
    'lost nearly everything in the middle': [/at most 2 of/, { first: 1, last: 500, messages: 2 }],
    'was purged before max_age': [/none of/, { first: 501, last: 500, config: { max_age: 48 * hourNs } }],
    'was purged far below max_msgs': [/none of/, { first: 501, last: 510, config: { max_msgs: 1000 } }],
    'is a bucket that was purged': [
      /none of/,
      { first: 501, last: 501, config: bucket, state: { num_subjects: 1 } },
      keys,
      'KV_A',
    ],
    'is a work queue that was recreated': [
      /ends at sequence 3/,
      { first: 1, last: 3, config: { retention: 'workqueue' } },
    ],
  };
  it('reports a purge despite allow_msg_ttl if the lost messages had no TTL', () => {
    const config = { allow_msg_ttl: true };
    const purged = decodeSample(encodeSample(config, stateOf({ first: 501, last: 500 })));
    const withTtl = (expiring: number) => {
      const archive = { messages: 500, lastSeq: 500n, expiring } as ArchiveSummary;
      return decodeSample(encodeArchiveSample(config, stateOf({ first: 1, last: 500 }), archive));
    };
    assert.equal(findReset('A', withTtl(500), purged, later), undefined);
    assert.match(findReset('A', withTtl(3), purged, later) ?? 'no reset', /none of the 500/);
  });

  for (const [what, [reason, ...args]] of Object.entries(resets)) {
    it(`finds a reset if the stream ${what}`, () => assert.match(compare(...args) ?? 'no reset', reason));
  }
});
