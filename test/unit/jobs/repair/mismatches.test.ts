import assert from 'node:assert/strict';
import { readCatalog } from '../../../../src/engine/catalog/catalogReader';
import { existedSideBySide } from '../../../../src/engine/catalog/judgement/compareStates';
import { toLiveAccount } from '../../../../src/engine/catalog/liveState';
import { toLiveSample } from '../../../../src/engine/catalog/streamSample';
import { planRepair } from '../../../../src/engine/jobs/repairPlan/planRepair';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildLiveInfo, dayMs, liveDeployment, writeSet, type FakeStream } from '../../catalog/catalogSets';

describe('the repair plan for a stream with other messages than its backup', () => {
  const temp = useTempDir();
  const backupTime = Date.now() - dayMs / 2;
  const own = { first: 1, last: 30, created: backupTime - 10 * dayMs };
  const older = { first: 1, last: 200, created: backupTime - 20 * dayMs };
  const newer = { ...older, created: backupTime - dayMs };
  const backUp = (streams: Record<string, FakeStream>, time = backupTime) =>
    writeSet(temp(), time, streams, { isDeferred: true });
  const listActions = async (streams: Record<string, FakeStream>) => {
    const infos = Object.entries(streams).map(([name, stream]) => buildLiveInfo(name, stream));
    const live = await toLiveAccount(
      { streams: infos, missing: [], offline: [] },
      { time: Date.now(), deployment: liveDeployment },
    );
    const plan = await planRepair(await readCatalog(temp(), 'test'), live);
    return plan.map(({ name, action, mismatch }) => [name, action, mismatch?.kind].join(' ').trim());
  };

  for (const [condition, A] of Object.entries<FakeStream>({
    'is older than the backed-up one': older,
    'started between the last backed-up message and the backup': newer,
    'is older, and its early sequences have expired': { ...older, first: 100 },
    'was already past the backed-up sequences': { ...newer, first: 100 },
  }))
    it(`selects nothing if the stream ${condition}`, async () => {
      await backUp({ A: own, B: own });
      assert.deepEqual(await listActions({ A }), ['A none otherServer', 'B none otherServer']);
    });

  for (const [condition, A] of Object.entries<FakeStream>({
    'started after the backup': { ...older, created: backupTime + 1 },
    'started on a server whose clock is 50 seconds behind': { ...older, created: backupTime - 50_000 },
    'is a mirror': { ...older, config: { mirror: { name: 'ORIGIN' } } },
    'was created later from older messages': {
      ...older,
      created: backupTime + 1,
      state: { first_ts: new Date(older.created).toISOString() },
    },
    'is an earlier state of the backed-up one': { ...own, last: 10 },
  }))
    it(`restores a missing stream if the stream ${condition}`, async () => {
      await backUp({ A: own, B: own });
      assert.equal((await listActions({ A })).at(-1), 'B restore');
    });

  it('holds back only that stream if another one continues its backup', async () => {
    await backUp({ A: own, B: own, C: own });
    const live = { A: older, B: { ...own, first: 31 }, C: { ...own, last: 40 } };
    assert.deepEqual(await listActions(live), ['A none otherStream', 'B merge']);
  });

  it('does not take the older messages of a queue as proof of the right server', async () => {
    const config = { retention: 'workqueue' };
    await backUp({ A: own, B: { ...own, first: 31, config } });
    assert.deepEqual(await listActions({ A: older, B: { ...older, config } }), ['A none otherServer']);
  });

  it('selects nothing if the backed-up server was wiped before the other one appeared', async () => {
    await backUp({ A: own });
    await backUp({ A: { first: 0, last: 0, messages: 0 } }, backupTime + 1000);
    assert.deepEqual(await listActions({ A: older }), ['A none otherServer']);
  });

  it('selects nothing if an earlier backup has reached the other server too', async () => {
    for (const [at, A] of [own, older, own].entries()) await backUp({ A }, backupTime + at * 1000);
    assert.deepEqual(await listActions({ A: older }), ['A none otherServer']);
  });
});

describe('a stream that starts at a lower sequence and an earlier time than its backup', () => {
  const toMs = (day: number) => Date.UTC(2026, 0, 1) + day * dayMs;
  const toTime = (day: number) => new Date(toMs(day)).toISOString();
  const buildSample = (first: number, createdDay: number, firstDay: number) => {
    const state = { first_ts: toTime(firstDay), last_ts: toTime(9) };
    return toLiveSample(buildLiveInfo('A', { first, last: 30, created: toMs(createdDay), state }));
  };
  const backedUp = buildSample(10, 3, 7);

  for (const [condition, sample, live, isOther] of [
    ['it is older than the backed-up stream', backedUp, buildSample(1, 1, 2), true],
    ['it was created a day later', backedUp, buildSample(1, 4, 5), true],
    ['the creation times differ by seconds', backedUp, buildSample(1, 3.0001, 5), false],
    ['it was restored', backedUp, buildSample(1, 6, 5), false],
    ['the backed-up stream was restored', buildSample(10, 8, 7), buildSample(1, 1, 2), false],
  ] as const)
    it(`is ${isOther ? 'another stream' : 'an earlier state'} if ${condition}`, () => {
      assert.equal(existedSideBySide({ sample, time: toMs(10) }, live), isOther);
    });
});
