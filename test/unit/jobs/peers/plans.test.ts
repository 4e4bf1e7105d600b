import assert from 'node:assert/strict';
import { isBackupError } from '../../../../src/engine/errors';
import { buildRemovalPlan } from '../../../../src/engine/jobs/recovery/peers/planServerRemoval';
import { planStreamRemoval } from '../../../../src/engine/jobs/recovery/peers/planStreamRemoval';
import { assessStreams } from '../../../../src/engine/jobs/recovery/risks/assessStreams';
import type { RecoveryPicture, RecoveryReport, SeenStream } from '../../../../src/engine/results/recoveryResults';
import { createTopology, createStream } from '../recovery/pictures';

const buildReport = async (topology: RecoveryPicture, ...streams: SeenStream[]): Promise<RecoveryReport> => ({
  ...topology,
  streams: await assessStreams(streams, topology),
});

describe('planStreamRemoval', () => {
  const plan = async (seen: SeenStream, topology: RecoveryPicture, more: { force?: boolean; peer?: string } = {}) => {
    const [planned] = planStreamRemoval(await buildReport(topology, seen), { streams: ['S'], peer: 'n3', ...more });
    assert.ok(planned);
    return planned.error?.message ?? (planned.cautions.join(' ') || 'yes');
  };

  it('allows the removal only if another replica has the messages and a spare server exists', async () => {
    const fourServerCluster = createTopology('n1 n2 n3- n4');
    assert.equal(await plan(createStream('n1 n2 n3-'), fourServerCluster), 'yes');
    assert.match(
      await plan(createStream('n1 n3-'), fourServerCluster),
      /may lose its newest messages\. It has no quorum and will continue with the data on n1/,
    );
    assert.match(await plan(createStream('n1 n2 n3-'), createTopology('n1 n2 n3-')), /no other server can replace it/);
    assert.match(
      await plan(createStream('n3-'), fourServerCluster),
      /a replacement replica would start empty. Start that server, or restore/,
    );
    assert.match(await plan(createStream('n1 n2'), fourServerCluster), /its replicas are on n1 and n2/);
  });

  it('accepts the ID of a peer', async () => {
    assert.equal(await plan(createStream('n1 n2 n3-'), createTopology('n1 n2 n3- n4'), { peer: 'BXScrY9i' }), 'yes');
  });

  it('requires force if the peer is online, or if a server before 2.15 might have no replacement for the replica', async () => {
    const online = createStream('n1 n2 n3');
    const gone = createStream('n1 n2 n3-');
    assert.match(await plan(online, createTopology('n1 n2 n3 n4')), /the peer is online. Use the option "force"/);
    assert.equal(await plan(online, createTopology('n1 n2 n3 n4'), { force: true }), 'yes');
    const partialView = createTopology('n1 n2 n3-', { allServers: false });
    assert.equal(await plan(gone, partialView), 'yes');
    const oldServerView = { ...partialView, serverVersion: '2.14.9' };
    assert.match(
      await plan(gone, oldServerView),
      /unknown whether .*If none is available, the stream loses this replica permanently/,
    );
    assert.match(await plan(gone, oldServerView, { force: true }), /^Stream S loses this replica if no other server/);
  });

  it('allows removing a short replica without force, but no peer while a short replica is the leader', async () => {
    const shortReplicas = [{ server: 'n3', missingMessages: 1, ledConsumers: [] }];
    const topology = createTopology('n1 n2 n3 n4');
    assert.equal(await plan(createStream('n1 n2 n3', { shortReplicas }), topology), 'yes');
    assert.match(await plan(createStream('n3 n1 n2', { shortReplicas }), topology), /its leader n3 lacks messages/);
  });

  it('rejects removing an online peer while no other replica is current, even with force', async () => {
    const catchingUpStream = { ...createStream('n3 n1? n2?'), leader: 'n3' };
    assert.match(
      await plan(catchingUpStream, createTopology('n1 n2 n3 n4'), { force: true }),
      /n1 and n2 do not have all of the stream's messages yet/,
    );
  });
});

