import assert from 'node:assert/strict';
import { assessStream, assessStreams } from '../../../../src/engine/jobs/recovery/verdict';
import { withoutServers } from '../../../../src/engine/jobs/recovery/withoutServers';
import type {
  RecoveryPicture,
  RecoveryReport,
  SeenStream,
  StreamRecovery,
  VerifiedBackup,
} from '../../../../src/engine/results/recoveryResults';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';
import { backup, holds, noon, peersOf, picture, stream } from './pictures';

const assess = (seen: SeenStream, topology: RecoveryPicture, ...others: SeenStream[]) =>
  assessStream(seen, topology, new Map([seen, ...others].map((each) => [each.name, each])));
const summarizeStatus = ({ verdict, command }: StreamRecovery) => `${verdict} ${command?.id ?? '-'}`;

describe('recovery status of a stream', () => {
  const leaderless = { held: false };
  const old = { serverVersion: '2.14.9' };
  const partial = { allServers: false };
  const noMeta = { quorumOfMeta: leaderless };
  const saved = { lastVerifiedBackup: backup };
  const leftover: Partial<SeenStream> = { leftByRestore: { kind: 'name' } };
  const singleReplica = stream('n1', saved);
  delete singleReplica.leader;

  const table: [string, SeenStream, RecoveryPicture, string][] = [
    ['all replicas online', stream('n1 n2 n3', saved), picture('n1 n2 n3'), 'healthy -'],
    ['no backup', stream('n1 n2 n3'), picture('n1 n2 n3'), 'healthy backupStream'],
    ['a replica differs', stream('n1 n2 n3', { ...saved, differing: ['n3'] }), picture('n1 n2 n3'), 'healsByItself -'],
    ['a replica lags', stream('n1 n2 n3?', saved), picture('n1 n2 n3'), 'healsByItself -'],
    ['leader election', stream('n1? n2? n3?', { holds }), picture('n1 n2 n3'), 'healsByItself -'],
    ['one of three replicas lost, no spare server', stream('n1 n2 n3-'), picture('n1 n2 n3-'), 'noFreeServer -'],
    [
      'one of three replicas lost, spare server',
      stream('n1 n2 n3-'),
      picture('n1 n2 n3- n4'),
      'waitsForPeerRemoval removePeer',
    ],
    [
      'one of three replicas lost, spare servers offline',
      stream('n1 n2 n3-'),
      picture('n1 n2 n3- n4- n5-'),
      'noFreeServer -',
    ],
    [
      'one replica lost, other servers unknown',
      stream('n1 n2 n3-'),
      picture('n1 n2 n3-', partial),
      'waitsForPeerRemoval removePeer',
    ],
    // Before 2.15, a failed removal loses the replica.
    [
      'one replica lost, other servers unknown, before 2.15',
      stream('n1 n2 n3-'),
      picture('n1 n2 n3-', { ...partial, ...old }),
      'waitsForPeerRemoval -',
    ],
    ['lost peer removed, no spare server', stream('n1 n2', { replicas: 3 }), picture('n1 n2'), 'noFreeServer -'],
    ['lost peer removed, spare server', stream('n1 n2', { replicas: 3 }), picture('n1 n2 n4'), 'healsByItself -'],
    ['one of two replicas lost', stream('n1 n2-'), picture('n1 n2- n3'), 'waitsForPeerRemoval removePeer'],
    [
      'two of three replicas and the meta quorum lost',
      stream('n1 n2- n3-'),
      picture('n1 n2- n3-', noMeta),
      'waitsForPeerRemoval -',
    ],
    [
      'two of three replicas and the meta quorum lost, before 2.15',
      stream('n1 n2- n3-'),
      picture('n1 n2- n3-', { ...noMeta, ...old }),
      'noFreeServer -',
    ],
    ['only replica lost', stream('n1-'), picture('n1- n2 n3'), 'noWayBack -'],
    ['only replica lost, with a backup', stream('n1-', saved), picture('n1- n2 n3'), 'restoreFromBackup restoreStream'],
    [
      'no known replicas, with a backup',
      stream('', { replicas: 3, ...saved }),
      picture('n1 n2 n3-'),
      'restoreFromBackup restoreStream',
    ],
    ['leftover of a failed restore', stream('', leftover), picture('n1 n2 n3'), 'leftByRestore cleanUpRestore'],
    [
      'leftover of a failed restore, with a backup',
      stream('n1', { ...leftover, ...saved }),
      picture('n1'),
      'leftByRestore restoreStream',
    ],
    ['requires a newer server', stream('', { needsNewerServer: 'level 9' }), picture('n1 n2 n3'), 'needsNewerServer -'],
    ['standalone server', singleReplica, picture('n1', { clustered: false }), 'healthy -'],
  ];
  for (const [what, seen, topology, expected] of table) {
    it(`for the case "${what}" is ${expected}`, () => assert.equal(summarizeStatus(assess(seen, topology)), expected));
  }

  it('explains what a replica change is waiting for', () => {
    const moving = stream('n1 n2', { replicas: 3, change: 'waiting for peer to catch up' });
    assert.match(assess(moving, picture('n1 n2 n4')).why, /2 of 3 replicas.*reports: waiting for peer to catch up/);
  });

  it('counts a mirror as a recovery source only while it is reachable', () => {
    const lost = stream('n1-', { mirrors: ['COPY'] });
    const topology = picture('n1- n2 n3');
    const copied = assess(lost, topology, stream('n2', { name: 'COPY' }));
    assert.deepEqual(copied.command, { id: 'promoteMirror', options: { stream: 'COPY', as: 'S' } });
    assert.equal(copied.verdict, 'restoreFromMirror');
    assert.equal(assess(lost, topology, stream('n1-', { name: 'COPY' })).verdict, 'noWayBack');
    const mirror = stream('n1-', { mirrorOf: 'ORIGIN' });
    assert.equal(assess(mirror, topology, stream('n2', { name: 'ORIGIN' })).verdict, 'restoreFromMirror');
  });

  it('does not count a server as free if it cannot host the replica', () => {
    const topology = picture('n1 n2 n3- n4');
    const fourth = (overrides: object) => ({
      ...topology,
      servers: topology.servers.map((server) => (server.name === 'n4' ? { ...server, ...overrides } : server)),
    });
    const storage = { used: 0, limit: 1000 };
    const tagged = stream('n1 n2 n3-', { placement: { tags: ['ssd', '!old'] } });
    const freeOn = (seen: SeenStream, overrides: object) => assess(seen, fourth(overrides)).conditions.freeServer.state;
    assert.equal(freeOn(tagged, { tags: ['SSD'], storage }), 'met');
    assert.equal(freeOn(tagged, { tags: [], storage }), 'notMet');
    assert.equal(freeOn(tagged, { tags: ['ssd', 'old'], storage }), 'notMet');
    assert.equal(freeOn(stream('n1 n2 n3-'), { storage: { used: 501, limit: 1000 } }), 'notMet');
    const removed = { ...topology, quorumOfMeta: { held: true, peers: peersOf('n1 n2 n3-') } };
    assert.equal(assess(stream('n1 n2 n3-'), removed).conditions.freeServer.state, 'notMet');
  });
});

