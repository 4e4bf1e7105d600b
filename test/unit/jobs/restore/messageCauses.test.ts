import assert from 'node:assert/strict';
import { createUploadSubject } from '../../../../src/engine/config/names/pausedSubject';
import {
  explainMessageDifference,
  type RestoredStream,
} from '../../../../src/engine/jobs/restore/upload/messageCauses';
import type {
  ConsumerInfo,
  ConsumerSnapshot,
  MessagePart,
  StreamConfig,
  StreamState,
} from '../../../../src/engine/model';

const now = Date.parse('2026-11-25T12:00:00Z');
const minute = 60_000_000_000;

/** 200 messages of 100 bytes in parts of 10, published one per minute until an hour ago. */
const parts: MessagePart[] = Array.from({ length: 20 }, (_, part) => ({
  messages: 10,
  bytes: 1000,
  oldest: now - (259 - 10 * part) * 60_000,
}));

interface ExplainOptions {
  lastSeq?: bigint;
  delivered?: number;
  expiring?: number;
  above?: number;
  bytes?: number;
  newerMissingCount?: number;
  /** The part of `delivered` that has arrived since the restore. */
  newerCount?: number;
  discardNewKeepsAll?: boolean;
  /** Consumers that the archive and the restored stream both have. */
  saved?: ConsumerSnapshot[];
}

