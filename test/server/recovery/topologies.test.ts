import assert from 'node:assert/strict';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { buildRunbook, type Runbook } from '../../../src/engine/jobs/recovery/runbook/runbook';
import type { RecoveryReport } from '../../../src/engine/results/recoveryResults';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { backupRequest, runBackup } from '../../support/engine/engineRun';
import { runSteps } from '../../support/engine/runSteps';
import { eventually } from '../../support/eventually';
import { Deployment, type DeploymentOptions } from '../../support/servers/deployment';
import { natsServerVersions } from '../../support/servers/tools';
import { matrixUnless } from '../../support/tiers';

const east = ['n1', 'n2', 'n3'];
const topologies: Record<string, Omit<DeploymentOptions, 'version'>> = {
  'a cluster with accounts from a file': { clusters: { east } },
  'a cluster in operator mode with tiers': { clusters: { east }, isOperatorMode: true },
  'a supercluster': { clusters: { east, west: ['n4', 'n5'] } },
  'a hub that is reached through a leaf node': { clusters: { east }, hasLeaf: true },
};

const statusesOf = ({ streams }: RecoveryReport) =>
  Object.fromEntries(streams.map((each) => [each.name, each.verdict]));
const offlineServersOf = ({ servers }: RecoveryReport) => servers.flatMap(({ name, online }) => (online ? [] : name));
const openStepsOf = ({ steps }: Runbook) =>
  steps.flatMap(({ kind, phase, open }) => (phase === 'ifGone' && open.length > 0 ? [kind, ...open].join(' ') : []));