describe('detection of a stream reset', () => {
  const verdictOf = (held: Partial<typeof holds>, backupOverrides: Partial<VerifiedBackup> = {}) =>
    assess(
      stream('n1', { holds: { ...holds, ...held }, lastVerifiedBackup: { ...backup, ...backupOverrides } }),
      picture('n1 n2'),
    );

  it('detects a reset from the sequences even if all replicas are healthy', () => {
    const emptied = verdictOf({ messages: 0, firstSeq: '0', lastSeq: '0' });
    assert.equal(summarizeStatus(emptied), 'behindBackup restoreStream');
    assert.match(emptied.why, /ends at sequence 0, but it had reached 10/);
    assert.equal(verdictOf({ lastSeq: '9' }).verdict, 'behindBackup');
    assert.equal(verdictOf({ lastSeq: '9' }, { lastSeq: '10', messages: 0 }).verdict, 'healthy');
  });

  it('detects a reset from timestamps if the sequences have passed those of the backup', () => {
    assert.equal(verdictOf({ lastSeq: '5000', firstTime: '2026-12-01T12:00:00.51Z' }).verdict, 'behindBackup');
    assert.equal(verdictOf({ lastSeq: '5000', firstTime: noon }).verdict, 'healthy');
    // All messages in the backup have expired normally.
    const aged = { firstSeq: '11', lastSeq: '5000', firstTime: '2026-12-02T12:00:00Z' };
    assert.equal(verdictOf(aged).verdict, 'healthy');
    // Messages published during the backup are included in it and are newer than its `lastTime`.
    const published = { firstSeq: '9', lastSeq: '5000', firstTime: '2026-12-01T12:00:01Z' };
    assert.equal(verdictOf(published).verdict, 'behindBackup');
    assert.equal(verdictOf(published, { lastTimeSeq: '8' }).verdict, 'healthy');
  });
});

describe('simulation of server loss', () => {
  const topology = picture('n1 n2 n3');
  const seen = [
    stream('n1 n2 n3', { name: 'THREE' }),
    stream('n2 n3', { name: 'PAIR' }),
    stream('n3', { name: 'ONE' }),
    stream('n1', { name: 'OTHER' }),
  ];
  let report: RecoveryReport;
  const verdicts = async (...lost: string[]) => (await withoutServers(report, lost)).streams.map(summarizeStatus);

  before(async () => {
    report = { ...topology, streams: await assessStreams(seen, topology) };
  });

  it('assesses the streams with only the remaining servers', async () => {
    assert.deepEqual(await verdicts('n3'), [
      'noFreeServer -',
      'waitsForPeerRemoval removePeer',
      'noWayBack -',
      'healthy backupStream',
    ]);
    assert.equal((await withoutServers(report, ['n3'])).quorumOfMeta?.held, true);
    assert.equal((await withoutServers(report, ['n2', 'n3'])).quorumOfMeta?.held, false);
    assert.deepEqual(await verdicts('n2', 'n3'), [
      'waitsForPeerRemoval -',
      'noWayBack -',
      'noWayBack -',
      'healthy backupStream',
    ]);
  });

  it('leaves the original report unchanged and rejects an unknown server', async () => {
    const before = structuredClone(report);
    await verdicts('n1');
    assert.deepEqual(report, before);
    await assert.rejects(verdicts('n9'), /n9.*Known servers: n1, n2, n3/);
  });

  it('assesses 10,000 streams in a cluster of 45 servers without blocking the event loop', async () => {
    const servers = ['n', 'o', 'p', 'q', 'r'].flatMap((row) => Array.from({ length: 9 }, (_, at) => `${row}${at + 1}`));
    const wide = picture(servers.join(' '));
    const many = Array.from({ length: 10_000 }, (_, index) => stream('n1 n2 n3', { name: `S${index}` }));
    const large = { ...wide, streams: await assessStreams(many, wide) };
    const { streams } = await assertNonBlocking('the assessment', () => withoutServers(large, ['n3']));
    assert.equal(streams.filter(({ verdict }) => verdict === 'waitsForPeerRemoval').length, many.length);
  });
});
