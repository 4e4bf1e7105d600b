import assert from 'node:assert/strict';
import { assessStream, assessStreams } from '../../../../src/engine/jobs/recovery/risks/assessStreams';
import { simulateServerLoss } from '../../../../src/engine/jobs/recovery/risks/simulateServerLoss';
import type {
  RecoveryPicture,
  RecoveryReport,
  SeenStream,
  StreamExtent,
  StreamRecovery,
} from '../../../../src/engine/results/recoveryResults';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';
import { sampleBackup, sampleStreamState, createTopology, createStream } from './pictures';

const assess = (seen: SeenStream, topology: RecoveryPicture, ...others: SeenStream[]) =>
  assessStream(seen, topology, new Map([seen, ...others].map((each) => [each.name, each])));
const summarizeStatus = ({ verdict, command }: StreamRecovery) => `${verdict} ${command?.id ?? '-'}`;

describe('recovery status of a stream', () => {
  const leaderless = { held: false };
  const oldServer = { serverVersion: '2.14.9' };
  const partialView = { allServers: false };
  const noMetaQuorum = { quorumOfMeta: leaderless };
  const withBackup = { lastVerifiedBackup: sampleBackup };
  const leftover: Partial<SeenStream> = { leftByRestore: { kind: 'name' } };
  const singleReplica = createStream('n1', withBackup);
  delete singleReplica.leader;

  const table: [string, SeenStream, RecoveryPicture, string][] = [
    ['all replicas online', createStream('n1 n2 n3', withBackup), createTopology('n1 n2 n3'), 'healthy -'],
    ['no backup', createStream('n1 n2 n3'), createTopology('n1 n2 n3'), 'healthy backupStream'],
    [
      'a replica differs',
      createStream('n1 n2 n3', { ...withBackup, differing: ['n3'] }),
      createTopology('n1 n2 n3'),
      'healsByItself -',
    ],
    ['a replica lags', createStream('n1 n2 n3?', withBackup), createTopology('n1 n2 n3'), 'healsByItself -'],
    [
      'leader election',
      createStream('n1? n2? n3?', { holds: sampleStreamState }),
      createTopology('n1 n2 n3'),
      'healsByItself -',
    ],
    [
      'one of three replicas lost, no spare server',
      createStream('n1 n2 n3-'),
      createTopology('n1 n2 n3-'),
      'noFreeServer -',
    ],
    [
      'one of three replicas lost, spare server',
      createStream('n1 n2 n3-'),
      createTopology('n1 n2 n3- n4'),
      'waitsForPeerRemoval removePeer',
    ],
    [
      'one of three replicas lost, spare servers offline',
      createStream('n1 n2 n3-'),
      createTopology('n1 n2 n3- n4- n5-'),
      'noFreeServer -',
    ],
    [
      'one replica lost, no spare server known',
      createStream('n1 n2 n3-'),
      createTopology('n1 n2 n3-', partialView),
      'noFreeServer -',
    ],
    [
      'one replica lost, spare server with unknown placement rules',
      createStream('n1 n2 n3-'),
      createTopology('n1 n2 n3- n4', { ...partialView, ...oldServer }),
      'waitsForPeerRemoval removePeer',
    ],
    [
      'lost peer removed, no spare server',
      createStream('n1 n2', { replicas: 3 }),
      createTopology('n1 n2'),
      'noFreeServer -',
    ],
    [
      'lost peer removed, spare server',
      createStream('n1 n2', { replicas: 3 }),
      createTopology('n1 n2 n4'),
      'noFreeServer -',
    ],
    ['one of two replicas lost', createStream('n1 n2-'), createTopology('n1 n2- n3'), 'waitsForPeerRemoval removePeer'],
    [
      'two of three replicas and the meta quorum lost',
      createStream('n1 n2- n3-'),
      createTopology('n1 n2- n3-', noMetaQuorum),
      'noFreeServer -',
    ],
    ['only replica lost', createStream('n1-'), createTopology('n1- n2 n3'), 'noWayBack -'],
    [
      'only replica lost, with a backup',
      createStream('n1-', withBackup),
      createTopology('n1- n2 n3'),
      'restoreFromBackup restoreStream',
    ],
    [
      'no known replicas, with a backup',
      createStream('', { replicas: 3, ...withBackup }),
      createTopology('n1 n2 n3-'),
      'restoreFromBackup restoreStream',
    ],
    [
      'leftover of a failed restore',
      createStream('', leftover),
      createTopology('n1 n2 n3'),
      'leftByRestore cleanUpRestore',
    ],
    [
      'leftover of a failed restore, with a backup',
      createStream('n1', { ...leftover, ...withBackup }),
      createTopology('n1'),
      'leftByRestore restoreStream',
    ],
    [
      'requires a newer server',
      createStream('', { needsNewerServer: 'level 9' }),
      createTopology('n1 n2 n3'),
      'needsNewerServer -',
    ],
    ['standalone server', singleReplica, createTopology('n1', { clustered: false }), 'healthy -'],
  ];
  for (const [description, seen, topology, expected] of table) {
    it(`for the case "${description}" is ${expected}`, () =>
      assert.equal(summarizeStatus(assess(seen, topology)), expected));
  }

  it("includes the server's reason in the explanation while a replica change is pending", () => {
    const moving = createStream('n1 n2', { replicas: 3, change: 'waiting for peer to catch up' });
    assert.match(
      assess(moving, createTopology('n1 n2 n4')).why,
      /2 of 3 replicas.*reports: waiting for peer to catch up/,
    );
  });

  it('counts a mirror as a recovery source only while the mirror is reachable', () => {
    const lost = createStream('n1-', { mirrors: ['COPY'] });
    const topology = createTopology('n1- n2 n3');
    const copied = assess(lost, topology, createStream('n2', { name: 'COPY' }));
    assert.deepEqual(copied.command, { id: 'promoteMirror', options: { stream: 'COPY', as: 'S' } });
    assert.equal(copied.verdict, 'restoreFromMirror');
    assert.equal(assess(lost, topology, createStream('n1-', { name: 'COPY' })).verdict, 'noWayBack');
    const mirror = createStream('n1-', { mirrorOf: 'ORIGIN' });
    assert.equal(assess(mirror, topology, createStream('n2', { name: 'ORIGIN' })).verdict, 'restoreFromMirror');
  });

  it('recommends a mirror instead of the backup only if the mirror has later messages', () => {
    const lost = createStream('n1-', { mirrors: ['COPY'], ...withBackup });
    const assessWithMirror = (held: object, lastMessageAt = '2026-12-01T13:00:00Z') => {
      const mirror = createStream('n2', { name: 'COPY', holds: { ...sampleStreamState, ...held }, lastMessageAt });
      return assess(lost, createTopology('n1- n2 n3'), mirror);
    };
    const ahead = assessWithMirror({ firstSeq: '5', lastSeq: '100' });
    assert.equal(summarizeStatus(ahead), 'restoreFromMirror promoteMirror');
    assert.match(ahead.why, /reaches sequence 100, but the backup .* ends at 10\. .*messages before sequence 5/);
    const short = assessWithMirror({ messages: 3, firstSeq: '9', lastSeq: '11' });
    assert.equal(short.verdict, 'restoreFromBackup');
    assert.match(short.why, /Mirror COPY has only 3 messages up to sequence 11/);
    assert.equal(assessWithMirror({ lastSeq: '10' }).verdict, 'restoreFromBackup');
    // The mirror of an earlier stream of the same name.
    assert.equal(assessWithMirror({ lastSeq: '100' }, '2026-11-01T00:00:00Z').verdict, 'restoreFromBackup');
  });

  it('recommends the mirror of a stream that started again without its messages', () => {
    const mirror = createStream('n2', { name: 'COPY', lastMessageAt: '2026-12-01T11:30:00Z' });
    const statusOf = (holds: StreamExtent) =>
      assess(createStream('n1', { mirrors: ['COPY'], holds }), createTopology('n1 n2'), mirror).verdict;
    const later = { ...sampleStreamState, firstTime: '2026-12-01T11:45:00Z' };
    assert.equal(statusOf({ messages: 0, bytes: 0, firstSeq: '0', lastSeq: '0' }), 'restoreFromMirror');
    assert.equal(statusOf({ ...later, lastSeq: '2' }), 'restoreFromMirror');
    // An origin that was read before its mirror, and one whose mirrored messages have expired.
    assert.equal(statusOf({ ...sampleStreamState, lastSeq: '9' }), 'healthy');
    assert.equal(statusOf({ ...later, firstSeq: '11', lastSeq: '12' }), 'healthy');
  });

  it('marks a healthy stream that has no other replica, backup or mirror', () => {
    const hasSingleCopy = (seen: SeenStream) => assess(seen, createTopology('n1 n2 n3')).hasSingleCopy === true;
    assert.equal(hasSingleCopy(createStream('n1')), true);
    const copied = [createStream('n1 n2'), createStream('n1', withBackup), createStream('n1', { mirrors: ['COPY'] })];
    assert.deepEqual(copied.map(hasSingleCopy), [false, false, false]);
  });
});

