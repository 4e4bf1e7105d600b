import assert from 'node:assert/strict';
import { selectBackup } from '../../../src/engine/catalog/catalog';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { findPointWithNewerMessages } from '../../../src/engine/catalog/judgement/findPointWithNewerMessages';
import { isDataRestorePoint } from '../../../src/engine/catalog/restorePoint';
import { selectDefaultRestorePoints } from '../../../src/engine/catalog/queries/selectDefaultRestorePoints';
import { toLiveSample } from '../../../src/engine/catalog/streamSample';
import { assessStream } from '../../../src/engine/jobs/recovery/risks/assessStreams';
import { buildOfflineSteps } from '../../../src/engine/jobs/recovery/runbook/offlineSteps';
import { buildRunbook } from '../../../src/engine/jobs/recovery/runbook/runbook';
import { planRepair } from '../../../src/engine/jobs/repairPlan/planRepair';
import { assessSetDeletion } from '../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { createPrunePlan } from '../../../src/engine/jobs/sets/prune/planPruning';
import { readStatus } from '../../../src/engine/jobs/unattended/status/readStatus';
import type { NextStep } from '../../../src/engine/nextStep';
import { useTempDir } from '../../support/disk/tempDir';
import { createStream, createTopology } from '../jobs/recovery/pictures';
import { buildLiveInfo, dayMs, liveDeployment, writeSet, type FakeStream } from './catalogSets';

const start = Date.now();
const daysAgo = (days: number) => start - days * dayMs;
const upTo = (last: number, created = daysAgo(400)): FakeStream => ({ first: 1, last, created });
const summarize = (step: NextStep) => step.kind === 'restore' && [step.existing, step.streams, step.source].join(' ');

