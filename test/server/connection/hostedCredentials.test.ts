import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { credsAuthenticator } from 'nats';
import { resolveContext } from '../../../src/engine/contexts/resolveContext';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { swapSteps } from '../../support/application/useSwapSite';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { createOperatorSetup, type OperatorUser } from '../../support/servers/operator';
import { connectTestClient } from '../../support/servers/testClient';
import { newestVersion } from '../../support/servers/tools';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const replace = ['restore', '--existing', 'replace', '--yes', '--confirm', 'ORDERS'];

describe('the credentials of a hosted account', () => {
  const tool = useTool();
  const cleanUp = useCleanUp();
  const operator = createOperatorSetup();
  const lasting = operator.createUser('lasting');
  const file = () => tool.folder('user.creds');
  const location = () => ['--name', 'test', '--directory', tool.folder('sets')];
  const expiringIn = (seconds: number) =>
    operator.createUser('brief', { expires: Math.ceil(Date.now() / 1000) + seconds });

  async function connect(servers: string, { creds }: OperatorUser) {
    const authenticator = credsAuthenticator(Buffer.from(creds));
    return cleanUp(await connectTestClient({ servers, authenticator, reconnect: false }), (each) => each.close());
  }

  async function start(config = operator.config) {
    const { url } = cleanUp(await startNatsServer({ version: newestVersion, config }), (each) => each.stop());
    const nc = await connect(url, lasting);
    const jsm = await nc.jetstreamManager();
    await jsm.streams.add({ name: 'ORDERS', subjects: ['ORDERS.*'] });
    await nc.jetstream().publish('ORDERS.x');
    writeFileSync(file(), lasting.creds);
    return { url, nc, jsm };
  }

  /** Runs the tool with credentials that are renewed at `request`, which is held until the server ends their connection. */
  async function runAcrossExpiry(url: string, request: RegExp, exitCode: number, ...args: string[]) {
    let isRenewed = false;
    const hold = (bytes: Buffer) => {
      if (isRenewed || !request.test(bytes.toString())) return undefined;
      isRenewed = true;
      writeFileSync(file(), lasting.creds);
      return new Promise(() => undefined);
    };
    const relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
    writeFileSync(file(), expiringIn(12).creds);
    const { out, log } = await tool.run(exitCode, ...args, '--server', relay.url, '--creds', file(), ...location());
    return out + log;
  }

  it('are read again for the rollback if they expire during a replace', async () => {
    const { url, nc, jsm } = await start();
    await tool.run(0, 'backup', '--server', url, '--creds', file(), ...location());
    await nc.jetstream().publish('ORDERS.x');
    assert.match(await runAcrossExpiry(url, swapSteps['before the upload'], 1, ...replace), /was rolled back/);
    const streams = await jsm.streams.list().next();
    assert.deepEqual(
      streams.map(({ config, state }) => [config.subjects, state.messages]),
      [[['ORDERS.*'], 2]],
    );
  });

  it('do not interrupt an upload if they were renewed after the safety backup', async () => {
    const { url } = await start();
    await tool.run(0, 'backup', '--server', url, '--creds', file(), ...location());
    const brief = expiringIn(12);
    // The server closes the connections of one user up to a second apart.
    const expired = (await connect(url, expiringIn(14))).closed();
    const hold = (bytes: Buffer) => {
      if (swapSteps['before the deletion'].test(bytes.toString())) writeFileSync(file(), lasting.creds);
      return swapSteps['before the upload'].test(bytes.toString()) ? expired : undefined;
    };
    const relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
    writeFileSync(file(), brief.creds);
    await tool.run(0, ...replace, '--server', relay.url, '--creds', file(), ...location());
  });

  it('are read again if they expire during a snapshot', async () => {
    const { url } = await start();
    assert.match(await runAcrossExpiry(url, /STREAM\.SNAPSHOT\.ORDERS/, 0, 'backup'), /Retrying the backup/);
  });

  it('are read again when a shared connection reconnects', async () => {
    const { url } = await start();
    writeFileSync(file(), expiringIn(3).creds);
    const events: string[] = [];
    const connection = await connectServer(await resolveContext('test', { url, creds: file() }), {
      purpose: 'shared',
      onStatus: ({ kind }) => events.push(kind),
    });
    cleanUp(connection, () => connection.close());
    writeFileSync(file(), lasting.creds);
    await eventually(() => assert.match(events.join(), /reconnected|closed/));
    assert.equal((await (await JetStreamApi.open(connection)).accountInfo()).streams, 1);
  });

  const other = operator.addAccount();
  for (const [condition, change] of Object.entries({
    'belongs to another account': () => writeFileSync(file(), other.user.creds),
    'is half written': () => writeFileSync(file(), lasting.creds.slice(0, 100)),
    'is missing': () => rmSync(file()),
  }))
    it(`are kept if their file now ${condition}`, async () => {
      const { url } = await start(other.config);
      const settings = await resolveContext('test', { url, creds: file() });
      change();
      const connection = cleanUp(await connectServer(settings, { purpose: 'transfer' }), (each) => each.close());
      assert.equal((await (await JetStreamApi.open(connection)).accountInfo()).streams, 1);
    });

  it("combine the context's sentinel file with --token for an auth callout, as in the NATS CLI", async () => {
    const callout = operator.addCallout('s3cret-token');
    const { url } = await start(callout.config);
    await callout.serve(await connect(url, callout.service));
    writeFileSync(file(), callout.sentinel.creds);
    const options = { configHome: tool.folder() };
    await runNatsCliOrThrow(['context', 'add', 'hosted', '--server', url, '--creds', file()], options);
    const flags = ['--context', 'hosted', '--token'];
    assert.match(await runNatsCliOrThrow(['stream', 'ls', ...flags, 's3cret-token'], options), /ORDERS/);
    assert.match((await tool.run(0, 'backup', ...flags, 's3cret-token', ...location())).out, /verified 1 stream/);
    assert.match((await tool.run(1, 'backup', ...flags, 'wrong-token', ...location())).log, /rejected/);
  });

  it('are reported under their flag instead of the context if the value of a flag cannot be used', async () => {
    const { url } = await start();
    const missing = tool.folder('missing');
    writeContextFiles(tool.folder(), { own: { url, creds: file() }, broken: { url, creds: missing } });
    const backUp = async (context: string, ...flags: string[]) =>
      (await tool.run(1, 'backup', '--context', context, '--directory', tool.folder('sets'), ...flags)).log;
    assert.match(await backUp('own', '--creds', missing), /^--creds or NATS_CREDS cannot be used.*\[invalidContext]/m);
    assert.match(await backUp('own', '--tlsca', missing), /^--tlsca or NATS_CA cannot be used/m);
    assert.match(await backUp('own', '--js-domain', 'a.b'), /^--js-domain must be a single token[^.]*\. \[/m);
    assert.match(await backUp('broken', '--tlsca', missing), /^Context "broken": "creds" cannot be used/m);
  });
});

describe('a token from a flag next to a credentials file that does not exist', () => {
  const tool = useTool();
  const cleanUp = useCleanUp();

  it('is sent alone with a warning, unless --creds names the file', async () => {
    const token = 's3cret-token';
    const config = `authorization { token: "${token}" }`;
    const { url } = cleanUp(await startNatsServer({ version: newestVersion, config }), (each) => each.stop());
    const nc = cleanUp(await connectTestClient({ servers: url, token }), (each) => each.close());
    await (await nc.jetstreamManager()).streams.add({ name: 'ORDERS' });
    const missing = (tool.env['NATS_CREDS'] = tool.folder('missing.creds'));
    writeFileSync(tool.folder('token'), token);
    const backup = ['backup', '--server', url, '--name', 'test', '--directory', tool.folder('sets')];
    for (const flags of [
      ['--token', token],
      ['--token-file', tool.folder('token')],
    ]) {
      const { out, log } = await tool.run(0, ...backup, ...flags);
      assert.match(out, /verified 1 stream/);
      assert.match(
        out + log,
        /Only the token is sent\. .*NATS_CREDS cannot be used: the referenced file does not exist/,
      );
    }
    for (const [creds, source] of [
      ['', /NATS_CREDS cannot/],
      [`${missing}2`, /Context "own": "creds" cannot/],
    ] as const) {
      writeContextFiles(tool.folder(), { own: { url, creds } });
      const { out } = await tool.run(
        0,
        'backup',
        '--context',
        'own',
        '--token',
        token,
        '--directory',
        tool.folder('sets'),
      );
      assert.match(out, source);
    }
    await tool.run(2, ...backup, '--token', token, '--creds', missing);
    await tool.run(2, ...backup);
  });
});
