import assert from 'node:assert/strict';
import { readServerAccounts } from '../../../src/engine/jobs/recovery/peers/readServerAccounts';
import type { ConnectionSettings } from '../../../src/engine/model';
import { useCleanUp } from '../../support/disk/cleanUp';
import { plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { startNatsServer, type NatsServer, type NatsServerOptions } from '../../support/servers/natsServer';
import { createOperatorSetup, type OperatorUser } from '../../support/servers/operator';
import { withClient } from '../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;
const serverMismatchError = {
  code: 'invalidOption',
  option: 'systemContext',
  message: /does not reach the same servers/,
};

const restrictedUserConfig = '{ user: restricted, password: restricted, permissions: { publish: { deny: "$SYS.>" } } }';
const config = `
  server_name: n1
  leafnodes { listen: "127.0.0.1:-1" }
  accounts {
    APP {
      jetstream: enabled
      users: [{ user: app, password: app }, ${restrictedUserConfig}]
      exports: [{ service: "$JS.API.>" }]
    }
    BILLING {
      jetstream: enabled
      users: [{ user: billing, password: billing }]
      imports: [{ service: { account: APP, subject: "$JS.API.>" }, to: "JS.app.API.>" }]
    }
    SYS { users: [{ user: sys, password: sys }] }
  }
  system_account: SYS`;

function settingsOf({ url }: NatsServer, user: string, apiPrefix = '$JS.API'): ConnectionSettings {
  return { ...plainSettings(url, user), credentials: { user, password: user }, apiPrefix };
}

eachServer(
  'pairing a context with a system context',
  (server, version) => {
    const cleanUp = useCleanUp();
    const startServer = async (options: Omit<NatsServerOptions, 'version'>) =>
      cleanUp(await startNatsServer({ version, ...options }), (each) => each.stop());
    const readPairedAccounts = (settings: ConnectionSettings, system = server()) =>
      readServerAccounts({ settings, systemSettings: settingsOf(system, 'sys') }, neverAborted);

    /** Starts a leaf node whose account BILLING is connected to the hub's account APP. */
    const startLeaf = async (sharesSystemAccount: boolean) => {
      const address = /leafnode connections on (\S+)/.exec(server().log())?.[1] ?? '';
      const formatRemoteConfig = (user: string, account: string) =>
        `{ url: "nats-leaf://${user}:${user}@${address}", account: ${account} }`;
      const leaf = await startServer({
        domain: 'leaf',
        config: `
          server_name: leaf-${crypto.randomUUID()}
          leafnodes { remotes: [${formatRemoteConfig('app', 'BILLING')}, ${sharesSystemAccount ? formatRemoteConfig('sys', 'SYS') : ''}] }
          accounts {
            BILLING { jetstream: enabled, users: [{ user: app, password: app }, ${restrictedUserConfig}] }
            SYS { users: [{ user: sys, password: sys }] }
          }
          system_account: SYS`,
      });
      const user = { user: 'app', pass: 'app' };
      await eventually(() => withClient(leaf.url, (nc) => nc.request('$JS.hub.API.INFO'), user));
      return leaf;
    };

    it('identifies the account of a user who may not publish to $SYS', async () => {
      const { accounts, account } = await readPairedAccounts(settingsOf(server(), 'restricted'));
      assert.deepEqual([accounts, account], [['APP', 'BILLING'], 'APP']);
    });

    it('rejects the system context of another server with the same name and domain', async () => {
      await assert.rejects(
        readPairedAccounts(settingsOf(server(), 'app'), await startServer({ config, domain: 'hub' })),
        serverMismatchError,
      );
    });

    it("does not attribute an imported JetStream API to the user's account", async () => {
      assert.equal((await readPairedAccounts(settingsOf(server(), 'billing', 'JS.app.API'))).account, undefined);
    });

    it('identifies the account on the hub for a context behind a leaf node', async () => {
      const leaf = await startLeaf(false);
      assert.equal((await readPairedAccounts(settingsOf(leaf, 'app', '$JS.hub.API'))).account, 'APP');
    });

    it('rejects another hub with the same domain for a context behind a leaf node', async () => {
      const leaf = await startLeaf(false);
      const otherHub = await startServer({ config, domain: 'hub' });
      for (const user of ['app', 'restricted']) {
        await assert.rejects(readPairedAccounts(settingsOf(leaf, user, '$JS.hub.API'), otherHub), serverMismatchError);
      }
    });

    it("rejects the hub's system context for the leaf node's own JetStream", async () => {
      await assert.rejects(readPairedAccounts(settingsOf(await startLeaf(false), 'app')), serverMismatchError);
    });

    it('accepts a restricted user behind a leaf node that shares the system account', async () => {
      const leaf = await startLeaf(true);
      await eventually(() => readPairedAccounts(settingsOf(leaf, 'app')));
      const { accounts, account } = await readPairedAccounts(settingsOf(leaf, 'restricted', '$JS.hub.API'));
      assert.deepEqual([accounts, account], [['APP', 'BILLING'], undefined]);
    });

    it('identifies an account by its public key in operator mode @versions', async () => {
      const operator = createOperatorSetup();
      const { url } = await startServer({ config: operator.config });
      const settingsForUser = ({ jwt, seed }: OperatorUser) => ({ ...plainSettings(url), credentials: { jwt, seed } });
      const paired = {
        settings: settingsForUser(operator.createUser('app')),
        systemSettings: settingsForUser(operator.createSystemUser()),
      };
      const { account = '', mayOmitAccounts } = await readServerAccounts(paired, neverAborted);
      assert.match(account, /A[A-Z2-7]{55}/);
      assert.equal(mayOmitAccounts, !version.startsWith('2.9.'));
    });
  },
  { config, domain: 'hub' },
);