for (const [index, [topology, options]] of Object.entries(topologies).entries()) {
  // The versions differ in the same way in every topology.
  const tag = index === 0 ? ' @versions' : '';
  for (const version of natsServerVersions) {
    describe(`recovery advice for ${topology}, nats-server ${version}${tag}`, () => {
      const folder = useSuiteTempDir();
      const isSupercluster = 'west' in options.clusters;
      /** Server of the R1 stream that stays available. */
      const survivor = isSupercluster ? 'n4' : 'n1';
      let deployment: Deployment;

      const assess = async (hasSystemContext: boolean) =>
        await deployment.assess({ catalog: await readCatalog(folder('backups'), 'test') }, hasSystemContext);

      before(async () => {
        deployment = await Deployment.start({ version, ...options });
        for (const name of ['SAVED', 'COPIED', 'UNSAVED']) await deployment.createStream(name, 'n3');
        await deployment.createStream('THREE', 'n3', 3);
        await deployment.createStream('PAIR', 'n3', 2);
        await deployment.createStream('ALIVE', survivor);
        await deployment.createStream('COPY', 'n1', 1, { mirror: { name: 'COPIED' } });
        const streams = ['SAVED', 'COPIED', 'THREE', 'PAIR', 'ALIVE'];
        for (const name of [...streams, 'UNSAVED']) await deployment.fill(name, 5);
        await runBackup(backupRequest(deployment.settings, folder('backups'), { streams }));
        for (const name of streams) await deployment.fill(name, 20);
        await eventually(async () => assert.equal(await deployment.waitUntilReplicated('COPY', 1), 20));
      });
      after(() => deployment.stop());

      it('keeps every message that still exists after one server is lost', async () => {
        await deployment.server('n3').end();
        const expected = {
          ALIVE: 'healthy',
          COPIED: 'restoreFromMirror',
          COPY: 'healthy',
          PAIR: 'waitsForPeerRemoval',
          SAVED: 'restoreFromBackup',
          THREE: 'noFreeServer',
          UNSAVED: 'noWayBack',
        };
        const expectedSteps = [
          'restore SAVED',
          'fromMirror COPIED',
          'keepDisks UNSAVED',
          'replaceServer n3',
          'goOnWithRest PAIR',
          'removeServer n3',
        ];
        const assessLoss = (hasSystemContext: boolean) =>
          eventually(async () => {
            const report = await assess(hasSystemContext);
            assert.deepEqual([statusesOf(report), offlineServersOf(report)], [expected, ['n3']]);
            assert.equal(report.allServers, hasSystemContext, report.notKnown.join());
            assert.deepEqual(openStepsOf(await buildRunbook(report)), expectedSteps);
            return report;
          });
        await assessLoss(false);
        const { streams } = await assessLoss(true);

        const recoveries = streams.flatMap(({ name, command }) =>
          command?.id === 'restoreStream' || command?.id === 'promoteMirror' ? { text: name, command } : [],
        );
        await runSteps(recoveries, { here: deployment.settings, folder: folder('recovery') });
        await deployment.replaceServer('n3');
        const replicas = { THREE: 3, PAIR: 2, SAVED: 1, COPIED: 1, UNSAVED: 1 };
        const counts = Object.entries(replicas).map(([name, count]) => deployment.waitUntilReplicated(name, count));
        assert.deepEqual(await Promise.all(counts), [20, 20, 5, 20, 0]);
        await eventually(async () => assert.deepEqual(openStepsOf(await buildRunbook(await assess(true))), []));
      });

      it(`reports no running stream or server as lost while the meta group has no leader${matrixUnless(index === 0 || options.hasLeaf === true)}`, async () => {
        await deployment.createStream('EMPTIED', 'n3');
        await deployment.createStream('KEPT', 'n1', 1, { mirror: { name: 'EMPTIED' } });
        await deployment.fill('EMPTIED', 7);
        await eventually(async () => assert.equal(await deployment.waitUntilReplicated('KEPT', 1), 7));
        const lost = isSupercluster ? ['n2', 'n3', 'n5'] : ['n2', 'n3'];
        for (const name of lost) await deployment.server(name).end();
        await deployment.fill('ALIVE', 25);
        for (const hasSystemContext of [false, true]) {
          const report = await eventually(async () => {
            const assessed = await assess(hasSystemContext);
            assert.deepEqual([assessed.quorumOfMeta?.held, statusesOf(assessed)['THREE']], [false, 'noFreeServer']);
            return assessed;
          });
          const alive = report.streams.find(({ name }) => name === 'ALIVE');
          assert.deepEqual([alive?.verdict, alive?.holds?.messages], ['healthy', 25]);
          assert.deepEqual(
            offlineServersOf(report).filter((name) => !lost.includes(name)),
            [],
          );
          const steps = openStepsOf(await buildRunbook(report));
          assert.match(steps[0] ?? '', /^regainMajority n2 n3/);
          assert.doesNotMatch(steps.join(), /removeServer|ALIVE/);
        }

        for (const name of lost) {
          await deployment.replaceServer(name);
          // Before 2.12, the next empty server may start only after this one has caught up.
          if (version.startsWith('2.9.')) await waitUntilRestored(name);
        }
        assert.equal(await deployment.waitUntilReplicated('THREE', 3), 20);
        assert.equal(await deployment.waitUntilReplicated('ALIVE', 1), 25);

        assert.equal(await deployment.waitUntilReplicated('EMPTIED', 1), 0);
        const { verdict, command } = (await assess(false)).streams.find(({ name }) => name === 'EMPTIED') ?? {};
        assert.ok(verdict === 'restoreFromMirror' && command !== undefined, verdict);
        await runSteps([{ text: 'EMPTIED', command }], { here: deployment.settings, folder: folder('recovery') });
        assert.equal(await deployment.waitUntilReplicated('EMPTIED', 1), 7);
        assert.equal(statusesOf(await assess(false))['EMPTIED'], 'healthy');
      });

      const waitUntilRestored = (server: string) =>
        eventually(async () => {
          const three = (await assess(true)).streams.find(({ name }) => name === 'THREE');
          assert.ok(three?.leader !== undefined);
          assert.notEqual(three.peers.find((peer) => peer.server === server)?.state, 'lagging');
        });
    });
  }
}
