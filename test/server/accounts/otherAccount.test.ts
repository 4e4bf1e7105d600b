import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { credsAuthenticator } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { startNatsServer } from '../../support/servers/natsServer';
import { createOperatorSetup } from '../../support/servers/operator';
import { connectTestClient } from '../../support/servers/testClient';
import { newestVersion } from '../../support/servers/tools';
import { useTenants } from '../../support/servers/useTenants';
import { withClient } from '../../support/streams/sampleStreams';

describe("a command with another account's backups", () => {
  const site = useTenants();
  const { run } = site;
  const target = ['--name', 'billing', '--context', './staging.json'];
  const runPrinted = (exitCode: number, output: string) =>
    run(exitCode, ...(/^ +jetstream-backup (.*)/m.exec(output)?.[1]?.split(' ') ?? assert.fail(output)));
  beforeEach(async () => {
    site.writeContext('staging.json', 'staging');
    await run(0, 'backup', '--context', 'accounts/billing.json');
  });

  it("repairs only with its own flag, which --confirm '*' does not replace @quick", async () => {
    const { log } = await run(2, 'repair', ...target, '--yes', '--confirm', '*');
    assert.match(
      log,
      /is of account BILLING, but the connection uses another account: STAGING\..*--allow-other-account/,
    );
    assert.deepEqual(await site.listStreams('staging'), []);
    await run(0, 'repair', ...target, '--yes', '--allow-other-account');
    assert.deepEqual(await site.listStreams('staging'), ['LEDGER']);
  });

  it('is named by a dry run and an assessment, and for a backup without messages', async () => {
    assert.match((await run(2, 'repair', ...target, '--dry-run')).log, /another account: STAGING/);
    assert.match((await site.start('assess', ...target).ended).out, /another account: STAGING/);
    const bare = ['--directory', 'bare'];
    await run(0, 'backup', '--context', 'accounts/billing.json', '--no-data', ...bare);
    assert.match((await run(2, 'repair', ...target, ...bare, '--yes')).log, /another account: STAGING/);
  });

  it("does not take the sequences of a refreshed copy for the original's @quick", async () => {
    await run(0, 'restore', ...target, '--yes');
    await site.as('staging', (nc) => nc.jetstream().publish('LEDGER'));
    await run(0, 'restore', ...target, '--existing', 'replace', '--yes', '--confirm', 'LEDGER');
    assert.doesNotMatch((await run(0, 'backup', '--context', 'accounts/billing.json')).out, /lost/);
    await run(0, 'status', '--name', 'billing');
  });

  it('advises no repair of a stream with the same name', async () => {
    await site.addStream('staging', 'LEDGER');
    const { code, out, log } = await site.start('repair', ...target, '--yes', '--confirm', '*').ended;
    assert.ok(code === 2 || code === 3, out + log);
    assert.match(out + log, /another account: STAGING/);
    assert.doesNotMatch(out + log, /jetstream-backup repair/);
  });

  it('refreshes the streams through the printed commands, without a repair', async () => {
    await site.addStream('staging', 'LEDGER');
    const refused = await run(1, 'restore', ...target, '--yes');
    assert.doesNotMatch(refused.out, /jetstream-backup repair/);
    await runPrinted(0, (await runPrinted(2, refused.out)).log);
    const last = await site.as('staging', (_, jsm) => jsm.streams.getMessage('LEDGER', { last_by_subj: 'LEDGER' }));
    assert.equal(last.string(), 'billing');
  });

  it("explains that --confirm '*' does not confirm a restore", async () => {
    await site.addStream('staging', 'LEDGER');
    const { log } = await run(2, 'restore', ...target, '--existing', 'replace', '--yes', '--confirm', '*');
    assert.match(log, /Only repair accepts --confirm '\*'[^]*jetstream-backup restore .*--confirm LEDGER --yes/);
    await runPrinted(0, log);
  });

  it('repairs as before if either user may not read its account', async () => {
    await run(0, 'backup', '--context', site.writeContext('narrow.json', 'narrow'));
    await run(0, 'repair', '--name', 'narrow', '--context', './staging.json', '--yes');
    await site.as('billing', (_, jsm) => jsm.streams.delete('LEDGER'));
    await run(0, 'repair', '--name', 'billing', '--context', './narrow.json', '--yes');
  });
});

describe('the account that a backup records', () => {
  const { run, runWithJson, folder } = useTool();
  const cleanUp = useCleanUp();
  const startServer = async (config: string) =>
    cleanUp(await startNatsServer({ version: newestVersion, config }), (server) => server.stop()).url;
  const connect = async (servers: string, creds: string) =>
    cleanUp(await connectTestClient({ servers, authenticator: credsAuthenticator(Buffer.from(creds)) }), (nc) =>
      nc.close(),
    );
  const login = (url: string, file: string, creds: string) => {
    writeFileSync(folder(file), creds);
    return ['--name', 'prod', '--server', url, '--creds', file];
  };
  const addStream = async (url: string, creds: string) => {
    const nc = await connect(url, creds);
    const { streams } = await nc.jetstreamManager();
    await streams.add({ name: 'LEDGER' });
    await nc.jetstream().publish('LEDGER');
    return streams;
  };

  it('only causes a warning if it has a new key and the same name', async () => {
    const lost = createOperatorSetup();
    const rebuilt = createOperatorSetup();
    const url = await startServer(lost.config);
    const { creds } = lost.createUser('app');
    await addStream(url, creds);
    await run(0, 'backup', ...login(url, 'old.creds', creds));
    const target = login(await startServer(rebuilt.config), 'new.creds', rebuilt.createUser('app').creds);
    assert.match(
      (await run(0, 'repair', ...target, '--yes')).out,
      /account A \(A\w{55}\)\. The target has that name, but a new ID/,
    );
  });

  it("is that of the streams under an auth callout, not the sentinel's", async () => {
    const operator = createOperatorSetup();
    const callout = operator.addCallout('token');
    const url = await startServer(callout.config);
    await callout.serve(await connect(url, callout.service.creds));
    const { creds } = operator.createUser('app');
    const streams = await addStream(url, creds);
    await run(0, 'backup', ...login(url, 'sentinel.creds', callout.sentinel.creds), '--token', 'token');
    await streams.delete('LEDGER');
    const { out } = await run(0, 'repair', ...login(url, 'app.creds', creds), '--yes', '--stream', 'LEDGER');
    assert.doesNotMatch(out, /another (server or )?account/);
  });

  it('is unknown behind a leaf node', async () => {
    const { hub, leaf } = cleanUp(await startHubAndLeaf(newestVersion, newestVersion), (each) => each.stop());
    await withClient(hub.url, (_, jsm) => jsm.streams.add({ name: 'LEDGER' }));
    const readOwner = async (...flags: string[]) => {
      const { directory } = (await runWithJson<{ directory: string }>(0, 'backup', '--name', 'prod', ...flags)).result;
      return (
        JSON.parse(readFileSync(`${directory}/manifest.json`, 'utf8')) as {
          verdict: { deployment: { owner?: object } };
        }
      ).verdict.deployment.owner;
    };
    assert.deepEqual(await readOwner('--server', hub.url), { id: '$G', name: '$G' });
    assert.equal(await readOwner('--server', leaf.url, '--js-domain', 'hub'), undefined);
  });
});
