import assert from 'node:assert/strict';
import { latestBackupOf } from '../../../../src/engine/catalog/queries/recoveryBackups';
import { assessStreams } from '../../../../src/engine/jobs/recovery/risks/assessStreams';
import { buildOfflineSteps } from '../../../../src/engine/jobs/recovery/runbook/offlineSteps';
import { buildRunbook } from '../../../../src/engine/jobs/recovery/runbook/runbook';
import type { RunbookStep } from '../../../../src/engine/jobs/recovery/runbook/step';
import type { SavedStream, SeenStream, VerifiedBackup } from '../../../../src/engine/results/recoveryResults';
import { createRepair, createStream, createTopology, sampleBackup } from './pictures';

const reset = { reason: 'it was emptied', count: 1 };
const damaged: VerifiedBackup = { ...sampleBackup, directory: '/damaged', isDamaged: true, reset };
const later = {
  ...sampleBackup,
  directory: '/later',
  startedAt: '2026-12-02T12:00:00Z',
  takenAt: '2026-12-02T12:00:00Z',
  messages: 3,
};

async function assess(seen: SeenStream[], onlyInBackups: SavedStream[] = []) {
  const topology = createTopology('n1 n2 n3-');
  const report = { ...topology, onlyInBackups, streams: await assessStreams(seen, topology) };
  return { stream: report.streams[0], steps: (await buildRunbook(report)).steps };
}

const listSources = (steps: readonly RunbookStep[]) =>
  steps.flatMap(({ commands = [] }) =>
    commands.flatMap(({ targets }) => targets.flatMap(({ source }) => source ?? [])),
  );

describe('recovery advice for a stream that was reset', () => {
  it('recommends the backup from before the reset, and names those from before other resets', async () => {
    const lastVerifiedBackup = { ...later, reset: { ...reset, count: 3, others: [sampleBackup] } };
    const repair = createRepair('S', later, { action: 'merge', actionIfNamed: 'merge', reason: 'used' });
    const { stream, steps } = await assess([createStream('n1', { lastVerifiedBackup, repair })]);
    assert.deepEqual(stream?.command?.options, {
      source: '/later',
      streams: ['S'],
      existing: 'merge',
    });
    assert.equal(stream?.verdict, 'behindBackup');
    assert.match(stream.why, /with 3 messages\. It lost data 3 times.* with 10 messages.* before 1 other loss\./);
    assert.deepEqual(listSources(steps), ['/later']);
  });

  it('reports the reset without recommending a damaged backup', async () => {
    const { stream, steps } = await assess([createStream('n1', { lastVerifiedBackup: damaged })]);
    assert.deepEqual([stream?.verdict, stream?.command, listSources(steps)], ['behindBackup', undefined, []]);
    assert.match(stream?.why ?? '', /lost data: it was emptied\. It has no good backup from before the loss/);
    assert.match(steps.find(({ kind }) => kind === 'replaceEmptied')?.why ?? '', /only damaged or unverified backups/);
  });

  it('treats an unreachable stream with only a damaged backup as unrecoverable', async () => {
    const { stream, steps } = await assess([createStream('n3-', { lastVerifiedBackup: damaged })]);
    assert.deepEqual([stream?.verdict, listSources(steps)], ['noWayBack', []]);
  });

  it('restores an unreachable stream from after the reset if the earlier backup is damaged', async () => {
    const lastVerifiedBackup = { ...damaged, reset: { ...reset, latest: later } };
    const { stream, steps } = await assess([createStream('n3-', { lastVerifiedBackup })]);
    assert.deepEqual([stream?.verdict, listSources(steps)], ['restoreFromBackup', ['/later']]);
  });

  it('restores an unreachable stream from its latest backup, whatever older loss is open', async () => {
    const lastVerifiedBackup = { ...sampleBackup, reset: { ...reset, latest: later } };
    const { stream, steps } = await assess([createStream('n3-', { lastVerifiedBackup })]);
    assert.deepEqual(listSources(steps), ['/later']);
    assert.match(stream?.why ?? '', /other losses: \S+ with 10 messages/);
  });

  it('restores only the lost streams that have a good backup, and not the deleted ones', async () => {
    const { steps } = await assess(
      [],
      [
        { name: 'BROKEN', lastVerifiedBackup: damaged, repair: createRepair('BROKEN') },
        { name: 'DELETED', lastVerifiedBackup: sampleBackup },
        { name: 'LOST', lastVerifiedBackup: { ...later, reset }, repair: createRepair('LOST', later) },
      ],
    );
    const step = steps.find(({ kind }) => kind === 'restoreAnew');
    assert.deepEqual([step?.open, listSources(steps)], [['BROKEN', 'LOST'], ['/later']]);
    assert.match(step?.why ?? '', /BROKEN has only damaged/);
  });

  it('does not recommend a damaged backup while no server responds', () => {
    const steps = buildOfflineSteps({ context: 'test', backups: new Map([['BROKEN', damaged]]) });
    assert.deepEqual([listSources(steps), steps.find(({ kind }) => kind === 'keepDisks')?.open], [[], ['BROKEN']]);
  });

  it('takes the age of the backup from the newest good restore point', () => {
    assert.equal(latestBackupOf(damaged), undefined);
    assert.equal(latestBackupOf({ ...sampleBackup, reset: { ...reset, count: 2, others: [later] } }), later);
  });
});