describe('simulation of server loss', () => {
  const topology = createTopology('n1 n2 n3');
  const seen = [
    createStream('n1 n2 n3', { name: 'THREE' }),
    createStream('n2 n3', { name: 'PAIR' }),
    createStream('n3', { name: 'ONE' }),
    createStream('n1', { name: 'OTHER' }),
  ];
  let report: RecoveryReport;
  const simulateLoss = async (...lost: string[]) =>
    (await simulateServerLoss(report, lost)).streams.map(summarizeStatus);

  before(async () => {
    report = { ...topology, streams: await assessStreams(seen, topology) };
  });

  it('assesses each stream as if only the remaining servers were online', async () => {
    assert.deepEqual(await simulateLoss('n3'), [
      'noFreeServer -',
      'waitsForPeerRemoval removePeer',
      'noWayBack -',
      'healthy backupStream',
    ]);
    assert.equal((await simulateServerLoss(report, ['n3'])).quorumOfMeta?.held, true);
    assert.equal((await simulateServerLoss(report, ['n2', 'n3'])).quorumOfMeta?.held, false);
    assert.deepEqual(await simulateLoss('n2', 'n3'), [
      'noFreeServer -',
      'noWayBack -',
      'noWayBack -',
      'healthy backupStream',
    ]);
  });

  it('leaves the original report unchanged and rejects an unknown server', async () => {
    const before = structuredClone(report);
    await simulateLoss('n1');
    assert.deepEqual(report, before);
    await assert.rejects(simulateLoss('n9'), /n9.*Known servers: n1, n2, n3/);
  });

  it('assesses 10,000 streams in a cluster of 45 servers without blocking the event loop @full', async () => {
    const servers = ['n', 'o', 'p', 'q', 'r'].flatMap((row) => Array.from({ length: 9 }, (_, at) => `${row}${at + 1}`));
    const largeCluster = createTopology(servers.join(' '));
    const manyStreams = Array.from({ length: 10_000 }, (_, index) => createStream('n1 n2 n3', { name: `S${index}` }));
    const large = { ...largeCluster, streams: await assessStreams(manyStreams, largeCluster) };
    const { streams } = await assertNonBlocking('the assessment', () => simulateServerLoss(large, ['n3']));
    assert.equal(streams.filter(({ verdict }) => verdict === 'waitsForPeerRemoval').length, manyStreams.length);
  });
});
