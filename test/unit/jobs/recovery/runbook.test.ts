import assert from 'node:assert/strict';
import { offlineSteps } from '../../../../src/engine/jobs/recovery/runbook/offlineSteps';
import { runbookOf, type Runbook } from '../../../../src/engine/jobs/recovery/runbook/runbook';
import { assessStream } from '../../../../src/engine/jobs/recovery/verdict';
import type { RunbookStepKind } from '../../../../src/engine/jobs/recovery/runbook/step';
import type {
  LeftByRestore,
  RecoveryPicture,
  RecoveryReport,
  RecoveryVerdict,
  SeenStream,
} from '../../../../src/engine/results/recoveryResults';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';
import { backup, holds, picture, stream } from './pictures';

const saved = { lastVerifiedBackup: backup };
const report = (topology: RecoveryPicture, ...streams: SeenStream[]): RecoveryReport => {
  const all = new Map(streams.map((each) => [each.name, each]));
  return { ...topology, streams: streams.map((each) => assessStream(each, topology, all)) };
};

/** Formats each step as one line, such as `2 restore SAVED` or `3 removeServer n3 (waits for 2)`. */
const summarizeSteps = ({ steps }: Pick<Runbook, 'steps'>) =>
  steps.map(({ kind, state, open, underWay, done, after }, index) => {
    const names = [...open, ...underWay.map((name) => `~${name}`), ...done.map((name) => `+${name}`)].join(' ');
    return `${index + 1} ${kind} ${names}${state === 'waits' ? ` (waits for ${after.join(', ')})` : ''}`;
  });
const commandsOf = ({ steps }: Pick<Runbook, 'steps'>) =>
  Object.fromEntries(steps.flatMap(({ kind, commands }) => (commands === undefined ? [] : [[kind, commands]])));