describe('salvaged sets in the catalog', () => {
  const temp = useTempDir();
  const backUp = (days: number, streams: Record<string, FakeStream>) => writeSet(temp(), daysAgo(days), streams);
  const salvage = (days: number, streams: Record<string, FakeStream>) =>
    writeSet(temp(), daysAgo(days), streams, { safety: 'salvage' });
  const read = () => readCatalog(temp(), 'test');
  const selectDefault = async (before?: number) =>
    await selectDefaultRestorePoints({ catalog: await read(), unreadableSets: [] }, { before });

  it('are not the latest backup, reveal no reset and do not satisfy a maximum age', async () => {
    const good = await backUp(10, { A: upTo(500) });
    await salvage(0, { A: upTo(3) });
    const { streams } = await readStatus({ location: temp(), context: 'test', maxAgeMs: dayMs });
    assert.deepEqual(
      streams.map(({ directory, state, hasOpenReset }) => [directory, state, hasOpenReset]),
      [[good, 'overdue', false]],
    );
  });

  it('do not show that a stream was deleted', async () => {
    await salvage(10, { A: upTo(500) });
    await backUp(5, { B: upTo(1) });
    assert.deepEqual((await read()).listDeletedStreams(), []);
  });

  it('do not hide that a later backup missed the stream', async () => {
    await backUp(10, { A: upTo(500), B: upTo(1) });
    await backUp(5, { B: upTo(1) });
    await salvage(1, { A: upTo(500) });
    assert.equal((await read()).histories.get('A')?.missingSince, daysAgo(5));
  });

  it('are kept by a prune at any age, and replace no backup', async () => {
    const old = await salvage(100, { A: upTo(100), GONE: upTo(1) });
    await backUp(90, { A: upTo(200) });
    const good = await backUp(80, { A: upTo(300) });
    const recent = await salvage(1, { A: upTo(400) });
    const plan = await createPrunePlan({ folders: [temp()], rule: { keepLast: 1, keepDeletedDays: 0 } });
    const kept = plan.sets.filter(({ action }) => action === 'keep');
    assert.deepEqual(
      kept.map(({ directory, why }) => [directory, why.includes('salvaged')]),
      [
        [recent, true],
        [good, false],
        [old, true],
      ],
    );
  });

  it('do not suppress the warning about deleting the last backup', async () => {
    const good = await backUp(10, { A: upTo(500) });
    await salvage(1, { A: upTo(600) });
    assert.deepEqual((await assessSetDeletion([good], [temp()]))[0]?.lastOf, ['A']);
  });

  it('are offered, but not chosen, if they have newer messages', async () => {
    const good = await backUp(10, { A: upTo(500), B: upTo(500) });
    const source = await salvage(2, { A: upTo(600), B: upTo(500) });
    await salvage(1, { A: upTo(590) });
    const { points, alternatives, omissions } = await selectDefault();
    assert.deepEqual([points.get('A')?.directory, alternatives.map(summarize)], [good, [`merge A ${source}`]]);
    assert.match(omissions.join(), /^A salvaged set has newer messages of stream A, up to sequence 600/);
  });

  it('are not offered for a time before their last message', async () => {
    await backUp(10, { A: upTo(500) });
    await salvage(1, { A: { ...upTo(600), state: { last_ts: new Date(daysAgo(2)).toISOString() } } });
    assert.deepEqual((await selectDefault(daysAgo(3))).alternatives, []);
    assert.equal((await selectDefault(daysAgo(1))).alternatives.length, 1);
  });

  it('are offered, but not chosen, as the only copy', async () => {
    const source = await salvage(1, { A: upTo(600) });
    const { points, alternatives, notes } = await selectDefault();
    assert.deepEqual([points.size, alternatives.map(summarize)], [0, [`merge A ${source}`]]);
    assert.deepEqual(notes, [
      `Stream A is left out, because its only copy was salvaged from a store directory. To restore it, specify the source ${source}`,
    ]);
  });

  it('are compared by time if the stream was recreated', async () => {
    await backUp(10, { A: upTo(1) });
    const point = (await read()).histories.get('A')!.points.find(isDataRestorePoint)!;
    const pointOf = (stream: FakeStream) => ({ ...point, sample: toLiveSample(buildLiveInfo('A', stream)) });
    const isNewer = (stream: FakeStream) =>
      findPointWithNewerMessages([pointOf(stream)], pointOf(upTo(500))) !== undefined;
    assert.deepEqual([upTo(900, daysAgo(500)), upTo(5, daysAgo(3))].map(isNewer), [false, true]);
  });

  it('are named in the runbook, whose command still restores the backup', async () => {
    const good = await backUp(10, { A: upTo(500) });
    const source = await salvage(1, { A: upTo(600) });
    const backup = selectBackup((await read()).histories.get('A')!)!;
    const topology = createTopology('n1 n2 n3-');
    const stream = assessStream(createStream('n3-', { name: 'A', lastVerifiedBackup: backup }), topology, new Map());
    const { steps } = await buildRunbook({ ...topology, streams: [stream] });
    const offline = buildOfflineSteps({ context: 'test', backups: new Map([['A', backup]]) });
    const offer = `To use it instead, restore from ${source}`;
    assert.ok(stream.why.includes(offer), stream.why);
    for (const step of [
      steps.find(({ kind }) => kind === 'restore'),
      offline.find(({ kind }) => kind === 'restoreAnew'),
    ]) {
      assert.ok(step?.why?.includes(offer), step?.why);
      assert.deepEqual(step?.commands?.[0]?.targets, [{ stream: 'A', source: good }]);
    }
  });

  it('get a runbook step if they are the only copy of a missing stream', async () => {
    const source = await salvage(1, { A: upTo(600) });
    const backups = await (await read()).selectRecoveryBackups();
    const live = { time: Date.now(), deployment: liveDeployment, streams: new Map(), isComplete: true };
    const [repair] = await planRepair(await read(), live);
    const onlyInBackups = [{ name: 'A', lastVerifiedBackup: backups.get('A')!, repair: repair! }];
    const { steps } = await buildRunbook({ ...createTopology('n1 n2 n3'), streams: [], onlyInBackups });
    assert.deepEqual(
      steps.map(({ kind, commands }) => [kind, commands]),
      [['restoreSalvaged', [{ id: 'restoreStream', isRepair: true, targets: [{ stream: 'A', source }] }]]],
    );
    assert.match(JSON.stringify(buildOfflineSteps({ context: 'test', backups })), /The only copy of A was salvaged/);
  });
});
