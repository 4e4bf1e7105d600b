import assert from 'node:assert/strict';
import { assessRisks } from '../../../../src/engine/jobs/recovery/risks/assessRisks';
import { simulateServerLoss } from '../../../../src/engine/jobs/recovery/risks/simulateServerLoss';
import { buildRunbook } from '../../../../src/engine/jobs/recovery/runbook/runbook';
import { createStream, createTopology, sampleBackup } from './pictures';
import { buildReport, commandsOf, summarizeSteps } from './runbooks';

describe('the runbook for a short replica', () => {
  const createShort = (peers: string, ledConsumers: string[] = [], servers = ['n3']) =>
    createStream(peers, {
      lastVerifiedBackup: sampleBackup,
      shortReplicas: servers.map((server) => ({ server, missingMessages: 7, ledConsumers })),
    });

  it('first moves the leaders of the consumers and the stream to a complete replica', async () => {
    const runbook = await buildRunbook(buildReport(createTopology('n1 n2 n3'), createShort('n3 n1 n2', ['C'])));
    assert.deepEqual(summarizeSteps(runbook), ['1 moveLeaders S', '2 healReplica S (waits for 1)']);
    assert.deepEqual(commandsOf(runbook), {
      moveLeaders: [
        { id: 'stepDown', targets: [{ stream: 'S', consumer: 'C', server: 'n1' }] },
        { id: 'stepDown', targets: [{ stream: 'S', server: 'n1' }] },
      ],
    });
  });

  it('removes the peer if there is a spare server, unless several replicas are short', async () => {
    const topology = createTopology('n1 n2 n3 n4');
    const one = await buildRunbook(buildReport(topology, createShort('n1 n2 n3')));
    assert.deepEqual(commandsOf(one), {
      removeShortPeer: [{ id: 'removePeer', targets: [{ stream: 'S', server: 'n3' }] }],
    });
    const two = await buildRunbook(buildReport(topology, createShort('n1 n2 n3', [], ['n2', 'n3'])));
    assert.deepEqual(summarizeSteps(two), ['1 healReplica S']);
  });

  it('moves its leaders before a lost peer is replaced, which would copy the leader', async () => {
    const runbook = await buildRunbook(
      buildReport(createTopology('n1 n2- n3 n4', { serverVersion: '2.14.11' }), createShort('n3 n1 n2-')),
    );
    assert.deepEqual(summarizeSteps(runbook).slice(0, 3), [
      '1 moveLeaders S',
      '2 startServers n2',
      '3 removePeer S (waits for 1)',
    ]);
  });

  it('needs an action, and is not mentioned in a simulated loss of its server', async () => {
    const report = buildReport(createTopology('n1 n2 n3'), createShort('n1 n2 n3'));
    assert.equal(assessRisks(report).status, 'degraded');
    assert.match(report.streams[0]?.why ?? '', /^Replica n3 counts as current, but lacks at least 7 messages/);
    assert.doesNotMatch((await simulateServerLoss(report, ['n3'])).streams[0]?.why ?? '', /lacks at least/);
  });
});