describe('buildRemovalPlan', () => {
  const plan = (report: RecoveryReport, accounts: string[] = [], others: RecoveryReport[] = []) =>
    buildRemovalPlan(report, others, { peer: 'n3', accounts, serverIds: [] });
  const describeRejection = async (topology: RecoveryPicture) => {
    try {
      plan(await buildReport(topology));
    } catch (error) {
      assert.ok(isBackupError(error));
      return `${error.code} ${error.message}`;
    }
    return 'planned';
  };

  it('lists the streams at risk of an account that knows the name of a server, if another knows only its ID', async () => {
    const report = await buildReport(createTopology('n1 n2 BXScrY9i-'));
    const billing = await buildReport({ ...createTopology('n1 n2 n3-'), context: 'billing' }, createStream('n1 n3-'));
    const { peer, atStake } = plan(report, [], [billing]);
    assert.deepEqual(
      [peer, atStake.map(({ context, loses }) => [context, loses])],
      ['BXScrY9i', [['billing', 'newest']]],
    );
  });

  it('lists the streams at risk in every visible account', async () => {
    const topology = { ...createTopology('n1 n2 n3-'), account: 'APP' };
    const createNamedStream = (name: string, peers: string) => ({ ...createStream(peers), name });
    const report = await buildReport(
      topology,
      createNamedStream('ONE', 'n3-'),
      createNamedStream('PAIR', 'n1 n3-'),
      createNamedStream('THREE', 'n1 n2 n3-'),
    );
    const lost: SeenStream = { ...createNamedStream('LOST', ''), replicas: 1 };
    const billing = await buildReport({ ...topology, context: 'billing', account: 'BILLING' }, lost);
    const planned = plan(report, ['APP', 'BILLING', 'SHOP'], [billing]);
    assert.deepEqual(
      planned.atStake.map(({ context, name, loses }) => `${context} ${name} ${loses}`),
      ['test ONE everything', 'test PAIR newest', 'billing LOST notKnown'],
    );
    assert.deepEqual([planned.moved, planned.shrunk], [['PAIR'], ['THREE']]);
    const reportWithTwoLostServers = await buildReport(
      createTopology('n1 n2- n3- n4 n5'),
      createNamedStream('GONE', 'n2- n3-'),
    );
    assert.deepEqual(
      plan(reportWithTwoLostServers).atStake.map(({ loses }) => loses),
      ['notKnown'],
    );
    assert.match(planned.notSeen.join(), /^The streams of account SHOP cannot be seen/);
  });

  it('warns about other accounts if the account of a context is unknown', async () => {
    const known = await buildReport({ ...createTopology('n1 n2 n3-'), account: 'APP' });
    const unknown = await buildReport({ ...createTopology('n1 n2 n3-'), context: 'edge' });
    assert.match(
      plan(known, ['APP', 'BILLING'], [unknown]).notSeen.join(' '),
      /account BILLING cannot be seen.*account of context "edge" could not be determined/,
    );
  });

  it('lists a stream once, with its newest backup, if two contexts belong to its account', async () => {
    const backup = {
      messages: 1,
      firstSeq: '1',
      lastSeq: '1',
      replicas: 1,
      startedAt: '2025-01-01T00:00:00Z',
      takenAt: '2025-01-01T00:00:00Z',
    };
    const saved = { ...createStream('n3-'), lastVerifiedBackup: { ...backup, directory: '/second' } };
    const topology = { ...createTopology('n1 n2 n3-'), account: 'APP' };
    const second = await buildReport({ ...topology, context: 'second' }, saved);
    const { atStake } = plan(await buildReport(topology, createStream('n3-')), ['APP'], [second]);
    assert.deepEqual(
      atStake.map(({ context, lastVerifiedBackup }) => [context, lastVerifiedBackup?.directory]),
      [['test', '/second']],
    );
  });

  it('rejects the removal if another cluster could handle it, a precondition is missing, or the server is online', async () => {
    const gone = createTopology('n1 n2 n3-');
    const meta = gone.quorumOfMeta;
    assert.ok(meta);
    assert.match(
      await describeRejection({ ...gone, quorumOfMeta: { ...meta, others: ['cluster EDGE'] } }),
      /also reaches cluster EDGE/,
    );
    assert.match(
      await describeRejection({ ...gone, quorumOfMeta: { ...meta, held: false } }),
      /lost its quorum.*rescue/,
    );
    assert.match(
      await describeRejection({ ...gone, quorumOfMeta: { held: true } }),
      /^invalidOption Only a user of the system account/,
    );
    assert.match(await describeRejection(createTopology('n1 n2 n3')), /n3 is online, and would lose all its data/);
    assert.match(
      await describeRejection(createTopology('n1 n2')),
      /^invalidOption The cluster has no server named n3\. Its servers are: n1, n2/,
    );
    assert.equal(await describeRejection(gone), 'planned');
  });

  it('rejects a removal that would leave the meta group without a quorum, even with force', async () => {
    const report = await buildReport(createTopology('n1 n2- n3'));
    const planWithForce = () => buildRemovalPlan(report, [], { peer: 'n3', force: true, accounts: [], serverIds: [] });
    assert.throws(
      planWithForce,
      /Cannot remove n3: only 1 of the remaining 2 servers would be online, but a quorum requires 2/,
    );
  });
});
