import assert from 'node:assert/strict';
import { buildOfflineSteps } from '../../../../src/engine/jobs/recovery/runbook/offlineSteps';
import { buildRunbook, type Runbook } from '../../../../src/engine/jobs/recovery/runbook/runbook';
import type { RunbookStepKind } from '../../../../src/engine/jobs/recovery/runbook/step';
import { toNextSteps } from '../../../../src/engine/jobs/recovery/runbook/toNextSteps';
import type {
  LeftByRestore,
  RecoveryPicture,
  RecoveryVerdict,
  SeenStream,
} from '../../../../src/engine/results/recoveryResults';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';
import { sampleBackup, sampleStreamState, createTopology, createRepair, createStream } from './pictures';
import { buildReport, commandsOf, summarizeSteps } from './runbooks';

const withBackup = { lastVerifiedBackup: sampleBackup };
const withReset = { lastVerifiedBackup: { ...sampleBackup, reset: { reason: 'it was emptied', count: 1 } } };

describe('buildRunbook', () => {
  const streamsAfterLoss = [
    createStream('n3-', { name: 'COPIED', mirrors: ['COPY'] }),
    createStream('n1', { name: 'COPY', ...withBackup }),
    createStream('n1 n3-', { name: 'PAIR', ...withBackup }),
    createStream('n3-', { name: 'SAVED', ...withBackup }),
    createStream('n1 n2 n3-', { name: 'THREE' }),
    createStream('n3-', { name: 'UNSAVED' }),
  ];
  const cluster = (servers = 'n1 n2 n3-', overrides = {}) =>
    createTopology(servers, { serverVersion: '2.14.9', ...overrides });

  it('recovers the streams whose only replica was on a lost server before replacing that server', async () => {
    const runbook = await buildRunbook(buildReport(cluster(), ...streamsAfterLoss));
    assert.deepEqual(summarizeSteps(runbook), [
      '1 startServers n3',
      '2 saveFirst THREE',
      '3 restore SAVED',
      '4 fromMirror COPIED',
      '5 keepDisks UNSAVED',
      '6 replaceServer n3 (waits for 3, 4, 5)',
      '7 goOnWithRest PAIR',
      '8 removeServer n3 (waits for 3, 4, 5, 6, 7)',
      '9 compare SAVED COPIED (waits for 3, 4)',
    ]);
    assert.deepEqual(commandsOf(runbook), {
      saveFirst: [{ id: 'backupStream', targets: [{ stream: 'THREE' }] }],
      restore: [{ id: 'restoreStream', targets: [{ stream: 'SAVED', source: '/backups/set' }], assumeLost: ['SAVED'] }],
      fromMirror: [{ id: 'promoteMirror', targets: [{ stream: 'COPIED' }], assumeLost: ['COPIED'] }],
      goOnWithRest: [{ id: 'removePeer', targets: [{ stream: 'PAIR', server: 'n3' }] }],
      removeServer: [{ id: 'removePeer', targets: [{ server: 'n3' }] }],
      compare: [{ id: 'compareWithLive', targets: [{}] }],
    });
    assert.deepEqual(runbook.steps[4]?.typed?.map(String), ['nats stream rm UNSAVED --context test']);
    assert.match(runbook.steps[5]?.text ?? '', /replacement for n3 under a new server name/);
  });

  it('keeps the old name, and the server in the cluster, if a stream has neither a quorum nor a spare server', async () => {
    const pinned = createStream('n1 n3-', { name: 'PAIR', placement: { tags: ['ssd'] }, ...withBackup });
    const runbook = await buildRunbook(
      buildReport(cluster(), pinned, createStream('n3-', { name: 'SAVED', ...withBackup })),
    );
    assert.deepEqual(summarizeSteps(runbook).slice(2), [
      '3 replaceServer n3 (waits for 2)',
      '4 compare SAVED (waits for 2)',
    ]);
    const { text = '', why = '' } = runbook.steps[2] ?? {};
    assert.match(`${text} ${why}`, /under the same server name.*starts again empty .* applies to SAVED/);
  });

  it('advises protecting the interest streams of all accounts wherever it mentions the old name', async () => {
    const pinned = createStream('n1 n3-', { placement: { tags: ['ssd'] } });
    const reports = [
      buildReport(cluster(), createStream('n1 n2 n3-')),
      buildReport(cluster(), pinned),
      buildReport(cluster('n1 n2- n3-', { quorumOfMeta: { held: false } }), createStream('n1 n2- n3-')),
    ];
    const texts: string[] = [];
    for (const report of reports) {
      const { steps } = await buildRunbook(report);
      texts.push(...steps.map(({ text, why }) => `${text} ${why}`), ...report.streams.map(({ why }) => why));
    }
    const reusing = texts.filter((text) => /(same|old) (server )?name/.test(text));
    assert.equal(reusing.length, 5);
    for (const text of reusing) assert.match(text, /all accounts first.*system context: see "Reuse a server name"/);
  });

  it('gives the removal of a server a command after a rescue, with a warning about other accounts', async () => {
    const topology = cluster('n1 n2- n3-');
    const rescued = { ...topology, quorumOfMeta: { ...topology.quorumOfMeta, held: true, isRescued: true as const } };
    const report = buildReport(rescued, createStream('n3-', withBackup));
    const { steps } = await buildRunbook(report);
    const nextSteps = steps.flatMap(({ commands = [] }) => commands.flatMap((each) => toNextSteps(each, report)));
    assert.deepEqual(
      nextSteps.map(({ kind }) => kind),
      ['restore', 'removeServer', 'removeServer'],
    );
    assert.match(steps.find(({ kind }) => kind === 'removeServer')?.why ?? '', /other accounts .* would restart empty/);
  });

  it('says to stop the publishers only before an interest stream with one replica gains others on 2.15', async () => {
    const countWarnings = async (peers: string, serverVersion: string, fields: Partial<SeenStream>) => {
      const report = buildReport(
        cluster('n1 n2 n3', { serverVersion }),
        createStream(peers, { replicas: 3, ...fields }),
      );
      const explained = [...report.streams, ...(await buildRunbook(report)).steps];
      return explained.filter(({ why }) => why?.includes('Stop the publishers of S')).length;
    };
    const interest = { hasInterestRetention: true } as const;
    assert.equal(await countWarnings('n1', '2.15.4', interest), 2);
    assert.equal(await countWarnings('n1 n2', '2.15.4', interest), 0);
    assert.equal(await countWarnings('n1', '2.14.11', interest), 0);
    assert.equal(await countWarnings('n1', '2.15.4', {}), 0);
  });

  it('removes a lost server last if a spare server can take over', async () => {
    const runbook = await buildRunbook(buildReport(cluster('n1 n2 n3- n4'), ...streamsAfterLoss));
    assert.deepEqual(summarizeSteps(runbook).slice(5, 8), [
      '6 goOnWithRest PAIR',
      '7 removePeer THREE',
      '8 removeServer n3 (waits for 3, 4, 5, 6, 7)',
    ]);
    assert.deepEqual(commandsOf(runbook)['removeServer'], [{ id: 'removePeer', targets: [{ server: 'n3' }] }]);
  });

  it('resumes a mirror that lost its quorum before it is copied', async () => {
    const origin = createStream('n3-', { mirrors: ['COPY'] });
    const seen = buildReport(cluster(), origin, createStream('n1 n3-', { name: 'COPY' }));
    assert.deepEqual(summarizeSteps(await buildRunbook(seen)).slice(1, 3), [
      '2 fromMirror S (waits for 3)',
      '3 goOnWithRest COPY',
    ]);
  });

  it('still compares a restored stream after its server was replaced', async () => {
    const saved = (peers: string) => createStream(peers, { name: 'SAVED', ...withBackup });
    const lost = await buildRunbook(buildReport(cluster(), saved('n3-')));
    const restored = await buildRunbook(buildReport(cluster(), saved('n1')), lost);
    const replaced = await buildRunbook(buildReport(cluster('n1 n2 n3'), saved('n1')), restored);
    assert.equal(summarizeSteps(replaced).at(-1), '4 compare SAVED');
  });

  it('marks steps as done when the cluster state shows that they are complete', async () => {
    const first = await buildRunbook(buildReport(cluster(), ...streamsAfterLoss));
    const removed = cluster('n1 n2 n4', { servers: cluster('n1 n2 n3- n4').servers });
    const recoveredStreams = [
      createStream('n1', { name: 'COPY', ...withBackup }),
      createStream('n1 n2', { name: 'PAIR', ...withBackup }),
      createStream('n1 n2 n4?', { name: 'THREE' }),
    ];
    const later = await buildRunbook(buildReport(removed, ...recoveredStreams), first);
    assert.deepEqual(summarizeSteps(later), [
      // These streams were deleted and are not yet restored, so only the runbook still tracks them.
      '3 restore SAVED',
      '4 fromMirror COPIED',
      '5 keepDisks +UNSAVED',
      '6 replaceServer +n3',
      '7 goOnWithRest +PAIR',
      '8 removeServer +n3',
      '9 compare SAVED COPIED (waits for 3, 4)',
    ]);
    const restoredStreams = [
      createStream('n1', { name: 'SAVED', ...withBackup }),
      createStream('n2', { name: 'COPIED', ...withBackup }),
    ];
    const last = await buildRunbook(buildReport(removed, ...recoveredStreams, ...restoredStreams), later);
    assert.deepEqual(summarizeSteps(last).slice(0, 2), ['3 restore +SAVED', '4 fromMirror +COPIED']);
    assert.deepEqual(summarizeSteps(last).slice(6), ['9 compare SAVED COPIED']);
    assert.ok(last.steps.slice(0, 6).every(({ state }) => state === 'done'));
  });

  it('keeps the numbers of the other steps if a step is added between them', async () => {
    const seen = createStream('n1 n2 n3-', withBackup);
    const first = await buildRunbook(buildReport(cluster(), seen));
    assert.deepEqual(summarizeSteps(await buildRunbook(buildReport(cluster('n1 n2 n3- n4'), seen), first)), [
      '1 startServers n3',
      '2 replaceServer +n3',
      '2.1 removePeer S',
      '3 removeServer n3 (waits for 2.1)',
    ]);
  });

  it('numbers the steps from 1 if a server is lost while only routine work is open', async () => {
    const routine = await buildRunbook(buildReport(cluster('n1 n2 n3'), createStream('n1 n2 n3')));
    assert.deepEqual(summarizeSteps(routine), ['1 backUp S']);
    const lost = await buildRunbook(buildReport(cluster(), createStream('n1 n2 n3-')), routine);
    assert.deepEqual(summarizeSteps(lost).slice(0, 2), ['1 startServers n3', '2 saveFirst S']);
  });

  it('marks the steps as done and adds none if the lost server comes back', async () => {
    const first = createStream('n3-', { name: 'SAVED', ...withBackup });
    const streamBackOnline = createStream('n3', { name: 'SAVED', ...withBackup });
    const before = await buildRunbook(buildReport(cluster(), first));
    const after = await buildRunbook(buildReport(cluster('n1 n2 n3'), streamBackOnline), before);
    assert.deepEqual(summarizeSteps(after), ['1 startServers +n3', '2 restore +SAVED']);
  });

  it('removes a lost peer from several streams with one command if a spare server is available', async () => {
    const seen = ['A', 'B'].map((name) => createStream('n1 n2 n3-', { name, ...withBackup }));
    const getRemovalCommands = async (topology: RecoveryPicture) =>
      commandsOf(await buildRunbook(buildReport(topology, ...seen)))['removePeer'];
    const targets = ['A', 'B'].map((name) => ({ stream: name, server: 'n3' }));
    assert.deepEqual(await getRemovalCommands(cluster('n1 n2 n3- n4')), [{ id: 'removePeer', targets }]);
  });

  it('omits the placement of a lost stream only if it is known to exclude every running server', async () => {
    const listConfigs = async (topology: RecoveryPicture) => {
      const report = buildReport(
        topology,
        createStream('n3-', { name: 'PINNED', placement: { tags: ['ssd'] }, ...withBackup }),
        createStream('n3-', { name: 'SHARED', placement: { tags: ['!ssd'] }, ...withBackup }),
      );
      const steps = commandsOf(await buildRunbook(report))['restore']?.flatMap((each) => toNextSteps(each, report));
      return steps?.map((step) => step.kind === 'restore' && `${step.streams?.join()} ${step.config}`);
    };
    assert.deepEqual(await listConfigs(cluster()), ['PINNED {"placement":null}', 'SHARED undefined']);
    assert.deepEqual(await listConfigs(cluster('n1 n2 n3-', { allServers: false })), ['PINNED,SHARED undefined']);
  });

  it('recommends a replacement before the removal if no spare server is known', async () => {
    const seen = buildReport(cluster('n1 n2 n3-', { allServers: false }), createStream('n1 n2 n3-', withBackup));
    assert.deepEqual(summarizeSteps(await buildRunbook(seen)), [
      '1 startServers n3',
      '2 replaceServer n3',
      '3 removeServer n3 (waits for 2)',
    ]);
  });

  it('warns that a removal can drop the replica if the placement rules are unknown', async () => {
    const seen = buildReport(cluster('n1 n2 n3- n4', { allServers: false }), createStream('n1 n2 n3-', withBackup));
    const removal = (await buildRunbook(seen)).steps.find(({ kind }) => kind === 'removePeer');
    assert.match(removal?.why ?? '', /only a system account context shows .* loses the replica/);
  });

  it('recommends replacements after quorum loss, with a rescue or a new cluster as the alternative', async () => {
    const quorumOfMeta = { held: false, size: 3, needed: 2 };
    const seen = [
      createStream('n1 n2- n3-', { name: 'THREE', ...withBackup }),
      createStream('n2-', { name: 'SAVED', ...withBackup }),
    ];
    const buildRunbookWithoutQuorum = (serverVersion: string) =>
      buildRunbook(
        buildReport(createTopology('n1 n2- n3-', { quorumOfMeta, serverVersion, systemContext: 'sys' }), ...seen),
      );
    const rescued = await buildRunbookWithoutQuorum('2.15.2');
    const rebuilt = await buildRunbookWithoutQuorum('2.14.9');
    const expected = [
      '1 startServers n2 n3',
      '2 regainMajority n2 n3',
      '3 restore SAVED (waits for 2)',
      '4 compare SAVED (waits for 3)',
    ];
    assert.deepEqual(summarizeSteps(rescued), expected);
    assert.deepEqual(rescued.steps[1]?.typed?.map(String), ['nats server cluster rescue --context sys']);
    assert.match(rescued.steps[1]?.text ?? '', /replacement for n2 and n3 under the same server name.*one at a time/);
    assert.deepEqual(summarizeSteps(rebuilt), expected);
    const [restored] = rebuilt.steps[1]?.commands ?? [];
    assert.deepEqual([restored?.id, restored?.elsewhere, restored?.targets.length], ['restoreStream', true, 2]);
  });

  it('does not treat an unlisted stream as deleted while the cluster has no quorum', async () => {
    const first = await buildRunbook(buildReport(cluster(), createStream('n3-', { name: 'UNSAVED' })));
    const leaderless = createTopology('n1 n2- n3-', { quorumOfMeta: { held: false } });
    assert.match(summarizeSteps(await buildRunbook(buildReport(leaderless), first)).join(), /keepDisks UNSAVED/);
  });

  it('includes steps for a stream that was emptied, needs a newer server or has no backup', async () => {
    const emptied = createStream('n1', {
      name: 'EMPTIED',
      ...withReset,
      holds: { ...sampleStreamState, lastSeq: '0', messages: 0 },
    });
    const newer = createStream('', { name: 'NEWER', needsNewerServer: 'level 9' });
    const seen = buildReport(cluster('n1 n2 n3'), emptied, newer, createStream('n1', { name: 'UNSAVED' }));
    assert.deepEqual(summarizeSteps(await buildRunbook(seen)), [
      '1 replaceEmptied EMPTIED',
      '2 updateServer NEWER',
      '3 compare EMPTIED (waits for 1)',
      '4 backUp UNSAVED',
    ]);
    const healthy = await buildRunbook(buildReport(cluster('n1 n2 n3'), createStream('n1 n2 n3', withBackup)));
    assert.deepEqual(healthy.steps, []);
  });

  it('ticks off a lost stream only if the server has it without a loss', async () => {
    const healthy = cluster('n1 n2 n3');
    const missing = {
      ...buildReport(healthy),
      onlyInBackups: [{ name: 'S', ...withReset, repair: createRepair('S', sampleBackup) }],
    };
    const recreated = buildReport(healthy, createStream('n1', emptied));
    const states = [missing, recreated, missing, buildReport(healthy, createStream('n1', withBackup))];
    const summaries: string[] = [];
    let runbook: Runbook | undefined;
    for (const report of states) {
      runbook = await buildRunbook(report, runbook);
      summaries.push(
        summarizeSteps(runbook)
          .filter((step) => !step.includes('compare'))
          .join(', '),
      );
    }
    assert.deepEqual(summaries, [
      '1 restoreAnew S',
      '0.1 replaceEmptied S',
      '1 restoreAnew S',
      '0.1 replaceEmptied +S, 1 restoreAnew +S',
    ]);
  });

  const oneServerLost = cluster('n1 n2 n3- n4');
  const emptied = { ...withReset, holds: { ...sampleStreamState, lastSeq: '0', messages: 0 } };
  /**
   * Expected step for each recovery status. A new status does not compile without an entry, so none can lack a step.
   */
  const stepByVerdict: Record<RecoveryVerdict, [RunbookStepKind | undefined, ...SeenStream[]]> = {
    healthy: [undefined, createStream('n1 n2', withBackup)],
    healsByItself: [undefined, createStream('n1 n2?', withBackup)],
    waitsForPeerRemoval: ['removePeer', createStream('n1 n2 n3-', withBackup)],
    noFreeServer: ['addServer', createStream('n1 n2', { ...withBackup, replicas: 3 })],
    restoreFromBackup: ['restore', createStream('n3-', withBackup)],
    restoreFromMirror: [
      'fromMirror',
      createStream('n3-', { mirrors: ['COPY'] }),
      createStream('n1', { name: 'COPY', ...withBackup }),
    ],
    noWayBack: ['keepDisks', createStream('n3-')],
    behindBackup: ['replaceEmptied', createStream('n1', emptied)],
    leftByRestore: ['redoRestore', createStream('', { leftByRestore: { kind: 'name' } })],
    unknown: [undefined, createStream('', { wasNotQueried: true, ...withBackup })],
    noLeader: ['regainLeader', createStream('n1 n2?', { isElectionOverdue: true, ...withBackup })],
    shortReplica: [
      'removeShortPeer',
      createStream('n1 n2', { shortReplicas: [{ server: 'n2', missingMessages: 1, ledConsumers: [] }] }),
    ],
    paused: [undefined, createStream('n1', { isPaused: true, ...withBackup })],
    unfinishedRestore: [undefined, createStream('n1', { unfinishedRestore: { text: '' }, ...withBackup })],
    consumerAhead: [
      'moveConsumers',
      createStream('n1', { consumersAhead: [{ name: 'C', deliveredSeq: '100', lastSeq: '30', remedy: 'move' }] }),
    ],
    needsNewerServer: ['updateServer', createStream('', { needsNewerServer: 'level 9' })],
  };
  for (const [verdict, [kind, ...streams]] of Object.entries(stepByVerdict)) {
    it(`has ${kind === undefined ? 'no step' : `the step ${kind}`} for the status ${verdict}`, async () => {
      const seen = buildReport(oneServerLost, ...streams);
      assert.equal(seen.streams[0]?.verdict, verdict);
      const { steps } = await buildRunbook(seen);
      const stepsForStream = steps.filter(({ kind: each, open }) => open.includes('S') && each !== 'compare');
      assert.deepEqual(
        stepsForStream.map((step) => step.kind),
        kind === undefined ? [] : [kind],
      );
    });
  }

  it('states that a restore failed only if the failure was recorded', async () => {
    const reasonFor = async (left: LeftByRestore) => {
      const seen = buildReport(cluster('n1 n2 n3'), createStream('', { leftByRestore: left }));
      return (await buildRunbook(seen)).steps.find(({ kind }) => kind === 'redoRestore')?.why ?? '';
    };
    const restore = { began: sampleBackup.takenAt, ended: sampleBackup.takenAt };
    assert.match(await reasonFor({ kind: 'name', restore }), /^A restore of this stream failed/);
    assert.match(await reasonFor({ kind: 'name' }), /^It may have been left by a failed restore.*check the server log/);
  });

  it('includes the step to regain the quorum even if the offline servers are unknown', async () => {
    const leaderless = createTopology('n1', { quorumOfMeta: { held: false }, allServers: false });
    const { steps } = await buildRunbook(buildReport(leaderless, createStream('', { name: 'SAVED', ...withBackup })));
    assert.deepEqual(summarizeSteps({ steps }).slice(0, 3), [
      '1 startServers each unresponsive server',
      '2 regainMajority each unresponsive server',
      '3 restore SAVED (waits for 2)',
    ]);
    assert.match(steps[1]?.why ?? '', /needed, enter the number of servers that still respond/);
    assert.deepEqual(steps[1]?.typed?.map(String), ['nats server cluster rescue --context <SYSTEM-CONTEXT>']);
  });

  it('does not block the event loop with 10,000 streams @full', async () => {
    const topology = cluster('n1 n2 n3- n4');
    for (const [peers, kind] of Object.entries({ 'n3-': 'restore', 'n1 n2 n3-': 'removePeer' })) {
      const manyStreams = Array.from({ length: 10_000 }, (_, index) =>
        createStream(peers, { name: `S${index}`, ...withBackup }),
      );
      const large = buildReport(topology, ...manyStreams);
      const first = await assertNonBlocking('the first runbook', () => buildRunbook(large));
      const { steps } = await assertNonBlocking('the next one', () => buildRunbook(large, first));
      assert.equal(steps.find((step) => step.kind === kind)?.open.length, manyStreams.length);
    }
  });
});

describe('buildOfflineSteps', () => {
  const backups = new Map([['SAVED', sampleBackup]]);

  it('includes restore and extract steps for each stream that has a backup on disk', () => {
    const steps = buildOfflineSteps({ context: 'test', backups });
    assert.deepEqual(summarizeSteps({ steps }), [
      '1 findServers ',
      '2 startServers ',
      '3 startAnew ',
      '4 restoreAnew SAVED',
      '5 extract SAVED',
    ]);
    const targets = [{ stream: 'SAVED', source: '/backups/set' }];
    assert.deepEqual(commandsOf({ steps })['restoreAnew'], [{ id: 'restoreStream', targets, elsewhere: true }]);
  });

  it('lists the last known servers and the streams that have no backup', () => {
    const last = buildReport(
      createTopology('n1 n2 n3'),
      createStream('n1', { name: 'SAVED' }),
      createStream('n1', { name: 'UNSAVED' }),
    );
    const steps = buildOfflineSteps({ context: 'test', backups, last });
    assert.deepEqual(summarizeSteps({ steps }).slice(1, 3), ['2 startServers n1 n2 n3', '3 keepDisks UNSAVED']);
  });
});
