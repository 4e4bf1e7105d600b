import assert from 'node:assert/strict';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { readServerAccounts } from '../../../src/engine/jobs/recovery/peers/readServerAccounts';
import { buildRunbook } from '../../../src/engine/jobs/recovery/runbook/runbook';
import { useTempDir } from '../../support/disk/tempDir';
import { plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { Deployment } from '../../support/servers/deployment';
import { withNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { writeSet } from '../../unit/catalog/catalogSets';

const withDeployment = async (
  options: Parameters<typeof Deployment.start>[0],
  body: (deployment: Deployment) => Promise<void>,
) => {
  const deployment = await Deployment.start(options);
  try {
    await body(deployment);
  } finally {
    await deployment.stop();
  }
};

for (const version of natsServerVersions) {
  describe(`server reports of nats-server ${version}`, () => {
    const temp = useTempDir();

    it('lists more accounts than one reply holds', async () => {
      const names = Array.from({ length: 1100 }, (_, index) => `A${index}`);
      const accounts = names.map((name) => `${name} { jetstream: enabled, users: [{ user: ${name}, password: p }] }`);
      const config = `accounts { ${accounts.join('\n')}\nSYS { users: [{ user: sys, password: p }] } }\nsystem_account: SYS`;
      await withNatsServer({ version, config }, async ({ url }) => {
        const login = (user: string) => ({ ...plainSettings(url), credentials: { user, password: 'p' } });
        const paired = { settings: login('A999'), systemSettings: login('sys') };
        const found = await readServerAccounts(paired, new AbortController().signal);
        assert.deepEqual([found.accounts, found.account], [names.sort(), 'A999']);
      });
    });

    it('keeps the connection of a leaf node whose report exceeds max_payload', () =>
      withDeployment({ version, clusters: { east: ['n1', 'n2'] }, hasLeaf: true }, async (deployment) => {
        const [hub, edge] = ['n1', 'edge'].map((name) => deployment.connectedTo(name, deployment.settings));
        assert.ok(hub && edge);
        const description = 'x'.repeat(4000);
        await deployment.withClient(async (_, jsm) => {
          for (let id = 0; id < 300; id += 1) await jsm.streams.add({ name: `S${id}`, description });
        }, edge);
        const systemSettings = deployment.connectedTo('n1', deployment.systemSettings);

        const ofHub = await deployment.assess({ settings: hub, systemSettings });
        assert.deepEqual([ofHub.notKnown, ofHub.quorumOfMeta?.others], [[], ['server edge (domain edge)']]);
        const ofLeaf = await deployment.assess({ settings: edge, systemSettings });
        assert.equal(ofLeaf.streams.filter(({ verdict }) => verdict === 'healthy').length, 300);
        assert.match(ofLeaf.notKnown.join(), /replicas on edge were not requested/);
        assert.doesNotMatch(deployment.server('edge').log(), /Leafnode connection closed/);
      }));

    it('queries every stream that responds without a meta leader or a system context', () =>
      withDeployment({ version, clusters: { east: ['n1', 'n2'] } }, async (deployment) => {
        const names = Array.from({ length: 70 }, (_, index) => `S${index}`);
        await deployment.withClient(async (_, jsm) => {
          for (const name of names) await jsm.streams.add({ name, placement: { cluster: 'east', tags: ['n1'] } });
        });
        await deployment.server('n2').end();
        await writeSet(
          temp(),
          Date.now(),
          Object.fromEntries(names.map((name) => [name, { first: 0, last: 0, messages: 0 }])),
        );
        const catalog = await readCatalog(temp(), 'test');
        const report = await eventually(async () => {
          const assessed = await deployment.assess({ catalog }, false);
          assert.equal(assessed.quorumOfMeta?.held, false);
          return assessed;
        });
        assert.equal(report.streams.filter(({ verdict }) => verdict === 'healthy').length, names.length);
      }));

    it('does not report a lost quorum while the meta group elects a new leader', () =>
      withDeployment({ version, clusters: { east: ['n1', 'n2', 'n3'] } }, async (deployment) => {
        const leader = (await deployment.assess()).quorumOfMeta?.leader ?? '';
        const settings = deployment.connectedTo(leader === 'n1' ? 'n2' : 'n1', deployment.settings);
        await deployment.server(leader).stop();
        assert.equal((await deployment.assess({ settings }, false)).quorumOfMeta?.held, true);
      }));

    it('matches the clusters of a supercluster that has no meta leader', () =>
      withDeployment({ version, clusters: { east: ['e1', 'e2'], west: ['w1', 'w2'] } }, async (deployment) => {
        await deployment.createStream('WEST', 'w1', 2);
        await deployment.createStream('ALIVE', 'w1');
        for (const name of ['e2', 'w2']) await deployment.server(name).stop();
        // Publishing shows that the gateways have reconnected to the remaining servers.
        await deployment.fill('ALIVE', 1);
        const report = await eventually(async () => {
          const assessed = await deployment.assess();
          assert.ok(assessed.quorumOfMeta?.held === false && assessed.quorumOfMeta.leader === undefined);
          return assessed;
        });
        assert.deepEqual(
          report.servers.flatMap(({ name, online }) => (online ? name : [])),
          ['e1', 'w1'],
        );
        assert.deepEqual(
          report.streams.map(({ verdict }) => verdict),
          ['healthy', 'noFreeServer'],
        );
        assert.equal(report.quorumOfMeta?.others, undefined);
        assert.ok((await buildRunbook(report)).steps.every(({ open }) => !open.includes('w1')));
      }));
  });
}
