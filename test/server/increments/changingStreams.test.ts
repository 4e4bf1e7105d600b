import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { StreamBackupResult } from '../../../src/engine';
import { useChain } from '../../support/engine/useChain';
import { SeededRandom } from '../../support/mutation/seededRandom';
import { eachCluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';

const runCount = 8;
/** The runs that are restored, counted from 0. Reading a stream takes longer than everything else. */
const restoredRuns = [2, 5, 7];
const bodyBytes = 500;

function useChangingStream(url: () => string) {
  const chain = useChain(url);
  const { withServer, create, backUp, replaceFrom, observe } = chain;
  /** Publishes to the stream DATA, and waits until the last message is stored. */
  const put = (keys: readonly (string | number)[], size = bodyBytes) =>
    withServer(async (nc) => {
      for (let from = 0; from < keys.length; from += 2000) {
        const batch = keys.slice(from, from + 2000);
        for (const key of batch.slice(0, -1)) nc.publish(`data.${key}`, randomBytes(size));
        await nc.request(`data.${batch.at(-1)}`, randomBytes(size), { timeout: 60_000 });
      }
    });
  const backUpData = (extra = {}) => backUp({ streams: ['DATA'], ...extra });
  const createBucket = async (keys: number, config: object = {}) => {
    await create('DATA', { max_msgs_per_subject: 1, ...config });
    await put(range(keys));
  };

  /** Backs up after each of eight changes, and checks that the restores are exact. Returns the eight results. */
  async function backUpChanges(change: (run: number) => Promise<void>): Promise<StreamBackupResult[]> {
    await backUpData();
    const runs = [];
    for (let run = 0; run < runCount; run++) {
      await change(run);
      runs.push({ ...(await backUpData()), state: restoredRuns.includes(run) ? await observe('DATA') : undefined });
    }
    for (const { set, state } of runs) if (state !== undefined) assert.deepEqual(await replaceFrom(set, 'DATA'), state);
    return runs.map(({ stream }) => stream);
  }

  /** Runs `body` while a client rewrites the key `beat`. */
  async function withHeartbeat<T>(intervalMs: number, body: () => Promise<T>): Promise<T> {
    let isBeating = true;
    const beating = withServer(async (nc) => {
      for (; isBeating; await delay(intervalMs)) await nc.jetstream().publish('data.beat', randomBytes(8));
    });
    return await body().finally(async () => {
      isBeating = false;
      await beating;
    });
  }

  return { ...chain, put, backUpData, createBucket, backUpChanges, withHeartbeat };
}

function range(count: number, first = 0): number[] {
  return Array.from({ length: count }, (_, index) => first + index);
}

function assertStoresLittle(results: readonly StreamBackupResult[], changedMessages: number): void {
  const stored = results.reduce((sum, { archiveBytes }) => sum + archiveBytes, 0);
  // The bodies are random, so they do not compress.
  const ratio = stored / (runCount * changedMessages * bodyBytes);
  assert.ok(ratio <= 2.2, `${ratio}: ${results.map((each) => each.increment?.messages ?? each.fullBecause).join()}`);
}

eachServer('eight incremental backups', (server) => {
  const { create, request, put, createBucket, backUpChanges } = useChangingStream(() => server().url);

  it('need no new base for a bucket with a heartbeat key', async () => {
    await createBucket(2000);
    const beat = () => put(Array<string>(30_000).fill('beat'), 8);
    await beat();
    const results = await backUpChanges(async (run) => {
      if (run === 4) await put([7]);
      if (run === 5) await request('STREAM.MSG.DELETE.DATA', { seq: 1000, no_erase: true });
      await beat();
    });
    assert.deepEqual(
      results.flatMap(({ fullBecause }) => fullBecause ?? []),
      [],
    );
    assert.ok(results.every(({ increment }) => increment !== undefined && increment.messages < 50));
  });

  it('store at most 2.2 times the changes of a stream that keeps three runs', async () => {
    await create('DATA', { max_msgs: 1500 });
    await put(range(1500));
    assertStoresLittle(await backUpChanges(() => put(range(500))), 500);
  });

  const thirds: Record<string, (run: number) => number[]> = {
    'the newest third': () => range(510, 1020),
    'the oldest third': (run) => range(510, 510 * (run % 3)),
    'a random third': (run) => {
      const random = new SeededRandom(run + 1);
      const keys = new Set<number>();
      while (keys.size < 510) keys.add(random.between(0, 1529));
      return [...keys];
    },
  };
  for (const [third, keysOf] of Object.entries(thirds)) {
    it(`store at most 2.2 times the changes of a bucket in which ${third} of the keys change`, async () => {
      await createBucket(1530);
      assertStoresLittle(await backUpChanges((run) => put(keysOf(run))), 510);
    });
  }
});

function testScans(url: () => string, config: object): void {
  const { request, put, backUpData, createBucket, withHeartbeat, observe, replaceFrom } = useChangingStream(url);
  const scan = { alwaysScansSequences: true };

  it('restores the stream exactly, and leaves no consumer', async () => {
    await createBucket(600, config);
    await backUpData();
    await put([3, 599, ...range(300, 600)]);
    for (const seq of [1, 300, 902]) await request('STREAM.MSG.DELETE.DATA', { seq });
    const { set, stream } = await backUpData(scan);
    const state = await observe('DATA');
    assert.ok(stream.increment, stream.fullBecause);
    assert.equal(state.consumers.size, 0);
    assert.deepEqual(await replaceFrom(set, 'DATA'), state);
  });

  it('saves every key while one is being rewritten', async () => {
    await createBucket(2000, config);
    await put(['beat']);
    await backUpData();
    const runs = await withHeartbeat(20, async () => {
      const taken = [];
      for (let run = 0; run < 4; run++) taken.push(await backUpData(scan));
      return taken;
    });
    assert.ok(
      runs.some(({ stream }) => stream.increment),
      runs[0]?.stream.fullBecause,
    );
    for (const { set } of runs) {
      const { messages, lastSeq } = await replaceFrom(set, 'DATA');
      assert.deepEqual([messages.size, messages.get(lastSeq)?.subject], [2001, 'data.beat']);
    }
  });
}

eachServer('an increment that scans the live sequences', (server) => testScans(() => server().url, {}));

describe('replicated streams', () => {
  eachCluster('an increment that scans the live sequences', (cluster) =>
    testScans(() => cluster().servers[0]?.url ?? '', { num_replicas: 3 }),
  );
});
