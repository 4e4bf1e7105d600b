import assert from 'node:assert/strict';
import { groupRisks, listImmediateSteps } from '../../../../src/engine';
import { assessStreams } from '../../../../src/engine/jobs/recovery/risks/assessStreams';
import { buildRunbook } from '../../../../src/engine/jobs/recovery/runbook/runbook';
import type { RecoveryReport, SeenStream } from '../../../../src/engine/results/recoveryResults';
import { createRepair, createStream, createTopology, sampleBackup } from './pictures';

const saved = { lastVerifiedBackup: sampleBackup };
const lost = { lastVerifiedBackup: { ...sampleBackup, reset: { reason: 'it is empty', count: 1 } } };

async function buildReport(servers: string, streams: SeenStream[]): Promise<RecoveryReport> {
  const topology = createTopology(servers);
  return { ...topology, streams: await assessStreams(streams, topology) };
}

describe('groupRisks', () => {
  it('does not count the streams of an offline server as lost', async () => {
    const report = await buildReport('n1 n2 n3-', [
      createStream('n3-', { name: 'R1', ...saved }),
      createStream('n1 n3-', { name: 'R2', ...saved }),
      createStream('n1 n2 n3-', { name: 'R3', ...saved }),
    ]);
    const { offline, withoutQuorum, degraded, losses } = groupRisks(report);
    assert.deepEqual(
      [offline, withoutQuorum, degraded, losses],
      [[{ stream: 'R1', backup: sampleBackup }], ['R2'], ['R3'], []],
    );
  });

  it('keeps the earlier loss of an offline stream', async () => {
    const { losses, offline } = groupRisks(await buildReport('n1 n2 n3-', [createStream('n3-', lost)]));
    assert.deepEqual([losses.length, offline.length], [1, 1]);
  });

  it('explains the losses that a default repair leaves out', async () => {
    const report = await buildReport('n1 n2 n3', [
      createStream('n1', { name: 'A', ...lost, repair: createRepair('A', sampleBackup) }),
      createStream('n1', {
        name: 'B',
        ...lost,
        repair: createRepair('B', sampleBackup, { action: 'none', reason: 'oldLoss' }),
      }),
      createStream('n1', {
        name: 'C',
        ...saved,
        repair: createRepair('C', sampleBackup, { action: 'none', reason: 'partialLoss' }),
      }),
    ]);
    const { notes, healthy } = groupRisks(report);
    assert.deepEqual([notes.map(({ stream }) => stream), healthy], [['B', 'C'], []]);
  });
});

describe('listImmediateSteps', () => {
  it('offers no restore while the server of a stream may return', async () => {
    const report = await buildReport('n1 n2 n3-', [createStream('n3-', saved)]);
    const { instructions, steps } = listImmediateSteps(report, (await buildRunbook(report)).steps);
    assert.deepEqual([instructions.map(({ kind }) => kind), steps], [['startServers'], []]);
  });
});
