import assert from 'node:assert/strict';
import { planStreamRemoval } from '../../../../src/engine/jobs/recovery/peers/planStreamRemoval';
import { addDoubtfulReplicas } from '../../../../src/engine/jobs/recovery/risks/findShortReplicas';
import { planCliRemoval } from '../../../../src/engine/jobs/recovery/risks/planCliRemoval';
import { buildRunbook } from '../../../../src/engine/jobs/recovery/runbook/runbook';
import { toNextSteps } from '../../../../src/engine/jobs/recovery/runbook/toNextSteps';
import type {
  LostConsumer,
  MetaQuorum,
  RecoveryReport,
  SeenStream,
} from '../../../../src/engine/results/recoveryResults';
import { createStream, createTopology, sampleBackup } from './pictures';
import { buildReport } from './runbooks';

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
    const unknown = [saved('', { name: 'ONE', replicas: 1 }), saved('', { name: 'TWO', replicas: 2 })];
    const listUnknown = (allServers: boolean) =>
      listAssumed(buildReport(createTopology('n1 n2 n3-', { allServers }), ...unknown));
    assert.deepEqual([await listUnknown(false), await listUnknown(true)], [['ONE'], ['ONE', 'TWO']]);
    const leaderless = createTopology('n1 n2- n3-', { quorumOfMeta: { held: false } });
    assert.deepEqual(await listAssumed(buildReport(leaderless, saved('n3-'))), []);
  });

  it('name a consumer that may be ephemeral, but print no restore that could fail', async () => {
    const lostConsumers: LostConsumer[] = [{ name: 'EmailJob', mayBeEphemeral: true }, { name: 'billing' }];
    const { steps } = await buildRunbook(
      buildReport(createTopology('n1 n2 n3- n4'), saved('n1 n2 n3-', { lostConsumers })),
    );
    const [stop, restore] = ['stopConsumers', 'restorePositions'].map((kind) =>
      steps.find((step) => step.kind === kind),
    );
    assert.deepEqual([stop?.open, restore?.open], [['S > EmailJob', 'S > billing'], ['S > billing']]);
    assert.match(stop?.why ?? '', /ephemeral consumer needs no action, and that may apply to consumer S > EmailJob\./);
  });

  it('show a server as removed only if a system context can see that', async () => {
    const readState = async (allServers: boolean) => {
      const before = await buildRunbook(
        buildReport(createTopology('n1 n2 n3- n4', { allServers }), saved('n1 n2 n3-')),
      );
      const after = buildReport(createTopology('n1 n2 n4', { allServers }), saved('n1 n2 n4'));
      return (await buildRunbook(after, before)).steps.find(({ kind }) => kind === 'removeServer')?.state;
    };
    assert.deepEqual([await readState(true), await readState(false)], ['done', 'open']);
  });

  it('promise that a removal releases the lost bytes only from 2.14', async () => {
    const limitsInReach = [{ storage: 'file' as const, limit: 10, advisedLimit: 14, lostBytes: 3 }];
    const explain = async (serverVersion: string) => {
      const report = buildReport(createTopology('n1 n2 n3-', { serverVersion, limitsInReach }), saved('n1 n2 n3-'));
      return (await buildRunbook(report)).steps.find(({ kind }) => kind === 'raiseLimit')?.why ?? '';
    };
    assert.match(await explain('2.14.11'), /until it is removed/);
    assert.match(await explain('2.12.15'), /until each of the other servers has been restarted/);
  });

  it('rescue a cluster in its own domain', async () => {
    const readCommand = async (fields: Partial<MetaQuorum>) => {
      const topology = createTopology('n1 n2- n3-', {
        serverVersion: '2.15.4',
        quorumOfMeta: { held: false, ...fields },
      });
      const { steps } = await buildRunbook(buildReport({ ...topology, systemContext: 'sys' }, saved('n3-')));
      return steps
        .find(({ kind }) => kind === 'regainMajority')
        ?.typed?.[0]?.toString()
        .replace('nats server cluster rescue ', '');
    };
    assert.equal(await readCommand({ domain: 'hub' }), '--js-domain hub --context sys');
    assert.equal(await readCommand({ domain: 'a;b' }), "--js-domain 'a;b' --context sys");
    assert.equal(await readCommand({ systemContextDomain: 'edge' }), '--context <SYSTEM-CONTEXT WITHOUT A DOMAIN>');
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