describe('explaining message differences between a restored stream and its archive', () => {
  const explain = (sent: Partial<StreamConfig>, remaining: number, options: ExplainOptions = {}, exact = true) => {
    const { lastSeq = 200n, delivered = 0, expiring = 0, above = 0, bytes = 100 * remaining } = options;
    const { saved = [], newerMissingCount, newerCount = 0 } = options;
    const spread = { parts, abovePerSubject: { messages: above, exact: true } };
    const stream: RestoredStream = {
      summary: { messages: 200, expiring, bytes: 20_000, exact, consumers: saved, spread },
      sent: { name: 'S', ...sent },
      consumers: saved as ConsumerInfo[],
      newerMissingCount,
      consumed: { maxRemoved: delivered, newerCount, cause: 'messages have been consumed since the restore' },
      canExpireByTtl: sent['allow_msg_ttl'] === true,
      now,
      rules: { discardNewKeepsAll: options.discardNewKeepsAll ?? true },
    };
    const expected = { messages: 200, bytes: 20_000, firstSeq: '1', lastSeq: '200', consumers: 0 };
    const verdict = explainMessageDifference(stream, expected, { messages: remaining, bytes, lastSeq } as StreamState);
    return verdict.same ? 'same' : (verdict.why ?? 'unexplained');
  };

  it('accepts new messages in a closed stream only if the server itself writes some', () => {
    const closed = { subjects: [createUploadSubject(200n)] };
    assert.equal(explain(closed, 201, { lastSeq: 201n }), 'unexplained');
    assert.equal(
      explain({ ...closed, allow_msg_schedules: true }, 201, { lastSeq: 201n }),
      'new messages have arrived',
    );
  });

  it('accepts that an interest stream discards new messages only if its consumers may not need them', () => {
    const explainWithFilter = (filter: string, newerMissingCount = 5) => {
      const position = { delivered: { consumer: 0n, stream: 0n }, ackPending: 0 };
      const saved = [
        { name: 'W', config: { durable_name: 'W', filter_subject: filter }, position },
      ] as unknown as ConsumerSnapshot[];
      return explain({ retention: 'interest', subjects: ['s.*'] }, 200, { lastSeq: 205n, saved, newerMissingCount });
    };
    assert.deepEqual([explainWithFilter(''), explainWithFilter('s.*')], ['unexplained', 'unexplained']);
    assert.match(explainWithFilter('s.a'), /no consumer needs the new messages/);
    assert.equal(explainWithFilter('s.a', 4), 'unexplained');
  });

  it('counts a missing new message only once', () => {
    const options = { lastSeq: 205n, newerMissingCount: 5, delivered: 3, newerCount: 3 };
    for (const origin of [{ subjects: ['s.*'] }, { mirror: { name: 'ORIGIN' } }]) {
      assert.notEqual(explain({ retention: 'interest', ...origin }, 200, options), 'unexplained');
      assert.equal(explain({ retention: 'interest', ...origin }, 199, options), 'unexplained');
    }
  });

  it('attributes missing messages to a limit only up to the number that the limit can remove', () => {
    assert.equal(explain({}, 200), 'same');
    assert.equal(explain({}, 199), 'unexplained');
    assert.equal(explain({ max_msgs: 10 }, 10), 'max_msgs is 10');
    assert.equal(explain({ max_msgs: 10 }, 9), 'unexplained');
    assert.equal(explain({ max_bytes: 5000 }, 50), 'max_bytes is 5,000');
    assert.equal(explain({ max_bytes: 5000 }, 49), 'unexplained');
    assert.equal(explain({ max_bytes: 20_000 }, 199), 'unexplained');
    assert.equal(explain({ max_msgs_per_subject: 1 }, 50, { above: 150 }), 'max_msgs_per_subject is 1');
    assert.equal(explain({ max_msgs_per_subject: 1 }, 49, { above: 150 }), 'unexplained');
    assert.equal(explain({ max_age: 120 * minute }, 60), 'max_age is 2 h');
    assert.equal(explain({ max_age: 120 * minute }, 59), 'unexplained');
    assert.equal(explain({ max_age: 30 * minute }, 0), 'max_age is 30 min');
  });

  it('attributes no missing messages to limits if discard is "new", except on the oldest servers', () => {
    assert.equal(explain({ max_msgs: 10, discard: 'new' }, 10), 'unexplained');
    assert.equal(explain({ max_bytes: 5000, discard: 'new' }, 50), 'unexplained');
    assert.equal(explain({ max_msgs: 10, discard: 'new' }, 10, { discardNewKeepsAll: false }), 'max_msgs is 10');
  });

  it('attributes missing messages to TTLs or consumers only up to the number that they can remove', () => {
    assert.match(explain({ allow_msg_ttl: true }, 190, { expiring: 10 }), /per-message TTLs have expired/);
    assert.equal(explain({ allow_msg_ttl: true }, 189, { expiring: 10 }), 'unexplained');
    assert.equal(explain({}, 190, { expiring: 10 }), 'unexplained');
    assert.equal(
      explain({ retention: 'workqueue' }, 0, { delivered: 200 }),
      'messages have been consumed since the restore',
    );
    assert.equal(explain({ retention: 'workqueue' }, 0, { delivered: 199 }), 'unexplained');
  });

  it('combines several causes if no single cause is sufficient', () => {
    const queue = { retention: 'workqueue', max_msgs: 100 };
    assert.equal(
      explain(queue, 70, { delivered: 30 }),
      'max_msgs is 100; messages have been consumed since the restore',
    );
    assert.equal(explain(queue, 69, { delivered: 30 }), 'unexplained');
    const limits = { max_msgs: 100, max_bytes: 5000, max_msgs_per_subject: 2 };
    assert.equal(explain(limits, 40, { above: 10 }), 'max_bytes is 5,000; max_msgs_per_subject is 2');
    assert.equal(
      explain(limits, 39, { above: 10 }),
      'unexplained',
      'two limits that remove the oldest messages do not add up',
    );
  });

  it('reports no loss if new messages arrived or evicted older ones', () => {
    assert.equal(explain({}, 205, { lastSeq: 205n }), 'new messages have arrived');
    assert.equal(explain({}, 204, { lastSeq: 205n }), 'unexplained');
    const fiveNewMessages = { lastSeq: 205n };
    assert.equal(explain({ max_msgs: 202 }, 202, fiveNewMessages), 'new messages have arrived; max_msgs is 202');
    assert.equal(explain({ max_msgs: 202 }, 201, fiveNewMessages), 'unexplained');
    assert.equal(
      explain({ max_msgs_per_subject: 1 }, 200, fiveNewMessages),
      'new messages have arrived; max_msgs_per_subject is 1',
    );
    assert.equal(explain({ max_msgs_per_subject: 1 }, 199, fiveNewMessages), 'unexplained');
    const nearByteLimit = { ...fiveNewMessages, bytes: 19_900 };
    assert.equal(explain({ max_bytes: 20_000 }, 150, nearByteLimit), 'new messages have arrived; max_bytes is 20,000');
    assert.equal(explain({ max_bytes: 20_000 }, 150, fiveNewMessages), 'unexplained');
  });

  it('explains extra messages or a lower last sequence only if the archive is inexact', () => {
    assert.equal(explain({}, 230), 'unexplained');
    assert.match(explain({}, 230, {}, false), /does not record all deletions/);
    assert.equal(explain({ max_age: 30 * minute }, 0, { lastSeq: 0n }), 'unexplained');
    assert.match(explain({}, 200, { lastSeq: 190n }, false), /arrived during the backup/);
  });
});
