import assert from 'node:assert/strict';
import { planStreamRemoval } from '../../../../src/engine/jobs/recovery/peers/planStreamRemoval';
import { addDoubtfulReplicas } from '../../../../src/engine/jobs/recovery/risks/findShortReplicas';
import { planCliRemoval } from '../../../../src/engine/jobs/recovery/risks/planCliRemoval';
import { buildRunbook } from '../../../../src/engine/jobs/recovery/runbook/runbook';
import { toNextSteps } from '../../../../src/engine/jobs/recovery/runbook/toNextSteps';
import type { MetaQuorum, RecoveryReport, SeenStream } from '../../../../src/engine/results/recoveryResults';
import { createStream, createTopology, sampleBackup } from './pictures';
import { buildReport, summarizeSteps } from './runbooks';

describe('the steps for a lost server', () => {
  const saved = (peers: string, fields: Partial<SeenStream> = {}) =>
    createStream(peers, { lastVerifiedBackup: sampleBackup, ...fields });

  it('assume a loss only if no replica is reachable and the cluster has a quorum', async () => {
    const listAssumed = async (report: RecoveryReport) =>
      (await buildRunbook(report)).steps
        .flatMap(({ commands = [] }) => commands.flatMap((each) => toNextSteps(each, report)))
        .flatMap((step) => (step.kind === 'restore' ? (step.assumeLost ?? []) : []));
    const silent = saved('n1? n3-', { name: 'SILENT' });
    const leftover = saved('', { name: 'LEFTOVER', leftByRestore: { kind: 'name' } });
    assert.deepEqual(await listAssumed(buildReport(createTopology('n1 n2 n3-'), saved('n3-'), silent, leftover)), [
      'S',
    ]);
    const leaderless = createTopology('n1 n2- n3-', { quorumOfMeta: { held: false } });
    assert.deepEqual(await listAssumed(buildReport(leaderless, saved('n3-'))), []);
  });

  it('keep offering the position of a lost consumer after the removal, but not after a restart', async () => {
    const lost = saved('n1 n2 n3-', { lostConsumers: [{ name: 'C', source: '/backups/earlier' }] });
    const before = await buildRunbook(buildReport(createTopology('n1 n2 n3- n4'), lost));
    assert.match(summarizeSteps(before).join(), /stopConsumers S > C,.*removePeer.*restorePositions S > C \(waits/);
    const removed = await buildRunbook(buildReport(createTopology('n1 n2 n4'), saved('n1 n2 n4')), before);
    const step = removed.steps.find(({ kind }) => kind === 'restorePositions');
    assert.deepEqual([step?.state, step?.commands?.[0]?.lostConsumer?.source], ['open', '/backups/earlier']);
    const restarted = await buildRunbook(buildReport(createTopology('n1 n2 n3 n4'), saved('n1 n2 n3')), before);
    assert.doesNotMatch(summarizeSteps(restarted).join(), /S > C/);
  });

  it('doubt only the interest streams that have good replicas on two other servers', () => {
    const queue = (name: string, peers: string) => saved(peers, { name, hasInterestRetention: true });
    const short = {
      ...queue('SHORT', 'n1 n2 n3'),
      shortReplicas: [{ server: 'n3', missingMessages: 1, ledConsumers: [] }],
    };
    const others = [queue('TWO', 'n1 n3'), queue('DEGRADED', 'n1 n5- n3'), queue('ELSEWHERE', 'n1 n2 n4')];
    const streams = addDoubtfulReplicas([short, queue('BUSY', 'n1 n2? n3'), saved('n1 n2 n3'), ...others], () => []);
    assert.deepEqual(
      streams.flatMap(({ name, doubtfulReplica }) => (doubtfulReplica ? name : [])),
      ['BUSY'],
    );
    const report = buildReport(createTopology('n1 n2 n3 n4 n5-'), ...streams);
    const planned = planStreamRemoval(report, { streams: ['BUSY', 'S'], peer: 'n3' });
    assert.deepEqual(
      planned.map(({ error }) => error?.option),
      [undefined, 'force'],
    );
  });

  it('give the NATS CLI a domain only if it needs one and the server supports it', () => {
    const plan = (serverVersion: string, fields: Partial<MetaQuorum>) => {
      const topology = createTopology('n1 n2 n3-', { serverVersion, quorumOfMeta: { held: true, ...fields } });
      const { domain, needsOtherContext, preparations } = planCliRemoval(topology);
      return [domain, needsOtherContext, preparations.length];
    };
    assert.deepEqual(plan('2.15.4', { domain: 'hub', systemContextDomain: 'hub' }), [undefined, false, 0]);
    assert.deepEqual(plan('2.15.4', { domain: 'hub', hasOtherClusters: true }), ['hub', false, 0]);
    assert.deepEqual(plan('2.15.4', { hasOtherClusters: true }), [undefined, false, 1]);
    assert.deepEqual(plan('2.14.11', { domain: 'hub' }), [undefined, false, 0]);
    assert.deepEqual(plan('2.14.11', { domain: 'hub', systemContextDomain: 'hub' }), [undefined, true, 1]);
  });
});
