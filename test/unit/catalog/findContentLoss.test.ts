import assert from 'node:assert/strict';
import { findContentLoss, type ContentBaseline } from '../../../src/engine/catalog/judgement/findContentLoss';
import { decodeSample } from '../../../src/engine/catalog/streamSample';
import type { JsonObject } from '../../../src/engine/model';
import { dayMs } from './catalogSets';

const now = Date.UTC(2026, 5, 1);
const daysAgo = (days: number) => new Date(now - days * dayMs).toISOString();
const maxAge = (days: number) => ({ max_age: days * dayMs * 1e6 });
const holding = (first: number, last: number) => ({
  first_seq: first,
  last_seq: last,
  messages: last - first + 1,
  bytes: 100 * (last - first + 1),
});
const empty = holding(1001, 1000);
const consumer = (name: string, deliveries: number, age = 50) =>
  `${deliveries} 0 ${deliveries} ${deliveries} ${now - age * dayMs} ${name}`;
const interest = (...consumers: string[]) => ({ retention: 'interest', consumers });
const bucket = { max_msgs_per_subject: 1, allow_rollup_hdrs: true };

/** The earlier state's differences from 1,000 messages of 30 days, and the later state's differences from the earlier one. */
type Case = [older: JsonObject, newer: JsonObject, options?: { stream?: string } & Partial<ContentBaseline>];

function hasLoss(...[older, newer, { stream = 'A', ...options } = {}]: Case): boolean {
  const stored = { ...holding(1, 1000), first_ts: daysAgo(31), last_ts: daysAgo(1), ...older };
  const baseline = { sample: decodeSample(stored), time: now - dayMs, consumers: 1, confirmedRemovals: 0, ...options };
  return findContentLoss(stream, baseline, { sample: decodeSample({ ...stored, ...newer }), time: now }) !== undefined;
}

describe('findContentLoss', () => {
  const losses: Record<string, Case> = {
    'has less than half of its messages': [{}, holding(502, 1000)],
    'has lost 20 of 21 messages': [holding(1, 21), holding(21, 21)],
    'has lost its only message': [holding(1, 1), holding(2, 1)],
    'is empty although only its oldest messages have expired': [maxAge(30), empty],
    'was purged after it had reached its max_age': [maxAge(30), { ...holding(991, 1000), first_ts: daysAgo(1.3) }],
    'did not allow rollups before': [{}, { ...holding(1001, 1001), allow_rollup_hdrs: true }],
    'is a work queue far below its limit that has delivered only new messages': [
      { retention: 'workqueue', max_bytes: 1e10, consumers: [consumer('a', 0)] },
      { ...holding(3001, 3000), consumers: [consumer('a', 2000)] },
    ],
    'has delivered its backlog to only one of two consumers': [
      interest(consumer('a', 0), consumer('b', 0)),
      { ...empty, ...interest(consumer('a', 1000), consumer('b', 0)) },
    ],
    'is a bucket without an earlier count that was purged and partly refilled': [
      bucket,
      { ...holding(1001, 1600), entries: { count: 600 } },
      { stream: 'KV_A' },
    ],
    'has a lower max_age': [maxAge(30), { ...holding(950, 1000), ...maxAge(2) }],
    'has lost more than the earlier max_msgs explains': [{ max_msgs: 1000 }, { ...holding(1591, 1600), max_msgs: 10 }],
    'has a limit that only rejects messages': [{ max_msgs: 1000, discard: 'new' }, holding(3001, 3000)],
    'has lost messages without a TTL': [{ allow_msg_ttl: true, without_ttl: 100 }, empty],
    'allows rollups but has no new message': [{ allow_rollup_hdrs: true }, holding(991, 1000)],
    'has lost more than a confirmed change removed': [{}, empty, { confirmedRemovals: 1 }],
    'had no consumer': [interest(), { ...empty, ...interest(consumer('a', 1000)) }],
    'has lost one of two consumers': [
      interest(consumer('a', 0), consumer('b', 0)),
      { ...empty, ...interest(consumer('a', 1000)) },
    ],
    'has a recreated consumer': [interest(consumer('a', 0)), { ...empty, ...interest(consumer('a', 1000, 0.5)) }],
    'has delivered only to a consumer without a backlog': [
      interest(consumer('a', 1000), consumer('b', 0)),
      { ...holding(3001, 3000), ...interest(consumer('a', 3000), consumer('b', 0)) },
    ],
    'is a bucket without an earlier count whose keys were deleted': [
      bucket,
      { ...holding(1001, 2000), entries: { count: 0 } },
      { stream: 'KV_A' },
    ],
    'is an expiring bucket whose keys were deleted': [
      { ...bucket, ...maxAge(30) },
      { ...holding(951, 1950), entries: { count: 50 } },
      { stream: 'KV_A' },
    ],
  };
  for (const [description, args] of Object.entries(losses))
    it(`finds a loss if the stream ${description}`, () => assert.equal(hasLoss(...args), true));

  const excused: Record<string, Case> = {
    'has half of its messages': [{}, holding(501, 1000)],
    'has half of its bytes': [{}, { ...holding(991, 1000), bytes: 50_000 }],
    'has lost 19 of 20 messages': [holding(1, 20), holding(20, 20)],
    'has expired': [maxAge(0.5), empty],
    'may have had a burst that has expired': [maxAge(30), { ...holding(991, 1000), first_ts: daysAgo(28) }],
    'would have lost them to the earlier max_msgs too': [{ max_msgs: 1000 }, { ...holding(2991, 3000), max_msgs: 10 }],
    'has lost messages with a TTL': [{ allow_msg_ttl: true, without_ttl: 100 }, holding(901, 1000)],
    'was rolled up': [{ allow_rollup_hdrs: true }, holding(1001, 1001)],
    'was purged with a confirmation': [{}, empty, { confirmedRemovals: 1000 }],
    'was consumed': [interest(consumer('a', 0)), { ...empty, ...interest(consumer('a', 1000)) }],
    'was consumed since a backup of an earlier release': [
      { retention: 'interest' },
      { ...empty, ...interest(consumer('a', 1000)) },
    ],
    'was loaded from skipped files, and consumed by a consumer that returned later': [
      { retention: 'interest' },
      { ...empty, ...interest(consumer('a', 1000, 0.5)) },
      { awaitsConsumers: true },
    ],
    'is an unchanged bucket of markers without an earlier count': [
      bucket,
      { entries: { count: 20 } },
      { stream: 'KV_A' },
    ],
  };
  for (const [description, args] of Object.entries(excused))
    it(`finds no loss if the stream ${description}`, () => assert.equal(hasLoss(...args), false));
});
