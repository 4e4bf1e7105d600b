import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { StorageType } from 'nats';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { isApiImported } from '../../../src/engine/nats/api/importedApi';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import type { ConnectionSettings } from '../../../src/engine/model';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const apiExport = 'service: "$JS.API.>", response_type: stream';
const apiImport = '{ service: { account: OWNER, subject: "$JS.API.>" }, to: "owners.API.>" }';
const inboxImport = '{ stream: { account: OWNER, subject: "_INBOX.>" } }';
const ackImport = '{ service: { account: OWNER, subject: "$JS.SNAPSHOT.ACK.>" } }';
const formatAccountConfig = (name: string, imports: string[], extraConfig = '') =>
  `${name} { users: [{ user: ${name}, password: p }], imports: [${imports.join(', ')}] ${extraConfig} }`;

/** Server configuration with accounts that import progressively more from OWNER. */
const accounts = `accounts {
  OWNER {
    jetstream: enabled
    users: [{ user: OWNER, password: p }]
    exports: [{ ${apiExport} }, { service: "$JS.SNAPSHOT.ACK.>" }, { stream: "_INBOX.>" }]
    mappings: { "own.API.>": "$JS.API.>" }
  }
  ${formatAccountConfig('API_ONLY', [apiImport])}
  ${formatAccountConfig('BUSY', [apiImport], ', jetstream: enabled')}
  ${formatAccountConfig('WITH_INBOX', [apiImport, inboxImport])}
  ${formatAccountConfig('WITH_ALL', [apiImport, inboxImport, ackImport])}
}`;

async function checkIsApiImported(settings: ConnectionSettings): Promise<boolean> {
  const connection = await connectServer(settings, { purpose: 'shared' });
  try {
    return await isApiImported(connection);
  } finally {
    await connection.close();
  }
}

eachServer(
  'a JetStream API imported from another account',
  (server, version) => {
    const folder = useTempDir();
    const settingsForUser = (user: string, apiPrefix = 'owners.API') => ({
      ...plainSettings(server().url),
      credentials: { user, password: 'p' },
      apiPrefix,
    });
    const backUp = async (user: string, ...streams: string[]) => {
      const streamSelection = streams.length === 0 ? {} : { streams };
      const request = backupRequest(settingsForUser(user), folder(user), {
        ...streamSelection,
        parallel: 1,
        idleTimeoutMs: 3000,
      });
      return (await runBackup(request)).result;
    };

    before(() =>
      withClient(
        server().url,
        async (nc, jsm) => {
          for (const name of ['SMALL', 'BIG'])
            await jsm.streams.add({ name, subjects: [name], storage: StorageType.File });
          await nc.jetstream().publish('SMALL', 'one');
          // Publish more data than a server sends during a snapshot without an acknowledgment.
          for (let id = 0; id < 12; id += 1) await nc.jetstream().publish('BIG', randomBytes(1_000_000));
        },
        { user: 'OWNER', pass: 'p' },
      ),
    );

    it("is distinguished from a prefix of the user's own account", async () => {
      assert.equal(await checkIsApiImported(settingsForUser('API_ONLY')), true);
      assert.equal(await checkIsApiImported(settingsForUser('BUSY')), true);
      assert.equal(await checkIsApiImported(settingsForUser('OWNER', 'own.API')), false);
      assert.equal(await checkIsApiImported(settingsForUser('OWNER', '$JS.API')), false);
    });

    it('makes a backup fail quickly with a list of the required exports if the inbox subjects are not imported', async () => {
      const results = await Promise.all(['API_ONLY', 'BUSY'].map((user) => backUp(user)));
      for (const { name, outcome, error } of results.flatMap(({ streams }) => streams)) {
        assert.equal(outcome, 'failed');
        const text = `^Stream ${name}: .* owners\\.API is imported from another account.* export the stream "_INBOX\\.>" and the service`;
        assert.match(error?.message ?? '', new RegExp(text));
      }
    });

    // Servers before 2.10.12 keep sending snapshot chunks even if the chunks are not acknowledged.
    if (!version.startsWith('2.9.')) {
      it('names the required exports if only the acknowledgment subjects are missing', async () => {
        const { streams } = await backUp('WITH_INBOX', 'BIG');
        assert.match(streams[0]?.error?.message ?? '', /the service "\$JS\.SNAPSHOT\.ACK\.>"/);
      });
    }

    it('supports a backup but rejects a restore if all required subjects are imported', async () => {
      const { streams, directory = '' } = await backUp('WITH_ALL', 'BIG');
      assert.equal(streams[0]?.outcome, 'backedUp', streams[0]?.error?.message);
      await withClient(server().url, (_, jsm) => jsm.streams.delete('BIG'), { user: 'OWNER', pass: 'p' });
      const plan = finishRun((ctx) => planRestore(restoreRequest(settingsForUser('WITH_ALL'), directory), ctx));
      await assert.rejects(plan, {
        code: 'notSupported',
        message: /do not support restores through an imported API.*owns the streams/,
      });
      const ownAccountPlan = (
        await finishRun((ctx) => planRestore(restoreRequest(settingsForUser('OWNER', 'own.API'), directory), ctx))
      ).result;
      assert.equal(ownAccountPlan.streams[0]?.action, 'restore');
    });
  },
  { config: accounts },
);

describe('the JetStream API of a domain', () => {
  it('is not reported as imported when it is reached through a leaf node', async () => {
    const oldest = natsServerVersions[0] ?? '';
    const newest = natsServerVersions.at(-1) ?? '';
    const hubAndLeaf = await startHubAndLeaf(newest, oldest);
    try {
      assert.equal(await checkIsApiImported(hubAndLeaf.settings), false);
    } finally {
      await hubAndLeaf.stop();
    }
  });
});
