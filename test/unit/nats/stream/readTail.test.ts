import assert from 'node:assert/strict';
import { readTail, type TailRequest } from '../../../../src/engine/nats/stream/readTail';

const neverAborted = new AbortController().signal;

/** A fake key-value bucket that keeps only the latest message of each subject. */
class FakeBucket {
  private readonly sequences = new Map<string, bigint>();
  private last = 0n;

  put(subject: string): void {
    this.sequences.set(subject, ++this.last);
  }

  next(from: bigint) {
    const [found] = [...this.sequences].filter(([, seq]) => seq >= from).sort(([, a], [, b]) => Number(a - b));
    const empty = new Uint8Array();
    return found && { subject: found[0], seq: found[1], time: '', headers: empty, body: empty };
  }
}

/**
 * Reads the tail and returns the subjects that were read. `replyToRound` replies to all requests of a round and controls
 * their order.
 */
async function readTailSubjects(
  replyToRound: (round: number, requests: (() => void)[]) => void,
  bucket: FakeBucket,
  timeLimitMs = 60_000,
): Promise<string[]> {
  let requests: (() => void)[] = [];
  let round = 0;
  const nextMessage: TailRequest['nextMessage'] = (from) =>
    new Promise((resolve) => {
      if (requests.push(() => resolve(bucket.next(from))) > 1) return;
      setImmediate(() => {
        const all = requests;
        requests = [];
        replyToRound(round++, all);
      });
    });
  const subjects = new Set<string>();
  for await (const messages of readTail({ stream: 'S', after: 0n, timeLimitMs, nextMessage }, neverAborted)) {
    for (const { subject } of messages) subjects.add(subject);
  }
  return [...subjects].sort();
}

describe('readTail', () => {
  it('finds every key although all of them are overwritten many times in each round trip', async () => {
    const bucket = new FakeBucket();
    const keys = ['a', 'b', 'c', 'd', 'e'];
    const replyToRound = (_: number, requests: (() => void)[]) => {
      for (let id = 0; id < 400; id += 1) bucket.put(keys[id % keys.length] ?? '');
      for (const reply of requests) reply();
    };
    assert.deepEqual(await readTailSubjects(replyToRound, bucket), keys);
  });

  it('finds a key that is overwritten between two replies that are out of order', async () => {
    const bucket = new FakeBucket();
    bucket.put('raced');
    bucket.put('other');
    const replyToRound = (round: number, [first, ...later]: (() => void)[]) => {
      for (const reply of later) reply();
      if (round === 0) bucket.put('raced');
      first?.();
    };
    assert.deepEqual(await readTailSubjects(replyToRound, bucket), ['other', 'raced']);
  });

  it('times out if the stream is written faster than it can be read', async () => {
    const bucket = new FakeBucket();
    const replyToRound = (_: number, requests: (() => void)[]) => {
      for (let id = 0; id < 2000; id += 1) bucket.put('hot');
      for (const reply of requests) reply();
    };
    await assert.rejects(readTailSubjects(replyToRound, bucket, 20), {
      code: 'timeout',
      message: /receives messages faster than they can be read/,
    });
  });
});
