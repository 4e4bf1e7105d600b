import assert from 'node:assert/strict';
import type { BackupResult } from '../../../src/engine';
import { withNatsServer } from '../../support/servers/natsServer';
import { assertNoDamageReported, atEachStep, killAt, rejectAt, type Hook } from '../../support/storage/faultAtEachStep';
import { useS3Tool } from '../../support/storage/useS3Tool';
import { createBigStream } from '../../support/streams/bigStream';
import { withClient } from '../../support/streams/sampleStreams';

const nextDay = { dateShiftMs: 25 * 3_600_000 };
const backUpSmall = ['backup', '--stream', 'SMALL'];
const prune = ['prune', '--keep-last', '1', '--yes'];

describe('the command-line tool, interrupted at each step in object storage', () => {
  const { s3, version, url, run, succeed, intactSets, snapshot } = useS3Tool();
  const backUp = async (location: string) => (await succeed<BackupResult>(location, backUpSmall)).directory ?? '';
  const prefixesIn = async (location: string) => {
    const names = (await s3.keys(`${location}/prod`)).map((key) => key.split('/')[0]);
    return [...new Set(names)].filter((name) => name !== '.catalog').map((name) => `${location}/prod/${name}`);
  };
  /** Returns a text that identifies each set's manifest and marker, and whether it has any other object. */
  const describeSets = async (location: string) => {
    const keys = (await s3.keys(location)).filter((key) => !key.includes('/.catalog/'));
    const markers = keys.filter((key) => key.endsWith('/.upload.json')).map((key) => s3.get(`${location}/${key}`));
    const kinds = new Set(
      keys.map((key) => key.replace(/^(prod\/[^/]+\/)(?!manifest\.json$|\.upload\.json$).*/, '$1*')),
    );
    return [...[...kinds].sort(), ...(await Promise.all(markers))].join();
  };
  before(async () => {
    await createBigStream(url(), { name: 'BIG', megabytes: 9 });
    await createBigStream(url(), { name: 'SMALL', megabytes: 0.1 });
  });

  /** Runs a backup with a fault, and asserts that the location has only intact sets, including all earlier ones. */
  async function backUpWithFault(location: string, stream: string, hook: Hook): Promise<void> {
    const before = await intactSets(location);
    const result = await run(location, ['backup', '--stream', stream], { hook });
    assertNoDamageReported(result);
    const sets = await intactSets(location);
    assert.deepEqual(sets.slice(0, before.length), before);
    if (result.code !== 0) return;
    assert.equal((await s3.keys(sets[before.length] ?? '')).filter((key) => key.endsWith('.s2')).length, 1);
  }

  it('leaves only intact sets if a backup is killed, and cleans up a day later', async () => {
    const location = await s3.newLocation();
    await atEachStep(killAt, (hook) => backUpWithFault(location, 'BIG', hook));
    const sets = await intactSets(location);
    const prefixes = await prefixesIn(location);
    assert.ok(prefixes.length > sets.length && (await s3.unfinishedUploads(location)).length > 0);
    await succeed(location, ['status']);
    const sameDay = await backUp(location);
    assert.deepEqual(await prefixesIn(location), [...prefixes, sameDay]);
    const { directory } = await succeed<BackupResult>(location, backUpSmall, nextDay);
    assert.deepEqual(await prefixesIn(location), [...sets, sameDay, directory]);
    assert.deepEqual(await s3.unfinishedUploads(location), []);
  });

  it('leaves only intact sets if a request of a backup is rejected', async () => {
    await atEachStep(rejectAt, async (hook) => await backUpWithFault(await s3.newLocation(), 'SMALL', hook));
  });

  for (const [title, fault] of [
    ['is killed', killAt],
    ['has a request rejected', rejectAt],
  ] as const) {
    it(`keeps the newest set if a prune ${title}, and a later prune finishes the work`, async () => {
      const location = await s3.newLocation();
      await backUp(location);
      const newest = (await backUp(location)) ?? '';
      const reset = await snapshot(location);
      const seenStates = new Set<string>();
      await atEachStep(fault, async (hook) => {
        await reset();
        const result = await run(location, prune, { hook });
        assertNoDamageReported(result);
        const sets = await intactSets(location);
        assert.deepEqual(result.code === 0 ? sets : sets.slice(-1), [newest], result.out);
        // Many steps leave the same state, and a later prune depends only on that.
        const state = await describeSets(location);
        if (seenStates.has(state)) return;
        seenStates.add(state);
        await succeed(location, prune, nextDay);
        assert.deepEqual([await prefixesIn(location), await intactSets(location)], [[newest], [newest]]);
        await succeed(location, ['status']);
      });
    });
  }

  it('never restores an older backup, or nothing, with exit code 0 if a request is rejected', async () => {
    const location = await s3.newLocation();
    await backUp(location);
    const { seq } = await withClient(url(), (nc) => nc.jetstream().publish('small.new'));
    await backUp(location);
    const reset = await snapshot(location);
    await withNatsServer({ version }, (target) =>
      atEachStep(rejectAt, async (hook) => {
        // Each restore adds a history file that the next one would read, so the steps would never end.
        await reset();
        const result = await run(location, ['restore', '--yes'], { hook, url: target.url });
        assertNoDamageReported(result);
        await withClient(target.url, async (_, jsm) => {
          const streams = await jsm.streams.list().next();
          if (result.code === 0 || streams.length > 0) assert.equal(streams[0]?.state.last_seq, seq, result.out);
          if (streams.length > 0) await jsm.streams.delete('SMALL');
        });
      }),
    );
    await succeed(location, ['status']);
  });

  it('never reports an empty or damaged location if a request of status is rejected', async () => {
    const location = await s3.newLocation();
    await backUp(location);
    await atEachStep(rejectAt, async (hook) => assertNoDamageReported(await run(location, ['status'], { hook })));
  });

  it('leaves no partial set if a request of a copy is rejected', async () => {
    const source = await s3.newLocation();
    const set = await backUp(source);
    await atEachStep(rejectAt, async (hook) => {
      const target = await s3.newLocation();
      const result = await run(source, ['copy', set, target], { hook });
      assertNoDamageReported(result);
      assert.ok((await intactSets(target)).length === 1 || result.code !== 0, result.out);
    });
    await succeed(source, ['status']);
  });
});