describe('runbookOf', () => {
  const lost = [
    stream('n3-', { name: 'COPIED', mirrors: ['COPY'] }),
    stream('n1', { name: 'COPY', ...saved }),
    stream('n1 n3-', { name: 'PAIR', ...saved }),
    stream('n3-', { name: 'SAVED', ...saved }),
    stream('n1 n2 n3-', { name: 'THREE' }),
    stream('n3-', { name: 'UNSAVED' }),
  ];
  const cluster = (servers = 'n1 n2 n3-', overrides = {}) =>
    picture(servers, { serverVersion: '2.14.9', ...overrides });

  it('recovers the streams that only a dead server held before removing that server', async () => {
    const runbook = await runbookOf(report(cluster(), ...lost));
    assert.deepEqual(summarizeSteps(runbook), [
      '1 startServers n3',
      '2 saveFirst THREE',
      '3 restore SAVED',
      '4 fromMirror COPIED',
      '5 keepDisks UNSAVED',
      '6 goOnWithRest PAIR',
      '7 addServer THREE',
      '8 removeServer n3 (waits for 3, 4, 5, 6, 7)',
      '9 compare SAVED COPIED (waits for 3, 4)',
    ]);
    assert.deepEqual(commandsOf(runbook), {
      saveFirst: [{ id: 'backupStream', targets: [{ stream: 'THREE' }] }],
      restore: [{ id: 'restoreStream', targets: [{ stream: 'SAVED', source: '/backups/set' }] }],
      fromMirror: [{ id: 'promoteMirror', targets: [{ stream: 'COPIED' }] }],
      goOnWithRest: [{ id: 'removePeer', targets: [{ stream: 'PAIR', server: 'n3' }] }],
      removeServer: [{ id: 'removePeer', targets: [{ server: 'n3' }] }],
      compare: [{ id: 'compareWithLive', targets: [{}] }],
    });
    assert.deepEqual(runbook.steps[4]?.typed, ['nats stream rm UNSAVED --context test']);
  });

  it("marks steps as done when the cluster's state shows that they are", async () => {
    const first = await runbookOf(report(cluster(), ...lost));
    const removed = cluster('n1 n2 n4', { servers: cluster('n1 n2 n3- n4').servers });
    const healed = [
      stream('n1', { name: 'COPY', ...saved }),
      stream('n1 n2', { name: 'PAIR', ...saved }),
      stream('n1 n2 n4?', { name: 'THREE' }),
    ];
    const later = await runbookOf(report(removed, ...healed), first);
    assert.deepEqual(summarizeSteps(later), [
      // These streams were deleted and are not yet restored, so only the runbook still tracks them.
      '1 restore SAVED',
      '2 fromMirror COPIED',
      '3 keepDisks +UNSAVED',
      '4 goOnWithRest +PAIR',
      '5 addServer +THREE',
      '6 removeServer +n3',
      '7 compare SAVED COPIED (waits for 1, 2)',
    ]);
    const back = [stream('n1', { name: 'SAVED', ...saved }), stream('n2', { name: 'COPIED', ...saved })];
    const last = await runbookOf(report(removed, ...healed, ...back), later);
    assert.deepEqual(summarizeSteps(last).slice(0, 2), ['1 restore +SAVED', '2 fromMirror +COPIED']);
    assert.deepEqual(summarizeSteps(last).slice(6), ['7 compare SAVED COPIED']);
    assert.ok(last.steps.slice(0, 6).every(({ state }) => state === 'done'));
  });

  it('marks the steps as done and adds none if the lost server comes back', async () => {
    const [first, whole] = [stream('n3-', { name: 'SAVED', ...saved }), stream('n3', { name: 'SAVED', ...saved })];
    const before = await runbookOf(report(cluster(), first));
    const after = await runbookOf(report(cluster('n1 n2 n3'), whole), before);
    assert.deepEqual(summarizeSteps(after), ['1 startServers +n3', '2 restore +SAVED']);
  });

  it('removes a dead peer from several streams with one command if another server is free', async () => {
    const seen = ['A', 'B'].map((name) => stream('n1 n2 n3-', { name, ...saved }));
    const removal = async (topology: RecoveryPicture) =>
      commandsOf(await runbookOf(report(topology, ...seen)))['removePeer'];
    const targets = ['A', 'B'].map((name) => ({ stream: name, server: 'n3' }));
    assert.deepEqual(await removal(cluster('n1 n2 n3- n4')), [{ id: 'removePeer', targets }]);
    // It is unknown whether a server is free, and up to 2.14 the replica would be lost if none is.
    const partialView = cluster('n1 n2 n3-', { allServers: false });
    assert.deepEqual(await removal(partialView), [{ id: 'chooseSystemContext', targets: [{}] }]);
    const pair = await runbookOf(
      report(cluster('n1 n3-', { allServers: false }), stream('n1 n3-', { name: 'PAIR', ...saved })),
    );
    assert.deepEqual(commandsOf(pair)['goOnWithRest'], await removal(partialView));
  });

  it('recommends a rescue or a new cluster after quorum loss, depending on the server version', async () => {
    const quorumOfMeta = { held: false, size: 3, needed: 2 };
    const seen = [stream('n1 n2- n3-', { name: 'THREE', ...saved }), stream('n2-', { name: 'SAVED', ...saved })];
    const without = (serverVersion: string) =>
      runbookOf(report(picture('n1 n2- n3-', { quorumOfMeta, serverVersion }), ...seen));
    const [rescued, rebuilt] = [await without('2.15.2'), await without('2.14.9')];
    const expected = [
      '1 startServers n2 n3',
      '2 regainMajority n2 n3',
      '3 restore SAVED (waits for 2)',
      '4 removeServer n2 n3 (waits for 2, 3)',
      '5 compare SAVED (waits for 3)',
    ];
    assert.deepEqual(summarizeSteps(rescued), expected);
    assert.deepEqual(rescued.steps[1]?.typed, ['nats server cluster rescue']);
    assert.match(rescued.steps[3]?.why ?? '', /THREE resumes with the remaining replicas/);
    assert.deepEqual(summarizeSteps(rebuilt), expected);
    const [restored] = rebuilt.steps[1]?.commands ?? [];
    assert.deepEqual([restored?.id, restored?.elsewhere, restored?.targets.length], ['restoreStream', true, 2]);
  });

  it('does not treat an unlisted stream as deleted while the cluster has no quorum', async () => {
    const first = await runbookOf(report(cluster(), stream('n3-', { name: 'UNSAVED' })));
    const leaderless = picture('n1 n2- n3-', { quorumOfMeta: { held: false } });
    assert.match(summarizeSteps(await runbookOf(report(leaderless), first)).join(), /keepDisks UNSAVED/);
  });

  it('includes steps for problems other than the loss of a server', async () => {
    const emptied = stream('n1', { name: 'EMPTIED', ...saved, holds: { ...holds, lastSeq: '0', messages: 0 } });
    const newer = stream('', { name: 'NEWER', needsNewerServer: 'level 9' });
    const seen = report(cluster('n1 n2 n3'), emptied, newer, stream('n1', { name: 'UNSAVED' }));
    assert.deepEqual(summarizeSteps(await runbookOf(seen)), [
      '1 replaceEmptied EMPTIED',
      '2 updateServer NEWER',
      '3 compare EMPTIED (waits for 1)',
      '4 backUp UNSAVED',
    ]);
    const healthy = await runbookOf(report(cluster('n1 n2 n3'), stream('n1 n2 n3', saved)));
    assert.deepEqual(healthy.steps, []);
  });

  const oneServerLost = cluster('n1 n2 n3- n4');
  const emptied = { ...saved, holds: { ...holds, lastSeq: '0', messages: 0 } };
  /**
   * Expected step for each recovery status. A new status does not compile without an entry, so none can lack a step.
   */
  const stepByVerdict: Record<RecoveryVerdict, [RunbookStepKind | undefined, ...SeenStream[]]> = {
    healthy: [undefined, stream('n1 n2', saved)],
    healsByItself: [undefined, stream('n1 n2?', saved)],
    waitsForPeerRemoval: ['removePeer', stream('n1 n2 n3-', saved)],
    noFreeServer: ['addServer', stream('n1 n2 n3-', { ...saved, placement: { cluster: 'other' } })],
    restoreFromBackup: ['restore', stream('n3-', saved)],
    restoreFromMirror: ['fromMirror', stream('n3-', { mirrors: ['COPY'] }), stream('n1', { name: 'COPY', ...saved })],
    noWayBack: ['keepDisks', stream('n3-')],
    behindBackup: ['replaceEmptied', stream('n1', emptied)],
    leftByRestore: ['redoRestore', stream('', { leftByRestore: { kind: 'name' } })],
    needsNewerServer: ['updateServer', stream('', { needsNewerServer: 'level 9' })],
  };
  for (const [verdict, [kind, ...streams]] of Object.entries(stepByVerdict)) {
    it(`has ${kind === undefined ? 'no step' : `the step ${kind}`} for the status ${verdict}`, async () => {
      const servers = oneServerLost.servers.map((server) => ({ ...server, cluster: 'east' }));
      const seen = report({ ...oneServerLost, servers }, ...streams);
      assert.equal(seen.streams[0]?.verdict, verdict);
      const { steps } = await runbookOf(seen);
      const about = steps.filter(({ kind: each, open }) => open.includes('S') && each !== 'compare');
      assert.deepEqual(
        about.map((step) => step.kind),
        kind === undefined ? [] : [kind],
      );
    });
  }

  it('states that a restore failed only if the failure was recorded', async () => {
    const reasonFor = async (left: LeftByRestore) => {
      const seen = report(cluster('n1 n2 n3'), stream('', { leftByRestore: left }));
      return (await runbookOf(seen)).steps.find(({ kind }) => kind === 'redoRestore')?.why ?? '';
    };
    const restore = { began: backup.takenAt, ended: backup.takenAt };
    assert.match(await reasonFor({ kind: 'name', restore }), /^A restore of this stream failed/);
    assert.match(await reasonFor({ kind: 'name' }), /^It may have been left by a failed restore.*check the server log/);
  });

  it('includes the step to regain the quorum even if the offline servers are unknown', async () => {
    const leaderless = picture('n1', { quorumOfMeta: { held: false }, allServers: false });
    const { steps } = await runbookOf(report(leaderless, stream('', { name: 'SAVED', ...saved })));
    assert.deepEqual(summarizeSteps({ steps }).slice(0, 3), [
      '1 startServers each unresponsive server',
      '2 regainMajority each unresponsive server',
      '3 restore SAVED (waits for 2)',
    ]);
    assert.match(steps[1]?.why ?? '', /needed, enter the number of servers that still respond/);
  });

  it('omits names that are unsafe for a shell from command lines', async () => {
    const seen = report(cluster(), stream('n3-', { name: '$(reboot)' }));
    const typed = async (context: string) =>
      (await runbookOf({ ...seen, context })).steps.find(({ kind }) => kind === 'keepDisks')?.typed;
    assert.deepEqual(await typed('east'), ['nats stream rm --context east']);
    // Without a context, the command would delete a stream in the currently selected one.
    assert.deepEqual(await typed('a;b'), ['nats stream rm --context <CONTEXT>']);
  });

  it('does not block the event loop with 10,000 streams', async () => {
    const topology = cluster('n1 n2 n3- n4');
    for (const [peers, kind] of Object.entries({ 'n3-': 'restore', 'n1 n2 n3-': 'removePeer' })) {
      const many = Array.from({ length: 10_000 }, (_, index) => stream(peers, { name: `S${index}`, ...saved }));
      const large = report(topology, ...many);
      const first = await assertNonBlocking('the first runbook', () => runbookOf(large));
      const { steps } = await assertNonBlocking('the next one', () => runbookOf(large, first));
      assert.equal(steps.find((step) => step.kind === kind)?.open.length, many.length);
    }
  });
});

describe('offlineSteps', () => {
  const backups = new Map([['SAVED', backup]]);

  it('bases the steps on the backups on disk', () => {
    const steps = offlineSteps({ context: 'test', backups });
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
    const last = report(picture('n1 n2 n3'), stream('n1', { name: 'SAVED' }), stream('n1', { name: 'UNSAVED' }));
    const steps = offlineSteps({ context: 'test', backups, last });
    assert.deepEqual(summarizeSteps({ steps }).slice(1, 3), ['2 startServers n1 n2 n3', '3 keepDisks UNSAVED']);
  });
});
